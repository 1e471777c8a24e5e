// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestSettingTerminateAttributeFencesRemoteOrGuestNodeOnce(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"far", "inner"}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			n := c.remote(name)
			c.setAttr(name, "terminate", "true")
			c.runFor(10 * time.Minute)
			if n.gen != 1 {
				c.fatalf("the node was switched off %d times, want once", n.gen)
			}
			if v := c.dc().core.view.Seen.Attr(name, "terminate"); v != "" {
				c.fatalf("the attribute is still %q", v)
			}
			c.waitFor("recovery", time.Minute, c.allRunning)
		})
	}
}
