// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func (c *cluster) enterMaintenance() {
	c.nodes[0].changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
}

// refreshAndEndMaintenance lets the cluster manage r0 again. The simulation fails the test if r0 then runs twice.
func (c *cluster) refreshAndEndMaintenance() {
	c.startRefresh("r0")
	c.runFor(10 * time.Second)
	c.nodes[0].changeOption("maintenance-mode", "false")
	c.runFor(2 * time.Minute)
}

// keepConfigurationOf makes the next cold start use the current configuration of node n.
func (c *cluster) keepConfigurationOf(n *simNode) {
	c.config = string(document.Format(document.Child(n.root, "configuration")))
}

func powerSwitchAndWatchdog() map[string]string {
	return map[string]string{"control with a power switch": fencedConfig(), "watchdog": watchdogConfig()}
}

// This test checks that watchdog fencing fails against node3 after node3 has shut down last and left r0 running.
//
// In maintenance mode, the controllers of node1 and node2 shut down. An administrator then moves r0 to node3 by
// hand, refreshes r0, and stops the cluster stack on node3. Node1 and node2 then boot without node3. The
// simulation fails the test if r0 runs on two nodes.
func TestWatchdogFencingFailsIfTargetShutDownWithAResourceRunning(t *testing.T) {
	parallel(t)
	for name, tt := range namedVariants(t, map[string]struct {
		config     string
		movesFirst bool
		cibLag     time.Duration // the delay until a node sees its own shutdown request in the CIB
	}{
		"the CIB lags behind the DC":    {config: watchdogConfig(), cibLag: time.Second},
		"control with a power switch":   {config: fencedConfig()},
		"control with an earlier move":  {config: watchdogConfig(), movesFirst: true},
		"move after the others stopped": {config: watchdogConfig()},
	}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, tt.config)
			move := func() {
				c.moveByHand("r0", c.nodes[0], c.nodes[2])
				c.startRefresh("r0")
				c.runFor(30 * time.Second)
			}
			stop := func(n *simNode) {
				n.last["cib"] = c.now + tt.cibLag
				n.shutDown()
				c.waitFor("the exit", time.Minute, n.hasLeft)
				c.runFor(5 * time.Second)
			}
			if c.enterMaintenance(); tt.movesFirst {
				move()
			}
			stop(c.nodes[0])
			stop(c.nodes[1])
			if c.keepConfigurationOf(c.nodes[1]); !tt.movesFirst {
				move()
			}
			stop(c.nodes[2])
			c.rebootWithoutNode3()
			c.runFor(time.Minute)
			c.refreshAndEndMaintenance()
		})
	}
}

// This test checks that a controller logs an error if it cannot retract another node's watchdog record at
// shutdown. A watchdog record is a CIB entry that shows a node's watchdog as armed. Node2 shuts down in
// maintenance mode, and should retract the record of node3, which stays online. The retraction fails if CIB
// updates are so slow that node2's controller stops waiting for them.
func TestErrorIsLoggedIfAWatchdogCannotBeMarkedAsDisarmed(t *testing.T) {
	parallel(t)
	for lag, want := range namedVariants(t, map[time.Duration]int{time.Second: 0, 7 * time.Second: 1}) {
		c := clusterWithResourcesOnNode1(t, watchdogConfig())
		c.enterMaintenance()
		c.stopAndPowerOff(0)
		c.nodes[1].last["cib"] = c.now + lag
		c.nodes[1].shutDown()
		c.waitFor("the exit", time.Minute, c.nodes[1].hasLeft)
		if got := c.countLogged("while the CIB still shows the other nodes' watchdogs"); got != want {
			t.Errorf("with a lag of %v, the error was logged %d times, want %d", lag, got, want)
		}
	}
}

// This test checks that node3 counts as fenced only if its watchdog has really reset the node. In maintenance
// mode, an administrator moves r0 to node3 by hand and reboots node1 and node2. After the reboot, node1 and node2
// cannot reach node3. The simulation fails the test if r0 runs on two nodes.
func TestWatchdogFencingIsSafeAfterPeersRebootInMaintenanceMode(t *testing.T) {
	parallel(t)
	for name, config := range namedVariants(t, powerSwitchAndWatchdog()) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, config)
			c.enterMaintenance()
			c.moveByHand("r0", c.nodes[0], c.nodes[2])
			c.stopAndPowerOff(0)
			c.stopAndPowerOff(1)
			c.keepConfigurationOf(c.nodes[1])
			c.part = map[int]int{2: 9}
			c.boot(0)
			c.boot(1)
			c.runFor(2 * time.Minute)
			c.refreshAndEndMaintenance()
		})
	}
}

