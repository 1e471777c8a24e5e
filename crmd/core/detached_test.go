// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks the fencing of a node that has shut down in maintenance mode and left its resources running.
// The node must be fenced when maintenance mode ends, and not before.
func TestNodeThatLeftResourcesRunningIsFencedWhenMaintenanceEnds(t *testing.T) {
	parallel(t)
	for _, reboots := range []bool{false, true} {
		c := formedOnNode3(t, 2)
		c.setClusterOption("maintenance-mode", "true")
		n := c.nodes[2]
		n.shutDown()
		c.waitFor("shutdown", time.Minute, n.hasLeft)
		if reboots {
			c.crash(n.i)
			c.runFor(30 * time.Second)
			c.bootWithoutController(n.i)
		}
		c.runFor(time.Minute)
		c.wantFencings(n.name, 0)
		c.setClusterOption("maintenance-mode", "false")
		c.waitFor("r0 elsewhere", time.Minute, func() bool { return c.allRunning() && c.runningOn("r0") != n.name })
		c.wantFencings(n.name, 1)
	}
}
