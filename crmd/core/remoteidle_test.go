// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestIdleRemoteNodeIsNotFencedAfterFailedReconnection(t *testing.T) {
	parallel(t)
	withControl(t, "it becomes unreachable", func(t *testing.T, unreachable bool) {
		c := withEditedRemotes(t)
		far := c.remote("far")
		c.setMeta("far", "target-role", "Stopped")
		c.waitFor("the disconnection", time.Minute, func() bool { return c.isIdle() && far.far.holder == "" })
		if unreachable {
			c.cutRemote(far, time.Hour)
		}
		c.setMeta("far", "target-role", "Started")
		if c.runFor(5 * time.Minute); len(c.fenced) > 0 || c.runningOn("r0") == "" {
			c.fatalf("r0 runs on %q; fenced: %v", c.runningOn("r0"), c.fenced)
		}
	})
}