// This test checks that an isolated node leaves its watchdog armed when it shuts down in maintenance mode. An
// administrator has moved r0 to node3 by hand. Node3 is then isolated, and its cluster stack stops before the
// watchdog expires. The simulation fails the test if r0 runs on two nodes.
func TestIsolatedNodeKeepsWatchdogArmedAfterManualMove(t *testing.T) {
	parallel(t)
	for name, refreshes := range namedVariants(t, map[string]bool{"control in which node3 knows the service": true, "unknown service": false}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, watchdogConfig())
			c.enterMaintenance()
			if c.moveByHand("r0", c.nodes[0], c.nodes[2]); refreshes {
				c.startRefresh("r0")
			}
			c.runFor(time.Minute)
			c.breakRingAroundNode3()
			c.runFor(2 * time.Second)
			c.nodes[2].shutDown()
			c.runFor(time.Minute)
			c.refreshAndEndMaintenance()
		})
	}
}

// This test checks that the idle node3 is not reset if it loses quorum because node2 shuts down cleanly. The shutdown
// follows a cold start. All nodes shut down cleanly in maintenance mode. Node2 and node3 boot again, and node2 then
// shuts down a second time.
func TestIdleNodeSurvivesPeerShutdownAfterColdStart(t *testing.T) {
	parallel(t)
	for name, startsNode1 := range namedVariants(t, map[string]bool{"control in which node1 starts too": true, "node1 stays off": false}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, watchdogConfig())
			c.enterMaintenance()
			for i := range c.nodes {
				c.stopAndPowerOff(i)
			}
			c.keepConfigurationOf(c.nodes[1])
			c.boot(1)
			if c.boot(2); startsNode1 {
				c.boot(0)
			}
			if c.runFor(3 * time.Minute); startsNode1 {
				c.stopAndPowerOff(0)
			}
			c.stopAndPowerOff(1)
			if c.runFor(time.Minute); c.resets > 0 {
				c.fatalf("%d nodes were reset", c.resets)
			}
		})
	}
}

// This test checks that an isolated, idle node is not reset after a maintenance window has ended. The configuration
// sets maintenance-mode only under a date rule that expired long ago, so all resources are managed.
func TestIdleNodeSurvivesIsolationAfterAMaintenanceWindow(t *testing.T) {
	parallel(t)
	c := clusterWithResourcesOnNode1(t, watchdogConfig())
	c.modify("crm_config", `<cluster_property_set id="window" score="10">
<rule id="past"><date_expression id="end" operation="lt" end="2001-01-01"/></rule>
<nvpair id="window-mode" name="maintenance-mode" value="true"/></cluster_property_set>`)
	c.runFor(time.Minute)
	c.breakRingAroundNode3()
	if c.runFor(time.Minute); c.resets > 0 {
		c.fatalf("%d nodes were reset", c.resets)
	}
}

// This test checks that a failed stop on node3 does not keep node1 and node2 from shutting down. All nodes shut
// down at the same time, and vm0 fails to stop on node3. Because of order constraints, the resources on node1 and
// node2 cannot stop before vm0. Both nodes must complete their shutdown, even if node3 also runs an unmanaged
// resource.
func TestFailedStopDoesNotBlockShutdownOfPeers(t *testing.T) {
	parallel(t)
	for name, managed := range namedVariants(t, map[string]string{"control": "true", "unmanaged resource": "false"}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, 3, watchdogConfig()).withSlowStops(3, 20*time.Second).bootAndSettle()
			c.pinToNode3()
			c.modify("constraints", `<rsc_location id="l1" rsc="vm1" node="node1" score="INFINITY"/>
<rsc_location id="l2" rsc="vm2" node="node2" score="INFINITY"/>
<rsc_order id="o1" first="vm1" then="vm0"/><rsc_order id="o2" first="vm2" then="vm0"/>`)
			c.runFor(4 * time.Minute)
			c.setMeta("r0", "is-managed", managed)
			c.runFor(5 * time.Second)
			c.failures["vm0 stop node3"] = 1
			for _, n := range c.nodes {
				n.shutDown()
			}
			if c.runFor(10 * time.Minute); !c.nodes[0].hasLeft() || !c.nodes[1].hasLeft() {
				c.fatalf("node1 and node2 have not completed their shutdown")
			}
		})
	}
}
