// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// shutDownWithoutDC shuts a node down while it cannot reach the other nodes, and waits until it has left.
func (c *cluster) shutDownWithoutDC(n *simNode) {
	n.shutDownCutOff()
	c.waitFor("shutdown", time.Minute, n.hasLeft)
}

// releaseR0 deletes the resource r0 from the cluster in such a way that its service keeps running.
func (c *cluster) releaseR0() {
	c.setClusterOption("maintenance-mode", "true")
	c.deleteElement("prefer-r0")
	c.deleteAndSettle("//primitive[@id='r0']")
	c.startRefresh("r0")
	c.runFor(5 * time.Second)
	c.setClusterOption("maintenance-mode", "false")
	c.runFor(30 * time.Second)
}

// onlyR0OnNode3 adds constraints that leave r0 as the only resource on node3.
func onlyR0OnNode3(config string) string {
	return preferNode(preferNode(config, "node3", "r0"), "node1", "r1", "r2")
}

func TestShutdownWithoutDCLeavesUnmanagedServiceRunning(t *testing.T) {
	parallel(t)
	for name, cause := range map[string]func(c *cluster, n *simNode){
		"shutdown":       (*cluster).shutDownWithoutDC,
		"loss of quorum": func(c *cluster, n *simNode) { c.split(map[int]int{n.i: 1}) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, onlyR0OnNode3(unfencedConfig())).bootAndSettle()
			c.releaseR0()
			cause(c, c.nodes[2])
			if c.runFor(time.Minute); c.countLogged("node3 stopped r0") > 0 {
				c.fatalf("the released service was stopped")
			}
		})
	}
}

// This test checks that the watchdog does not reset a node because of a service that the cluster does not manage.
// The resource r0 is removed from the cluster, but its service keeps running on node3. The nodes then shut down
// one at a time. Node3 is last, so it loses quorum while the service is still running.
func TestServiceRemovedFromTheClusterCausesNoWatchdogReset(t *testing.T) {
	parallel(t)
	c := armedCluster(t, onlyR0OnNode3(watchdogConfig()))
	c.releaseR0()
	c.stopNodesInTurn()
}

// stopNodesInTurn stops the cluster stack on one node after another. It fails the test if any node is fenced or
// reset.
func (c *cluster) stopNodesInTurn() {
	away := map[int]int{}
	for _, n := range c.nodes {
		n.shutDown()
		c.waitFor("shutdown of "+n.name, time.Minute, n.hasLeft)
		away[n.i] = n.i + 1
		n.noBus, c.part = true, away
		c.membership()
		c.runWithoutFencing(time.Minute)
	}
	if c.resets > 0 {
		c.fatalf("%d healthy nodes were reset", c.resets)
	}
}

func TestNodeWithoutDCDoesNotStopUnmanagedOrphan(t *testing.T) {
	parallel(t)
	for name, prepare := range map[string]func(c *cluster){
		"maintenance mode":      func(c *cluster) { c.setClusterOption("maintenance-mode", "true") },
		"node maintenance":      func(c *cluster) { c.beginNodeMaintenance(c.nodes[2]) },
		"stop-orphan-resources": func(c *cluster) { c.setClusterOption("stop-orphan-resources", "false") },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, onlyR0OnNode3(fencedConfig())).bootAndSettle()
			prepare(c)
			c.deleteElement("prefer-r0")
			c.deleteAndSettle("//primitive[@id='r0']")
			if c.countLogged("node3 stopped r0") > 0 {
				c.fatalf("the DC stopped r0")
			}
			if c.shutDownWithoutDC(c.nodes[2]); c.countLogged("node3 stopped r0") > 0 {
				c.fatalf("the node stopped r0, which the cluster does not manage")
			}
		})
	}
}
