// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// This test moves a service to a node by hand, and stops that node's cluster stack. The cluster must not assume that a
// watchdog has reset the node. In maintenance mode, the Pacemaker daemons of node1 and node2 are stopped. An
// administrator moves the service to node3, refreshes the resource and stops the stack of node3. Node1 and node2 then
// start again, and must not start a second copy of the service. In the control case, the service is moved before any
// daemon is stopped.
func TestDisarmedWatchdogIsNotTrustedAfterManualMove(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, movesLate bool) {
		c := clusterWithHostTools(t, bin, 1)
		move := func() {
			c.check(os.Rename(c.path("active-node1"), c.path("active-node3")))
			out, err := c.try(3, "crm resource refresh svc")
			t.Logf("refresh: %s (error: %v)", out, err)
			c.pause(5 * time.Second)
		}
		if c.run(1, "crm -w maintenance on"); !movesLate {
			move()
		}
		c.stopUnit(1, "pacemaker.service")
		c.stopUnit(2, "pacemaker.service")
		if movesLate {
			move()
		}
		for _, n := range []int{3, 1, 2} {
			c.stopUnit(n, "corosync.service")
		}
		c.startAsUnits(1, 2)
		c.awaitOnline(1, 2)
		c.run(1, "crm maintenance off")
		c.checkOneInstanceWithWatchdogs(3, 50*time.Second)
	})
}

// This test checks that a service does not run on two nodes after a manual move and a restart of the other nodes.
// In maintenance mode, an administrator moves the service to node3 by hand and does not refresh the resource, so
// node3 appears to be idle. Node1 and node2 restart, and then cannot reach node3. They must not start the service
// unless node3 has been reset. In the control case, the administrator refreshes the resource before the restart.
func TestRestartedPeersDoNotDuplicateAManuallyMovedService(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, refreshesLate bool) {
		c := clusterWithHostTools(t, bin, 1)
		c.run(1, "crm -w maintenance on")
		if c.check(os.Rename(c.path("active-node1"), c.path("active-node3"))); !refreshesLate {
			c.run(1, "crm -w resource refresh svc")
		}
		c.run(1, "crm cluster stop -y node1")
		c.stopUnit(2, "corosync.service")
		c.separateAddresses("{ 127.0.0.11, 127.0.0.12 }", "{ 127.0.0.13 }")
		c.startAsUnits(1, 2)
		c.awaitOnline(1, 2)
		c.checkOneInstanceWithWatchdogs(3, 10*time.Second)
		out, err := c.try(1, "crm resource refresh svc")
		t.Logf("refresh: %s (error: %v)", out, err)
		c.run(1, "crm maintenance off")
		c.checkOneInstanceWithWatchdogs(3, 50*time.Second)
	})
}

// stopUnit stops a unit on a node by running the systemctl script in hostTools.
func (c *cluster) stopUnit(node int, unit string) {
	c.check(c.command(c.t.Context(), node, filepath.Join(c.bin, "systemctl"), "stop", unit).Run())
}
