// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// checkStoppedUnarmed fails the test if the given node has been reset, or if the node's watchdog is still armed.
// The caller must have stopped the node's cluster stack.
func (c *cluster) checkStoppedUnarmed(node int) {
	c.t.Helper()
	log := c.read(name(node) + ".log")
	if isReset := strings.Contains(log, resetMessage); isReset || c.hasFile(name(node)+"/run/quorate-watchdog-deadline") {
		c.t.Errorf("%s has stopped with an armed watchdog; it has reset itself: %t; its controller left the watchdog armed: %t",
			name(node), isReset, strings.Contains(log, staysArmed))
	}
}

// This test checks that the cluster does not consider a node fenced if no daemon on that node can read the poison pill.
// In maintenance mode, an administrator moves the service by hand to node1, which was idle. Node1 is disconnected from
// the network, and its stack is stopped. The administrator then refreshes the resource and ends maintenance mode. The
// service must not run on two nodes. In the control case, the stack of node1 keeps running.
func TestUnreadSBDPillDoesNotCountAsFencing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, stopsStack bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		c.loadConfig(2, "location device sbd inf: node2")
		c.awaitIdle(2)
		c.run(2, "crm -w maintenance on")
		c.check(os.Rename(c.path("active-node3"), c.path("active-node1")))
		c.cutOffFromPeers(1)
		c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
		c.awaitOutput(2, "corosync-quorumtool -s", "Total votes:      2")
		if stopsStack {
			c.stopPacemaker(1)
		}
		out, err := c.try(2, "crm resource refresh svc")
		t.Logf("refresh: %s (error: %v)", out, err)
		c.run(2, "crm maintenance off")
		c.checkOneInstanceWithWatchdogs(3, 20*time.Second)
	})
}

// This test checks that SBD can fence a node whose stack was restarted in maintenance mode. Node3 frees its SBD
// slots when its stack stops. It must become fenceable again when the stack starts, even though one of the three
// disks is unreachable at that time.
func TestSBDFencesNodeAfterRestartInMaintenance(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a", "b", "c"})
	c.run(1, "crm -w maintenance on")
	c.stopPacemaker(3)
	c.checkStoppedUnarmed(3)
	c.run(1, "stonith_admin --list node3")
	c.failDisk(3, "b")
	c.startPacemaker(3)
	c.awaitOnline(1, 2, 3)
	c.run(1, "crm -w maintenance off")
	c.cutOffFromPeers(3)
	c.awaitReset(3)
	c.awaitService(1, 2)
}

// This test checks that a cluster can be shut down after its only SBD disk has failed on all nodes. The
// administrator stops the Pacemaker daemons on each node, and no node may be reset.
func TestClusterStopsCleanlyAfterSBDDiskFailure(t *testing.T) {
	c := newSBDCluster(t, fakeWatchdogPrograms(t), 3, []string{"a"})
	c.checkNotReset(3, shortFencingTimeout)
	c.write("slow-stop", 0o644, "6")
	for n := 1; n <= 3; n++ {
		c.failDisk(n, "a")
	}
	for n := 1; n <= 3; n++ {
		c.stopPacemaker(n)
		c.checkStoppedUnarmed(n)
	}
}
