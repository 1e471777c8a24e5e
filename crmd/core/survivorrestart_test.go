// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// No controller remembers that the cluster has been running, but the CIB shows that the absent node was fenced.
func TestRestartedControllersDoNotWaitForAFencedNode(t *testing.T) {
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
