// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
)

// The last node to shut down in maintenance mode must stop its SBD watcher and avoid a reset, even if it cannot
// record that in the CIB. The node still has quorum, because the other nodes' messaging daemons keep voting. Their
// CIB daemons have stopped, however, so configuration changes may be refused.
func TestLastNodeStopsSBDWatcherEvenIfCIBWriteFails(t *testing.T) {
	for name, tt := range map[string]struct {
		size    int
		refuses bool
	}{
		"accepted":          {size: 3},
		"refused":           {size: 3, refuses: true},
		"two_node, refused": {size: 2, refuses: true},
	} {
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

// Nodes that only vote receive no CIB writes. If they could get quorum by themselves, they would wait for the old
// timeout.
func TestWatchdogKeepsItsTimeoutWhileQuorumDependsOnStoppedNodes(t *testing.T) {
	for stopped, want := range map[int]time.Duration{1: time.Minute, 2: 5 * time.Second} {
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
