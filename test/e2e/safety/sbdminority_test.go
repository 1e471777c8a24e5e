// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a node without quorum does not treat a poison pill as fencing if the target cannot read
// it. Node2 and node3 lose the SBD disk and their link to node1, as in a split between two sites. They keep quorum,
// and node3 keeps running the service. An administrator then sets no-quorum-policy=ignore on node1. The service must
// stay on node3 until the administrator confirms that the other nodes are down.
func TestPillFromNodeWithoutQuorumToNodesWithoutDisks(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.checkNotReset(3, shortFencingTimeout+2*time.Second)
	c.failDisk(2, "a")
	c.failDisk(3, "a")
	c.cutOffFromPeers(1)
	c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
	c.run(1, "crm_attribute -n no-quorum-policy -v ignore")
	c.checkSplit(35*time.Second, 1, 2, 3)
	c.awaitOutput(1, "crm_mon -1", "cannot read the SBD disks")
	c.powerOff(2)
	c.powerOff(3)
	c.run(1, "stonith_admin --confirm node2")
	c.run(1, "stonith_admin --confirm node3")
	c.awaitService(1)
}

// This test checks that a lone node fences its peers if no-quorum-policy=ignore was set while the cluster had quorum.
func TestPillFromNodeThatMayIgnoreQuorum(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.run(1, "crm_attribute -n no-quorum-policy -v ignore")
	c.run(1, "crm_resource --wait")
	c.powerOff(2)
	c.powerOff(3)
	c.awaitService(1)
}
