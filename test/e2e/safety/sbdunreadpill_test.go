// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"testing"
	"time"
)

// moveServiceByHandAndIsolateNode1 turns on maintenance mode, moves the service by hand to node1, which was idle,
// and disconnects node1 from the other nodes.
func (c *sbdCluster) moveServiceByHandAndIsolateNode1(size int) {
	c.loadConfig(2, "location device sbd inf: node2")
	c.awaitIdle(2)
	c.run(2, "crm -w maintenance on")
	c.check(os.Rename(c.path("active-"+name(size)), c.path("active-node1")))
	c.cutOffFromPeers(1)
	if size == 2 {
		c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      1")
	} else {
		c.awaitOutput(1, "crm_mon -1", "WITHOUT quorum")
	}
	c.awaitOutput(2, "crm_mon -1", "UNCLEAN")
}

// endMaintenanceWithoutNode1 refreshes the service, ends maintenance mode, and checks that the service never runs
// on two nodes.
func (c *sbdCluster) endMaintenanceWithoutNode1(size int) {
	out, err := c.try(2, "crm resource refresh svc")
	c.t.Logf("refresh: %s (error: %v)", out, err)
	c.t.Log("slots: ", c.run(2, "sbd -d "+c.path("a")+" list"))
	c.run(2, "crm maintenance off")
	defer func() { c.t.Log(c.run(2, "stonith_admin --history node1")) }()
	c.checkOneInstanceWithWatchdogs(size, 20*time.Second)
}

// This test checks that a node is not considered fenced if it has not read its poison pill. The cluster uses two_node,
// so a disconnected node keeps quorum. In maintenance mode, the service is moved by hand to node1. Node1 is then
// disconnected and its stack is stopped, so nothing on node1 reads the pill. The service must not run on two nodes
// after maintenance ends. In the control case, the stack of node1 keeps running.
func TestUnreadPoisonPillDoesNotCountAsFencingInTwoNodeCluster(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, stopsStack bool) {
		c := newSBDCluster(t, bin, 2, []string{"a"})
		c.moveServiceByHandAndIsolateNode1(2)
		if stopsStack {
			c.stopPacemaker(1)
		}
		c.endMaintenanceWithoutNode1(2)
	})
}

// This test checks that a disconnected node frees its SBD slots when its stack is stopped in maintenance mode,
// even if the cluster used watchdog fencing earlier. Turning watchdog fencing off leaves the node attribute
// self-fence-watchdog set to "false". The control case never uses watchdog fencing.
func TestSBDSlotsAreFreedAfterWatchdogFencingIsDisabled(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, usedWatchdogs bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		if usedWatchdogs {
			c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 10s")
			c.awaitWatchdogRecords(1, 2, 3)
			c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 0")
			c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N node1", "false")
		}
		c.moveServiceByHandAndIsolateNode1(3)
		c.stopPacemaker(1)
		c.endMaintenanceWithoutNode1(3)
	})
}
