// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// The simulation fails any of these tests if a resource runs on two nodes.

// loseAllNodesInMaintenance returns a cluster in maintenance mode that has lost power. All nodes are still off, and
// node3 is cut off from the others.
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

// Node3 boots outside the cluster, so it does not arm its watchdog. An administrator starts r0 there by hand.
func TestWatchdogDoesNotFenceANodeThatWasUnseenInMaintenanceMode(t *testing.T) {
	for name, boot := range map[string]func(*cluster, int){
		"its stack has no quorum":  (*cluster).boot,
		"its stack is not started": (*cluster).bootWithoutController,
	} {
		t.Run(name, func(t *testing.T) {
			c := loseAllNodesInMaintenance(t)
			boot(c, 2)
			c.boot(0)
			c.boot(1)
			c.runFor(time.Minute)
			c.startUnmanagedService("r0", c.nodes[2])
			c.refreshAndEndMaintenance()
			if on := c.runningOn("r0"); on != "node3" || c.countLogged("node3 has no watchdog that is armed") == 0 {
				c.fatalf("r0 runs on %q, or the log does not say why node3 cannot be fenced", on)
			}
		})
	}
}

// The maintenance ends while node1 is alone and cannot yet retract the watchdog record of node3.
func TestWatchdogDoesNotFenceAnUnseenNodeIfMaintenanceEndsWithoutQuorum(t *testing.T) {
	c := loseAllNodesInMaintenance(t)
	c.bootWithoutController(2)
	c.startUnmanagedService("r0", c.nodes[2])
	c.boot(0)
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
	c.boot(1)
	if c.runFor(2 * time.Minute); c.countLogged("node3 has no watchdog that is armed") == 0 {
		c.fatalf("the log does not say why node3 cannot be fenced")
	}
}

func TestConfirmationOfANodeThatWasUnseenInMaintenanceModeStartsTheResources(t *testing.T) {
	c := loseAllNodesInMaintenance(t)
	c.boot(0)
	c.boot(1)
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
	c.nodes[0].handleEvent(step.ConfirmFenced{Token: 1 << 42, Node: "node3"})
	c.waitFor("the start", time.Minute, c.allRunning)
}

func TestWatchdogFencesANodeThatHasJoinedLateInMaintenanceMode(t *testing.T) {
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

// The Pacemaker daemons of node1 and node2 are stopped in maintenance mode. Node2 reads the CIB too late to retract the
// watchdog record of node3. An administrator moves r0 to node3, refreshes it, and stops node3's stack. The other nodes
// then start again without node3.
func TestLastNodeIsNotFencedByWatchdogAfterALongLagOfTheCIB(t *testing.T) {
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
	c.crash(0)
	c.crash(1)
	c.nodes[2].noBus, c.part = true, map[int]int{2: 9}
	c.runFor(time.Minute)
	c.boot(0)
	c.boot(1)
	c.runFor(time.Minute)
	c.refreshAndEndMaintenance()
}
