// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a node with a full CIB disk is fenced although the only remaining status section shows it as down.
// Node1 sees node3 shut down, and is then isolated. Node3 returns and forms a majority with node2, which cannot establish
// a term. Node2 then reboots and joins node1 instead. The device can fence only node3, so the status section of node1
// survives. In the control case, the disk has room.
func TestReturnedNodeWithFullDiskIsFencedAfterMerge(t *testing.T) {
	withControl(t, func(t *testing.T, isFull bool) {
		c := newCluster(t, 3)
		c.smallCIBDisks(3)
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, "primitive switch stonith:fence_recorded params pcmk_host_list=node3\n"+service+preferNode3)
		c.awaitService(3)
		defer c.logStatusAtEnd(1)
		c.stop(3)
		c.awaitOutput(1, "crm_mon -1", "OFFLINE: [ node3 ]")
		c.awaitIdle(1)
		c.cutOffFromPeers(1)
		c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
		if isFull {
			c.fillCIBDisks(3)
		}
		c.start(3)
		c.awaitOnline(2, 3)
		c.powerOff(2)
		c.heal()
		c.cutOffFromPeers(3)
		c.start(2)
		lab.Until(t, limit, "node3 is fenced", c.fileContains("fencing.log", "fenced"))
	})
}
