// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The Pacemaker daemons of node1 and node2 are stopped in maintenance mode. An administrator moves the service to node3,
// refreshes it, and stops node3's stack. The other nodes then start again. In the control, the move comes first.
func TestLateManualMoveRetractsTheWatchdogRecord(t *testing.T) {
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

// An administrator moves the service to node3 in maintenance mode and restarts the other nodes, which then cannot reach
// node3. In the control, the administrator refreshes the resource before the restart.
func TestSparedNodeIsResetWhenItsPeersReturnWithoutIt(t *testing.T) {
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

// stopUnit stops a node's daemons with the replacement for systemctl.
func (c *cluster) stopUnit(node int, unit string) {
	c.check(c.command(c.t.Context(), node, filepath.Join(c.bin, "systemctl"), "stop", unit).Run())
}
