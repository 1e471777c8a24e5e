// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// This test checks that a node without quorum does not consider a peer fenced if the peer cannot read the poison pill.
// Node2 and node3 lose the SBD disk and their link to node1, as in a split between two sites. They keep quorum, and
// node3 keeps running the service. An administrator then sets no-quorum-policy=ignore on node1. The service must stay
// on node3 until the administrator confirms that the other nodes are down.
func TestPeerThatCannotReadThePoisonPillDoesNotCountAsFenced(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.checkNotReset(3, shortFencingTimeout+2*time.Second)
	c.failDisk(2, "a")
	c.failDisk(3, "a")
	c.cutOffFromPeers(1)
	c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
	c.run(1, "crm_attribute -n no-quorum-policy -v ignore")
	c.checkSplit(35*time.Second, 1, 2, 3)
	c.awaitOutput(1, "crm_mon -1", "keep running without reading the SBD disks")
	c.powerOff(2)
	c.powerOff(3)
	c.run(1, "stonith_admin --confirm node2")
	c.run(1, "stonith_admin --confirm node3")
	c.awaitService(1)
}

// This test checks that a lone node fences its peers if no-quorum-policy=ignore was set while the cluster had quorum.
func TestLoneNodeCanUseSBDIfQuorumIsIgnored(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.run(1, "crm_attribute -n no-quorum-policy -v ignore")
	c.run(1, "crm_resource --wait")
	c.pause(2 * time.Second) // Node1 relies on the policy only after a quorum has heard it again.
	c.powerOff(2)
	c.powerOff(3)
	c.awaitService(1)
}

func (c *sbdCluster) shutDown(node int) {
	c.stopPacemaker(node)
	c.signal(node, "messagingd", syscall.SIGTERM)
	c.powerOff(node)
}

// This test checks that a node does not rely on an outdated no-quorum-policy=ignore when it
// fences with SBD. Node1 is shut down while the policy is "ignore", and the other nodes then
// set it to "stop". Those nodes lose the SBD disk and their link to node1, but keep running
// because they have quorum. When node1 boots, it must not assume that its poison pills have
// reset them, and must not start the service. In the control case, the policy is changed
// before node1 is shut down.
func TestPoisonPillIsNotTrustedUnderOutdatedQuorumPolicy(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, missesChange bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		c.run(1, "crm_attribute -n no-quorum-policy -v ignore")
		c.run(1, "crm_resource --wait")
		if !missesChange {
			c.run(1, "crm_attribute -n no-quorum-policy -v stop")
			c.run(1, "crm_resource --wait")
		}
		c.shutDown(1)
		c.run(2, "crm_attribute -n no-quorum-policy -v stop")
		c.checkNotReset(3, shortFencingTimeout+3*time.Second)
		c.failDisk(2, "a")
		c.failDisk(3, "a")
		c.cutOffFromPeers(1)
		c.boot(1)
		c.checkSplit(60*time.Second, 1, 2, 3)
	})
}

// This test checks that a partition without quorum can fence one of its own members with SBD. The partition has two of
// five nodes, so it cannot rule out that the other three have quorum. The target reads the poison pill and is reset, so
// the target has already left the ring when the fence agent returns.
func TestInquoratePartitionCanFenceOwnMemberWithPoisonPill(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 5, []string{"a"})
	for n := 3; n <= 5; n++ {
		c.shutDown(n)
	}
	c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
	c.spawn(1, "quorate", "stonith_admin", "--reboot", "node2", "--force")
	c.awaitReset(2)
	c.awaitOutput(1, "crm_mon -1", "OFFLINE: [ node2")
}
