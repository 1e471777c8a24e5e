// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// addLeftoverNode adds a node that only the CIB lists, as happens when a configuration is copied from another cluster.
func (c *cluster) addLeftoverNode() {
	c.setClusterOption("startup-fencing", "false")
	c.modify("nodes", `<node id="9" uname="leftover"/>`)
	c.runFor(time.Minute)
}

// This test checks that an idle node releases its SBD watcher at shutdown if the only absent node has never joined
// the cluster. No resource can be migrating from such a node, so the watcher is not needed.
func TestSBDWatcherStopsAtShutdownIfAbsentPeerNeverJoined(t *testing.T) {
	parallel(t)
	for name, hasLeftover := range namedVariants(t, map[string]bool{"only the CIB lists it": true, "the nodelist has it": false}) {
		t.Run(name, func(t *testing.T) {
			config := withOption(strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1), "startup-fencing", "false")
			c := newCluster(t, 56, 2, config)
			c.twoNode = true
			running := c.nodes[:1]
			if hasLeftover {
				running = c.nodes
			}
			for _, n := range running {
				n.sbd.watcher = "lrmd"
				c.boot(n.i)
			}
			c.runFor(time.Minute)
			c.setMeta("r2", "allow-migrate", "true")
			if c.runFor(10 * time.Second); hasLeftover {
				c.addLeftoverNode()
			}
			for _, n := range running {
				n.shutDown()
				if c.waitFor("the exit", time.Minute, n.hasLeft); !n.sbd.released {
					c.fatalf("%s has kept its SBD watcher", n.name)
				}
				c.crash(n.i) // The node leaves the ring.
				c.runFor(10 * time.Second)
			}
		})
	}
}

// This test checks that node3 is not reset when node1 and node2 shut down one after the other, even though the CIB
// has a leftover entry for a node that has never joined.
func TestStaleNodeEntryCausesNoResetAtClusterShutdown(t *testing.T) {
	parallel(t)
	c := clusterWithIdleNode3(t, "true")
	c.addLeftoverNode()
	for _, n := range c.nodes[:2] {
		n.shutDown()
		c.waitFor("the exit", time.Minute, n.hasLeft)
		c.crash(n.i) // The node leaves the ring.
		c.runFor(time.Minute)
	}
	if c.resets != 0 {
		c.fatalf("%d resets", c.resets)
	}
}
