// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that a rolling upgrade does not make the cluster lose track of a storage fencing. Node3 is
// fenced from storage but keeps running r0. The other nodes are then upgraded. When the cluster stack on node3
// starts again, the cluster must not unfence node3, and node3 must reset itself.
//
// At the time of the fencing, the nodes ran release 70c3bf3, which did not set the cut_off attribute.
func TestUpgradeDoesNotUnfenceNodeThatStillRunsServices(t *testing.T) {
	parallel(t)
	upgraded := []int{0, 1, 3, 4}
	c := newCluster(t, 986, 5, withStorageFencing(preferNode(fencedConfig(), "node3", "r0"))).bootAndSettle()
	c.killCRM(2, time.Hour)
	c.split(map[int]int{2: 1})
	c.runFor(30 * time.Second)
	if c.fenced["node3"] != 1 || !c.nodes[2].lrm.active["r0"] {
		c.fatalf("node3 was cut off %d times, and runs %v", c.fenced["node3"], c.nodes[2].lrm.active)
	}
	for _, i := range upgraded {
		c.nodes[i].core.view.Nodes.Get("3").AwaitsUnfencing = false
	}
	c.modify("status", `<node_state id="3" cut_off=""/>`)
	for _, i := range upgraded {
		c.nodes[i].shutDown()
		c.waitFor("the shutdown", time.Minute, c.nodes[i].hasLeft)
		c.runFor(5 * time.Second)
		c.restartStack(i)
		c.runFor(20 * time.Second)
	}
	if mark := document.Get(c.dc().core.view.NodeState("3"), "cut_off"); mark != "true" {
		t.Errorf("the cut_off attribute of node3 is %q", mark)
	}
	host := c.nodes[slices.IndexFunc(c.nodes, func(n *simNode) bool { return n.i != 2 && n.lrm.active["r0"] })]
	unfencings := c.countLogged("turn the disks of node3 on")
	c.slow["r0 stop"] = 10 * time.Second
	c.heal()
	c.restartStack(2)
	c.runFor(5 * time.Second)
	if c.resets == 0 {
		t.Errorf("G1: node3 did not reset itself, and was unfenced %d times; r0 is active on node3: %t, on %s: %t",
			c.countLogged("turn the disks of node3 on")-unfencings, c.nodes[2].lrm.active["r0"], host.name, host.lrm.active["r0"])
	}
}
