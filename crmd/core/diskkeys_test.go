// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// reservationCluster returns a cluster that uses the fence agent fence_scsi. It also returns the node on which r0
// runs.
func reservationCluster(t *testing.T) (*cluster, *simNode) {
	t.Helper()
	c := newCluster(t, 1, 3, strings.Replace(withStorageFencing(fencedConfig()), "fence_sim", "fence_scsi", 1)).bootAndSettle()
	c.placeNode3At(3)
	c.configure("resources", deviceParameter("key_value", "id"))
	c.prefer(c.nodes[2])
	c.awaitRecovery(time.Minute)
	return c, c.nodes[2]
}

// placeNode3At sends every controller a nodelist in which node3 has the given position.
func (c *cluster) placeNode3At(position int) {
	for _, n := range c.nodes {
		n.deliverLater("nodelist", 0, step.NodeList{Positions: map[string]int{"node1": 0, "node2": 1, "node3": position}})
	}
	c.runFor(5 * time.Second)
}

func TestFencingFailsAfterSCSIKeyChange(t *testing.T) {
	parallel(t)
	for title, change := range namedVariants(t, map[string]func(*cluster){
		"parameter": func(c *cluster) { c.configure("resources", deviceParameter("key_value", "hash")) },
		"nodelist":  func(c *cluster) { c.placeNode3At(2) },
	}) {
		t.Run(title, func(t *testing.T) {
			c, n := reservationCluster(t)
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.crash(n.i)
			c.runFor(10 * time.Second)
			change(c)
			c.setClusterOption("maintenance-mode", "false")
			c.runFor(30 * time.Second)
			namesKey := func(e crmd.FenceEvent) bool { return strings.Contains(e.Reason, "key has changed") }
			if history := c.dc().core.FenceHistory(n.name); c.runningOn("r0") != "" || !slices.ContainsFunc(history, namesKey) {
				c.fatalf("r0 runs on %q, and the fencing history is %v", c.runningOn("r0"), history)
			}
		})
	}
}

func TestHashedSCSIKeysTolerateReorderedNodelist(t *testing.T) {
	parallel(t)
	c, n := reservationCluster(t)
	before := c.unfencings(n)
	c.placeNode3At(2)
	c.runFor(time.Minute)
	c.configure("resources", deviceParameter("key_value", "hash"))
	c.runFor(time.Minute)
	if got := c.unfencings(n) - before; got != 1 {
		c.fatalf("node3 was unfenced %d times, want once", got)
	}
	c.crash(n.i)
	c.awaitRecovery(time.Minute)
}
