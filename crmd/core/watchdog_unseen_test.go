// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// The simulation fails any of these tests if a resource runs on two nodes.

// loseAllNodesInMaintenance returns a cluster whose nodes have all lost power in maintenance mode and are still
// off. The network between node3 and the other nodes is down.
func loseAllNodesInMaintenance(t *testing.T) *cluster {
	t.Helper()
	c := clusterWithResourcesOnNode1(t, watchdogConfig())
	c.enterMaintenance()
	c.keepConfigurationOf(c.nodes[0])
	for i := range c.nodes {
		c.crash(i)
	}
	c.part = map[int]int{2: 9}
	c.runFor(time.Minute)
	return c
}

// This test checks that watchdog fencing fails against a node that has been absent since a cold start in
// maintenance mode. Node3 boots without contact to the other nodes, so it does not arm its watchdog. An
// administrator then starts r0 on node3 by hand.
func TestWatchdogFencingFailsIfTargetBootedAloneInMaintenanceMode(t *testing.T) {
	parallel(t)
	for name, boot := range namedVariants(t, map[string]func(*cluster, int){
		"its stack has no quorum":  (*cluster).boot,
		"its stack is not started": (*cluster).bootWithoutController,
	}) {
		t.Run(name, func(t *testing.T) {
			c := loseAllNodesInMaintenance(t)
			boot(c, 2)
			c.boot(0)
			c.boot(1)
			c.runFor(time.Minute)
			c.startUnmanagedService("r0", c.nodes[2])
			c.refreshAndEndMaintenance()
			if on := c.runningOn("r0"); on != "node3" || c.countLogged("node3 does not appear to have an armed watchdog") == 0 {
				c.fatalf("r0 runs on %q, or the log does not say why node3 cannot be fenced", on)
			}
		})
	}
}

// This test checks that watchdog fencing fails against the absent node3 even if maintenance mode ends before the
// cluster has quorum. The CIB still shows node3's watchdog as armed, and only a node with quorum can retract that
// record. When maintenance mode ends, node1 is the only node that has started its cluster stack.
func TestWatchdogFencingFailsIfMaintenanceEndedWithoutQuorum(t *testing.T) {
	parallel(t)
	c := loseAllNodesInMaintenance(t)
	c.bootWithoutController(2)
	c.startUnmanagedService("r0", c.nodes[2])
	c.boot(0)
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
	c.boot(1)
	if c.runFor(2 * time.Minute); c.countLogged("node3 does not appear to have an armed watchdog") == 0 {
		c.fatalf("the log does not say why node3 cannot be fenced")
	}
}

func TestResourcesStartAfterAbsentNodeIsConfirmedDown(t *testing.T) {
	parallel(t)
	c := loseAllNodesInMaintenance(t)
	c.boot(0)
	c.boot(1)
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
	c.nodes[0].handleEvent(step.ConfirmFenced{Token: 1 << 42, Node: "node3"})
	c.waitFor("the start", time.Minute, c.allRunning)
}

// This test checks that watchdog fencing works against a node that joined late. Node3 is absent during a cold start in
// maintenance mode. It joins the cluster later, and then crashes. The fencing of node3 must succeed.
func TestWatchdogCanFenceNodeThatJoinedDuringMaintenance(t *testing.T) {
	parallel(t)
	c := loseAllNodesInMaintenance(t)
	c.boot(0)
	c.boot(1)
	c.runFor(time.Minute)
	c.heal()
	c.boot(2)
	c.runFor(time.Minute)
	c.crash(2)
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
	c.waitFor("the start", time.Minute, c.allRunning)
}

// This test checks that an outdated watchdog record does not make node3 count as fenced. The record is a CIB entry
// that shows node3's watchdog as armed.
//
// In maintenance mode, the controllers of node1 and node2 shut down. CIB updates reach node2 too late for node2 to
// retract node3's watchdog record. An administrator then moves r0 to node3 by hand, refreshes r0, and stops the
// cluster stack on node3. Node1 and node2 then boot without node3. The simulation fails the test if r0 runs on two
// nodes.
func TestWatchdogFencingIsSafeIfTheCIBWronglyShowsAnArmedWatchdog(t *testing.T) {
	parallel(t)
	c := clusterWithResourcesOnNode1(t, watchdogConfig())
	stop := func(n *simNode, lag time.Duration) {
		n.last["cib"] = c.now + lag
		n.shutDown()
		c.waitFor("the exit", time.Minute, n.hasLeft)
		c.runFor(5 * time.Second)
	}
	c.enterMaintenance()
	stop(c.nodes[0], 0)
	stop(c.nodes[1], 7*time.Second)
	c.keepConfigurationOf(c.nodes[1])
	c.moveByHand("r0", c.nodes[0], c.nodes[2])
	c.startRefresh("r0")
	c.runFor(30 * time.Second)
	stop(c.nodes[2], 0)
	c.rebootWithoutNode3()
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
}
