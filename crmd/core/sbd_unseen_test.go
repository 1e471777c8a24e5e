// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that an isolated, idle node keeps its SBD watcher running at shutdown if any resource allows
// live migration. The isolated node cannot know whether a resource is migrating to it. Without the watcher, a
// poison pill would not reset the node. The fencing would count as successful, but the migrated resource would
// keep running.
func TestSBDWatcherKeepsRunningIfAResourceMightBeMigratingToTheNode(t *testing.T) {
	parallel(t)
	for name, tt := range namedVariants(t, map[string]struct {
		size                  int
		allowMigrate          string
		isolated, wantRelease bool
	}{
		"nothing migrates":    {size: 3, allowMigrate: "false", isolated: true, wantRelease: true},
		"connected":           {size: 3, allowMigrate: "true", wantRelease: true},
		"without quorum":      {size: 3, allowMigrate: "true", isolated: true},
		"two_node, connected": {size: 2, allowMigrate: "true", wantRelease: true},
		"two_node, isolated":  {size: 2, allowMigrate: "true", isolated: true},
	}) {
		t.Run(name, func(t *testing.T) {
			c := sbdClusterWithIdleNode2(t, tt.size, tt.allowMigrate)
			n := c.nodes[1]
			if tt.size == 2 {
				// Turn on maintenance mode. Otherwise the shutdown would wait until the other node had been fenced.
				n.changeOption("maintenance-mode", "true")
				c.runFor(time.Second)
			}
			if c.deadDevice = "fence"; tt.isolated {
				c.split(map[int]int{n.i: 1})
			}
			c.runFor(time.Second)
			n.shutDown()
			if c.waitFor("the exit", 5*time.Minute, n.hasLeft); n.sbd.released != tt.wantRelease {
				c.fatalf("the SBD watcher was released: %t", n.sbd.released)
			}
		})
	}
}

func TestLastNodeStopsSBDWatcherAtClusterShutdown(t *testing.T) {
	parallel(t)
	for _, size := range variants(t, []int{2, 3}) {
		c := sbdClusterWithIdleNode2(t, size, "true")
		for _, n := range c.nodes {
			n.shutDown()
			if c.waitFor("the exit", time.Minute, n.hasLeft); !n.sbd.released {
				c.fatalf("%s of %d nodes has kept its SBD watcher", n.name, size)
			}
			c.crash(n.i) // The node leaves the ring.
			c.runFor(10 * time.Second)
		}
	}
}

// This test checks that a node stops its SBD watcher at shutdown if the node has not had quorum at any time after
// it booted. The watcher is unnecessary, because no resource can be migrating to such a node.
func TestShutdownStopsSBDWatcherIfNodeNeverHadQuorum(t *testing.T) {
	parallel(t)
	c := sbdClusterWithIdleNode2(t, 3, "true")
	n := c.nodes[1]
	stored := n.root
	c.split(map[int]int{n.i: 1})
	c.waitFor("the poison pill", time.Minute, func() bool { return !n.up })
	c.bootWithoutController(n.i)
	n.root = stored
	n.startCRM()
	c.runFor(time.Minute)
	n.shutDown()
	if c.waitFor("the exit", time.Minute, n.hasLeft); !n.sbd.released {
		c.fatalf("%s has kept its SBD watcher", n.name)
	}
}

func sbdClusterWithIdleNode2(t *testing.T, size int, allowMigrate string) *cluster {
	t.Helper()
	c := newCluster(t, 56, size, strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1))
	c.twoNode = size == 2
	for i, n := range c.nodes {
		n.sbd.watcher = "lrmd"
		c.boot(i)
	}
	c.runFor(time.Minute)
	c.setMeta("r2", "allow-migrate", allowMigrate)
	c.modify("constraints", `<rsc_location id="idle" rsc-pattern=".*" node="node2" score="-INFINITY"/>`)
	c.runFor(10 * time.Second)
	return c
}

// This test checks that a fencing target depends on its SBD disks throughout the fencing delay. That is, the target is
// not allowed to keep running if it loses the disks. A client requests the fencing of node3, with a longer delay than
// the configuration specifies. The controller of node3 restarts during the delay, so the new controller has not seen
// the command to run the fence device. Even so, the new controller must not tell the executor that the disks are
// unnecessary.
func TestNodeNeedsSBDDisksWhileItsFencingIsPending(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.killCRM(2, 100*time.Millisecond) // Another node becomes the DC.
	c.runFor(3 * time.Minute)
	c.noteFencingCause("node3")
	c.dc().handleEvent(step.Fence{Token: 7777, Node: "node3", Action: "reboot", Delay: 3 * time.Minute})
	c.runFor(time.Second)
	c.killCRM(2, 100*time.Millisecond)
	c.runFor(170 * time.Second)
	c.wantSafeFromFencing(true, true, false)
	c.waitFor("the poison pill", 15*time.Second, func() bool { return c.fenced["node3"] > 0 })
}
