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

// No resource can migrate from a node that has never joined, so an idle node need not keep its SBD watcher because of
// such a node.
func TestIdleNodeReleasesSBDWatcherIfAbsentPeerNeverJoined(t *testing.T) {
	for name, hasLeftover := range map[string]bool{"only the CIB lists it": true, "the nodelist has it": false} {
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

// The nodes stop one at a time. A leftover entry of a node that never joined must not cause the last node to be reset.
func TestStaleNodeEntryCausesNoResetAtClusterShutdown(t *testing.T) {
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
