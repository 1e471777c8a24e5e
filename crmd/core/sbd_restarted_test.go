// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// stopAndPowerOff shuts a node down cleanly and takes it out of the ring.
func (c *cluster) stopAndPowerOff(i int) {
	c.nodes[i].shutDown()
	c.waitFor("the exit", time.Minute, c.nodes[i].hasLeft)
	c.runFor(2 * time.Second)
	c.crash(i)
	c.runFor(20 * time.Second)
}

// restartBy restarts daemons on node i, and then runs the cluster for two minutes. The first argument selects the
// daemons: "controller" restarts only the controller, and "stack" restarts the whole cluster stack. Any other
// value restarts nothing.
func (c *cluster) restartBy(how string, i int) {
	switch how {
	case "controller":
		c.killCRM(i, 100*time.Millisecond)
	case "stack":
		c.nodes[i].shutDown()
		c.waitFor("the exit", time.Minute, c.nodes[i].hasLeft)
		c.runFor(time.Second)
		c.restartStack(i)
	}
	c.runFor(2 * time.Minute)
}

// This test checks that the last running node of a two_node cluster is not reset when it shuts down in maintenance
// mode. First, node1 shuts down cleanly or is fenced. The controller or the whole cluster stack of node2 then
// restarts, and node2 finally shuts down. Despite the restart, node2 must still know that node1 is down.
func TestSBDDoesNotResetLastNodeAfterDaemonRestart(t *testing.T) {
	parallel(t)
	for _, peer := range variants(t, []string{"stopped", "fenced"}) {
		for _, how := range variants(t, []string{"nothing", "controller", "stack"}) {
			t.Run(peer+" "+how, func(t *testing.T) {
				c := newCluster(t, 53, 2, sbdPairConfig())
				c.twoNode = true
				for i, n := range c.nodes {
					n.sbd.watcher = "lrmd"
					c.boot(i)
				}
				c.runFor(time.Minute)
				if peer == "stopped" {
					c.stopAndPowerOff(0)
				} else {
					c.crash(0)
					c.runFor(time.Minute)
				}
				n := c.nodes[1]
				c.restartBy(how, 1)
				n.changeOption("maintenance-mode", "true")
				c.runFor(5 * time.Second)
				n.shutDown()
				if c.runFor(time.Minute); !n.sbd.released {
					t.Errorf("the watchdog stays armed: %q", c.log[len(c.log)-5:])
				}
			})
		}
	}
}

// This test checks that the watchdog does not reset the last node when the nodes shut down one at a time. The last
// node, node3, loses quorum and stops its resources. Node3 must know that its peers are down even if its
// controller or stack restarted between their shutdowns.
func TestWatchdogDoesNotResetLastNodeAfterDaemonRestart(t *testing.T) {
	parallel(t)
	for _, how := range variants(t, []string{"nothing", "controller", "stack"}) {
		t.Run(how, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.modify("resources",
				`<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="allow-migrate" value="true"/></meta_attributes></primitive>`)
			c.runFor(5 * time.Second)
			c.stopAndPowerOff(0)
			c.restartBy(how, 2)
			c.stopAndPowerOff(1)
			if c.runFor(time.Minute); c.resets > 0 {
				t.Errorf("the last node was reset: %q", c.log[len(c.log)-5:])
			}
		})
	}
}

// This test checks that the other nodes are still allowed to run without their SBD disks after one node has
// stopped, rebooted or crashed. If they were not, such a routine event during a disk outage would reset the other
// nodes.
func TestSBDDisksStayOptionalAfterPeerLoss(t *testing.T) {
	parallel(t)
	for title, event := range namedVariants(t, map[string]func(c *cluster, i int){
		"stop":   func(c *cluster, i int) { c.stopAndPowerOff(i) },
		"reboot": func(c *cluster, i int) { c.stopAndPowerOff(i); c.bootWithoutController(i) },
		"crash":  func(c *cluster, i int) { c.crash(i) },
	}) {
		for _, size := range variants(t, []int{2, 3}) {
			t.Run(fmt.Sprint(title, size), func(t *testing.T) {
				c := withSBD(t, fencedConfig(), "lrmd")
				if size == 2 {
					c = newDevicePair(t, sbdPairConfig()).cluster
					c.runFor(time.Minute)
				}
				event(c, size-1)
				c.runFor(10 * time.Second)
				for _, n := range c.nodes {
					if gap := c.now - n.sbd.sound; n.crm && gap > 5*time.Second {
						t.Errorf("%s has not counted as healthy for %v", n.name, gap)
					}
				}
			})
		}
	}
}
