// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
)

// This test checks that the last node to shut down in maintenance mode stops its SBD watcher, and so avoids a
// reset, even if it cannot record the watcher's stop in the CIB. The last node still has quorum, because the
// messaging daemons of the other nodes keep voting. However, the CIB daemons of those nodes have stopped, so a
// configuration change can be refused.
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

// This test checks that a node does not raise its watchdog timeout while the stopped nodes could form a quorum by
// themselves. A stopped node still votes through its messaging daemon, but receives no CIB updates. If such nodes
// later formed a quorum, they would wait only for the old timeout before they considered the running node fenced.
func TestWatchdogTimeoutIsNotRaisedWhileMajorityIsStopped(t *testing.T) {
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
