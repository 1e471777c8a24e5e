// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
)

// This test checks a cluster-wide shutdown in maintenance mode. The last node must stop its SBD watcher, so that the
// node is not reset. The node must stop the watcher even if it cannot record this step in the CIB. The node still has
// quorum, because the messaging daemons of the other nodes keep voting. However, the CIB daemons of the other nodes
// have stopped, so the node's CIB write can be refused.
func TestSBDWatcherStopsDespiteFailedCIBWrite(t *testing.T) {
	parallel(t)
	for name, tt := range namedVariants(t, map[string]struct {
		size    int
		refuses bool
	}{
		"accepted":          {size: 3},
		"refused":           {size: 3, refuses: true},
		"two_node, refused": {size: 2, refuses: true},
	}) {
		t.Run(name, func(t *testing.T) {
			c := sbdClusterWithIdleNode2(t, tt.size, "false")
			last := c.nodes[0]
			c.prefer(last)
			last.changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			for _, n := range c.nodes[1:] {
				n.shutDown()
				c.waitFor("the exit", time.Minute, n.hasLeft)
			}
			c.runFor(5 * time.Second)
			c.dropWrite = func(_ *simNode, req cib.Request) bool { return tt.refuses && req.Section == "nodes" }
			last.shutDown()
			if c.waitFor("the last exit", time.Minute, last.hasLeft); !last.sbd.vacated {
				t.Errorf("%s has kept its SBD watcher, and will be reset", last.name)
			}
		})
	}
}

// This test checks that node1 postpones raising its watchdog timeout while a majority of the
// nodes have stopped their controllers. Those nodes still vote through their messaging
// daemons, but receive no CIB updates, so they do not learn the new timeout. If they later
// formed a quorum without node1, they would consider node1 fenced as soon as the old, shorter
// timeout had elapsed.
func TestWatchdogTimeoutIsNotRaisedWhileMostControllersAreDown(t *testing.T) {
	parallel(t)
	for stopped, want := range namedVariants(t, map[int]time.Duration{1: time.Minute, 2: 5 * time.Second}) {
		c := armedCluster(t, watchdogConfig())
		last := c.nodes[0]
		for _, n := range c.nodes[1 : 1+stopped] {
			n.shutDown()
			c.waitFor("the exit", time.Minute, n.hasLeft)
		}
		last.changeOption("stonith-watchdog-timeout", "120s")
		c.runFor(30 * time.Second)
		if got := fencing.Armed(last.core.view.NodeState("1")); got != want {
			t.Errorf("with %d stopped nodes, the watchdog has a timeout of %v, want %v", stopped, got, want)
		}
	}
}
