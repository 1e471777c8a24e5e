// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a node keeps its SBD watcher running after a shutdown in maintenance mode if another
// partition is able to fence the node. This applies even if the node has quorum. If the watcher stopped, the other
// partition would not know that the watcher was gone, and would still expect a poison pill to reset the node.
func TestSBDWatcherIsKeptIfAnotherPartitionCanFence(t *testing.T) {
	parallel(t)
	for name, size := range namedVariants(t, map[string]int{"two_node": 2, "quorum is ignored": 3}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1)
			if size > 2 {
				config = withOption(config, "no-quorum-policy", "ignore")
			}
			c := newCluster(t, 52, size, config)
			c.twoNode = size == 2
			for i, n := range c.nodes {
				n.sbd.watcher = "lrmd"
				c.boot(i)
			}
			c.runFor(time.Minute)
			leaver, rival := c.nodes[1], c.nodes[0]
			c.prefer(leaver)
			rival.changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.split(map[int]int{rival.i: 1})
			c.runFor(10 * time.Second)
			leaver.shutDown()
			c.waitFor("the exit", time.Minute, leaver.hasLeft)

			rival.changeOption("maintenance-mode", "false")
			if c.runFor(time.Minute); c.fenced[leaver.name] > 0 && leaver.sbd.released {
				c.fatalf("%s counts as fenced by a poison pill, but it runs r0 and does not watch the disks", leaver.name)
			}
		})
	}
}

// This test checks that both nodes of a two_node cluster let their SBD watchers stop when they shut down in
// maintenance mode, either together or one after the other.
func TestShutdownOfBothNodesStopsSBDWatchers(t *testing.T) {
	parallel(t)
	for name, pause := range namedVariants(t, map[string]time.Duration{"together": 0, "in turn": 20 * time.Second}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 53, 2, strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1))
			c.twoNode = true
			for i, n := range c.nodes {
				n.sbd.watcher = "lrmd"
				c.boot(i)
			}
			c.runFor(time.Minute)
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.nodes[0].shutDown()
			if c.runFor(pause); pause > 0 {
				c.crash(0) // The node leaves the ring.
				c.runFor(pause)
			}
			c.nodes[1].shutDown()
			if c.runFor(time.Minute); !c.nodes[0].sbd.released || !c.nodes[1].sbd.released {
				c.fatalf("released: %t and %t", c.nodes[0].sbd.released, c.nodes[1].sbd.released)
			}
		})
	}
}
