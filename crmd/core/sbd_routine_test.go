// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"
)

// This test checks that a node is still allowed to run without its SBD disks while its peers restart, stop or
// fail.
func TestSBDDisksStayOptionalDuringPeerRestarts(t *testing.T) {
	parallel(t)
	for name, event := range namedVariants(t, map[string]func(c *cluster, peer int){
		"controller crashes": func(c *cluster, peer int) { c.killCRM(peer, 100*time.Millisecond) },
		"power loss":         func(c *cluster, peer int) { c.crash(peer) },
		"reboot": func(c *cluster, peer int) {
			c.requestShutdown(peer)
			c.runFor(5 * time.Second)
			c.crash(peer)
			c.runFor(10 * time.Second)
			c.bootWithoutController(peer)
			c.runFor(3 * time.Second)
			c.nodes[peer].startCRM()
		},
		"messaging restarts": func(c *cluster, peer int) { c.killMessaging(peer, 200*time.Millisecond) },
	}) {
		for _, size := range variants(t, []int{2, 3}) {
			for peer := range variantsBelow(t, size) {
				t.Run(fmt.Sprint(name, " ", size, " ", peer), func(t *testing.T) {
					c := withSBD(t, fencedConfig(), "lrmd")
					if size == 2 {
						pair := newDevicePair(t, sbdPairConfig())
						c, pair.winner = pair.cluster, pair.nodes[1-peer]
					}
					c.runFor(3 * time.Minute)
					event(c, peer)
					c.runFor(10 * time.Second)
					for i, n := range c.nodes {
						if age := c.now - n.sbd.sound; i != peer && age > 5*time.Second {
							t.Errorf("%s has not counted as healthy for %v", n.name, age)
						}
					}
				})
			}
		}
	}
}

// This test checks that the controller notices when the executor begins to watch SBD disks, even though no SBD
// fence device is configured yet.
func TestControllerNoticesNewSBDWatcher(t *testing.T) {
	parallel(t)
	for name, restart := range namedVariants(t, map[string]bool{"control with a new controller": true, "only the executor restarts": false}) {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 22, fencedConfig())
			c.runFor(time.Minute)
			n := c.nodes[1]
			n.sbd.watcher = "lrmd"
			if c.killExecutor(1); restart {
				c.killCRM(1, 100*time.Millisecond)
			}
			if c.runFor(5 * time.Minute); c.now-n.sbd.sound > time.Second {
				t.Error("the controller does not report the node as healthy, so a disk outage would reset it")
			}
		})
	}
}

// This test checks that an isolated node keeps its watchdog armed when its cluster stack stops, if a resource
// might be migrating to the node.
func TestWatchdogStaysArmedIfAResourceMightBeMigratingToTheNode(t *testing.T) {
	parallel(t)
	for name, restart := range namedVariants(t, map[string]bool{"control": false, "controller restarts": true}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithIdleNode3(t, "true")
			c.split(map[int]int{2: 1})
			if c.runFor(time.Second); restart {
				c.killCRM(2, 100*time.Millisecond)
			}
			c.runFor(time.Second)
			c.requestShutdown(2)
			if c.runFor(30 * time.Second); c.resets != 1 {
				t.Errorf("%d resets, want 1", c.resets)
			}
		})
	}
}

// This test checks that the watchdog does not reset the idle node3 when its controller restarts after all other
// nodes have shut down cleanly.
func TestLastNodeOfTheClusterCanRestartItsControllerWithoutAReset(t *testing.T) {
	parallel(t)
	for _, allowMigrate := range variants(t, []string{"false", "true"}) {
		t.Run("allow-migrate="+allowMigrate, func(t *testing.T) {
			c := clusterWithIdleNode3(t, allowMigrate)
			for i := range 2 {
				c.requestShutdown(i)
				c.runFor(10 * time.Second)
				c.crash(i)
				c.runFor(20 * time.Second)
			}
			before := c.resets
			c.killCRM(2, 100*time.Millisecond)
			if c.runFor(time.Minute); c.resets > 0 {
				t.Errorf("%d resets before the restart and %d after it", before, c.resets)
			}
		})
	}
}
