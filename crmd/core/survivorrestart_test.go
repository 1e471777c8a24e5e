// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that restarted controllers do not wait dc-deadtime for an absent node that the CIB shows as
// fenced. After node3 has been fenced, the controllers of node1 and node2 restart at the same time, which makes
// them behave as if the cluster were starting.
func TestRestartedControllersDoNotWaitForAFencedNode(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.setClusterOption("dc-deadtime", "5min")
	c.crash(2)
	c.runFor(time.Minute)
	c.killCRM(0, 100*time.Millisecond)
	c.killCRM(1, 100*time.Millisecond)
	c.runFor(5 * time.Second)
	c.crashResource("r0")
	c.waitFor("the recovery of r0", time.Minute, c.allRunning)
	c.wantFencings("node3", 1)
}
