// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that raising stonith-timeout does not make nodes depend on their SBD disks.
// A node may run without the disks if it is sure that no fencing against it is still in
// progress. Here three nodes have been in the same ring for two minutes, so any earlier
// fencing has timed out. An administrator then raises the timeout. The new timeout does not
// apply to earlier fencings, so the nodes must still be allowed to run without the disks.
// Otherwise, a disk outage would reset all nodes at once. For comparison, the subtest
// "control" lowers the timeout.
func TestNodesCanRunWithoutSBDDisksAfterStonithTimeoutIsRaised(t *testing.T) {
	parallel(t)
	for name, timeout := range namedVariants(t, map[string]string{"control": "30s", "raised": "300s"}) {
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
