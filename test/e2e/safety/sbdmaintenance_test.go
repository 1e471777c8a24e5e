// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// checkStoppedUnarmed fails if a node has been reset, or if its stack has stopped and left the watchdog armed.
func (c *cluster) checkStoppedUnarmed(node int) {
	c.t.Helper()
	log := c.read(name(node) + ".log")
	if isReset := strings.Contains(log, resetMessage); isReset || c.hasFile(name(node)+"/run/quorate-watchdog-deadline") {
		c.t.Errorf("%s has stopped with an armed watchdog; it has reset itself: %t; its controller left the watchdog armed: %t",
			name(node), isReset, strings.Contains(log, staysArmed))
	}
}

// An administrator moves the service to the idle node1 in maintenance mode. Node1 is cut off, and its stack is stopped.
// The administrator refreshes the resource and ends the maintenance. In the control, the stack keeps running.
func TestIdleSBDNodeIsNotFencedByAnUnreadPillAfterAManualMove(t *testing.T) {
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

// A node frees its slots when its stack stops in maintenance mode. It must be fenceable again after its next start,
// even if it cannot reach one of the three disks then.
func TestSBDFencesANodeThatRestartedInMaintenance(t *testing.T) {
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

// The only SBD disk fails for all nodes, and the administrator stops their Pacemaker daemons. No node may be reset.
func TestSBDClusterStopsWithoutItsDisk(t *testing.T) {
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
