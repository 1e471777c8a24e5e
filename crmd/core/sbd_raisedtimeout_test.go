// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// Three nodes have been together for two minutes, and may run without their SBD disks. Raising stonith-timeout must not
// change that, because no fencing can have been ordered with the new value. Otherwise all nodes are reset at once if the
// disks are unavailable. In the control, the value is lowered.
func TestRaisingTheFencingTimeoutSparesNodesWithoutSBDDisks(t *testing.T) {
	for name, timeout := range map[string]string{"control": "30s", "raised": "300s"} {
		t.Run(name, func(t *testing.T) {
			c := withSBD(t, fencedConfig(), "lrmd")
			c.wantSafeFromFencing(true, true, true)
			c.nodes[0].changeOption("stonith-timeout", timeout)
			c.runFor(10 * time.Second)
			for _, n := range c.nodes {
				if age := c.now - n.sbd.sound; age > 5*time.Second {
					t.Errorf("%s has not counted as healthy for %v", n.name, age)
				}
			}
		})
	}
}
