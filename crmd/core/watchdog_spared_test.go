// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// The simulation fails any of these tests if a resource runs on two nodes.

// bootWithCIB boots a node with the given CIB on its disk.
func (c *cluster) bootWithCIB(n *simNode, stored *etree.Element) {
	c.bootWithoutController(n.i)
	n.root = stored
	n.startCRM()
}

// startUnmanagedService starts a service without telling the cluster.
func (c *cluster) startUnmanagedService(rsc string, n *simNode) {
	c.tracef("an administrator starts %s on %s", rsc, n.name)
	n.lrm.active[rsc] = true
	c.check.start(rsc, n.name)
}

const unguardedWarning = "the other nodes might count this node as fenced and start the same resources"

// This test checks that a node warns if it runs a service while its watchdog is not armed. In maintenance mode,
// node3 is isolated and reboots. An administrator then starts r0 on node3 by hand and refreshes r0.
//
// If node3 has had quorum since the reboot, its watchdog is armed and must reset node3 when node3 is isolated
// again. If node3 has never had quorum, the watchdog is not armed, and node3 must log a warning.
func TestWarningIfServiceRunsWithoutArmedWatchdog(t *testing.T) {
	parallel(t)
	withQuorum := map[string]bool{"node3 had quorum once": true, "node3 never had quorum": false}
	for name, hadQuorum := range namedVariants(t, withQuorum) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, watchdogConfig())
			n := c.nodes[2]
			c.pinToNode3()
			c.enterMaintenance()
			c.slow["r0 monitor"] = 3 * time.Second
			stored := n.storedCIB()
			c.breakRingAroundNode3()
			c.waitFor("the reset", time.Minute, func() bool { return !n.up })
			if c.runFor(time.Minute); hadQuorum {
				c.heal()
				c.boot(n.i)
			} else {
				c.bootWithCIB(n, stored)
			}
			if c.runFor(time.Minute); c.countLogged(unguardedWarning) > 0 {
				c.fatalf("the idle node3 has logged a warning")
			}
			c.startUnmanagedService("r0", n)
			n.handleEvent(cleanupOf("r0"))
			if c.runFor(time.Minute); hadQuorum {
				c.breakRingAroundNode3()
			}
			c.runFor(time.Minute)
			if warnings := c.countLogged(unguardedWarning); n.up == hadQuorum || hadQuorum && warnings != 0 || !hadQuorum && warnings != 1 {
				c.fatalf("node3 is up: %t, and it has logged %d warnings", n.up, warnings)
			}
		})
	}
}

// This test checks the warning that a node logs at shutdown if its watchdog was never armed. All nodes shut down
// in maintenance mode. Node3 then boots alone, and an administrator starts r0 there by hand and refreshes r0. When
// node3 shuts down again, it must warn that the other nodes might start r0 too. Node3 must not log that its
// watchdog stays armed.
func TestShutdownWarnsThatWatchdogIsNotArmed(t *testing.T) {
	parallel(t)
	c := clusterWithResourcesOnNode1(t, watchdogConfig())
	n := c.nodes[2]
	c.enterMaintenance()
	stored := n.storedCIB()
	for _, i := range []int{2, 0, 1} {
		c.stopAndPowerOff(i)
	}
	c.bootWithCIB(n, stored)
	c.runFor(time.Minute)
	c.startUnmanagedService("r0", n)
	n.handleEvent(cleanupOf("r0"))
	c.runFor(time.Minute)
	before := c.countLogged(unguardedWarning)
	n.shutDown()
	c.waitFor("the exit", time.Minute, n.hasLeft)
	if c.countLogged("the watchdog stays armed") > 0 || c.countLogged(unguardedWarning) != before+1 {
		c.fatalf("node3 has not said that it leaves without an armed watchdog")
	}
}

// This test checks that the watchdog protects a manually started service in a cluster with a quorum device. The
// watchdog must reset the service's node if a fenced peer could boot and get the device's vote.
//
// The cluster has two nodes and is in maintenance mode. Node2, which runs all resources, crashes. An administrator
// confirms that node2 is down, and starts r0 on node1 by hand. Node1 then loses its network, and node2 boots and
// gets the device's vote. The simulation fails the test if r0 runs on both nodes.
func TestWatchdogStaysArmedIfFencedPeerCouldReturn(t *testing.T) {
	parallel(t)
	for name, tt := range namedVariants(t, map[string]struct {
		config              string
		confirms, refreshes bool
	}{
		"control with a power switch":             {config: fencedConfig(), confirms: true},
		"control in which node2 is not confirmed": {config: watchdogConfig()},
		"control in which node1 knows r0":         {config: watchdogConfig(), confirms: true, refreshes: true},
		"node2 counts as fenced":                  {config: watchdogConfig(), confirms: true},
	}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 51, 2, tt.config)
			first, second := c.nodes[0], c.nodes[1]
			holder := first
			c.editView = func(v *messaging.QuorumView) {
				v.ExpectedVotes, v.Quorum, v.Flags = 3, 2, []string{"Qdevice"}
				if holder != nil && v.Nodes[holder.i].Member {
					v.TotalVotes++
				}
				v.Quorate = v.TotalVotes >= v.Quorum
			}
			c.boot(0)
			c.boot(1)
			c.waitFor("start", time.Minute, c.allRunning)
			for _, r := range all {
				c.modify("constraints", `<rsc_location id="home-`+r+`" rsc="`+r+`" node="node2" score="1000"/>`)
			}
			if tt.config == fencedConfig() {
				c.modify("constraints", `<rsc_location id="home-fence" rsc="fence" node="node2" score="1000"/>`)
			}
			c.runFor(10 * time.Second)
			c.enterMaintenance()
			stored := second.storedCIB()
			c.crash(second.i)
			if c.runFor(time.Minute); tt.confirms {
				first.handleEvent(step.ConfirmFenced{Token: 1 << 42, Node: second.name})
			}
			c.runFor(10 * time.Second)
			if c.startUnmanagedService("r0", first); tt.refreshes {
				c.startRefresh("r0")
			}
			c.runFor(10 * time.Second)

			holder = nil
			c.split(map[int]int{first.i: 1})
			c.runFor(time.Minute)
			holder = second
			c.bootWithCIB(second, stored)
			c.runFor(time.Minute)
			second.handleEvent(cleanupOf("r0"))
			c.runFor(10 * time.Second)
			second.changeOption("maintenance-mode", "false")
			if c.runFor(time.Minute); !first.up {
				// Node2 has not seen node1 since booting, so it does not rely on node1's watchdog. Confirm by hand that
				// node1 is down.
				second.handleEvent(step.ConfirmFenced{Token: 1 << 43, Node: first.name})
			}
			if c.runFor(time.Minute); c.runningOn("r0") != second.name {
				c.fatalf("r0 runs on %q", c.runningOn("r0"))
			}
		})
	}
}
