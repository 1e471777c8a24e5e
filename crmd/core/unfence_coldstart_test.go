// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
)

// coldStartWithoutNode2 stops the cluster stack on all nodes in maintenance mode. It then starts the stack again
// on node1 and node3, with an empty status section.
func (c *cluster) coldStartWithoutNode2() {
	c.setClusterOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	for _, n := range c.nodes {
		c.killCRM(n.i, time.Hour)
	}
	c.heal()
	c.runFor(time.Second)
	for _, n := range c.nodes {
		n.table = attrs.Table{}
		if _, err := n.apply(cib.Request{Op: cib.OpReplace, Section: "status", Data: []byte("<status/>")}); err != nil {
			c.t.Fatal(err)
		}
	}
	c.fenceRuns = nil
	c.restartStack(0)
	c.restartStack(2)
	c.runFor(time.Minute)
}

// This test checks that a node that still runs an old copy of a resource is not unfenced after a cold start. Node3
// is fenced from storage but keeps running r0, and r0 is recovered on node2. A cold start then erases the record
// of the fencing, and node2 is the last node to start. Node3 must not be unfenced, either before or after node2
// joins.
func TestColdStartDoesNotUnfenceANodeThatStillRunsAResource(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	stale := c.nodes[2]
	c.prefer(stale)
	c.killCRM(stale.i, time.Hour)
	c.runFor(time.Minute)
	c.wantFencings(stale.name, 1)
	c.prefer(c.nodes[1])
	c.coldStartWithoutNode2()
	c.wantRuns(stale, "")
	stale.wantRefusal("node2 has not joined")
	c.restartStack(1)
	c.runFor(time.Minute)
	c.wantRuns(stale, "")
}

func TestUnfencingProceedsOnceAllNodesHaveJoined(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	n := c.nodes[2]
	c.prefer(n)
	c.coldStartWithoutNode2()
	c.restartStack(1)
	c.runFor(time.Minute)
	c.wantRuns(n, "fence on by itself")
}

// This test checks that node3 is eventually unfenced after a cold start, although it runs an unmanaged resource. The
// unfencing happens once the absent node2 has been fenced.
func TestUnfencingProceedsAfterAbsentNodeIsFenced(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	n := c.nodes[2]
	c.prefer(n)
	c.configure("resources", `<resources><primitive id="r0"><meta_attributes id="m">
<nvpair id="m1" name="is-managed" value="false"/></meta_attributes></primitive></resources>`)
	c.configure("resources", deviceParameter("pcmk_delay_base", "5s"))
	c.coldStartWithoutNode2()
	c.setClusterOption("maintenance-mode", "false")
	c.runFor(time.Minute)
	c.wantFencings("node2", 1)
	c.wantRuns(n, "fence on by itself")
}

// This test checks that an anonymous clone does not postpone unfencing. The clone is active on the node that needs
// unfencing, and has not been probed on another node yet. Normally, a node is not unfenced if one of its resources
// might also be running elsewhere. That rule must not apply here, because an anonymous clone is meant to run on
// several nodes.
func TestUnprobedCloneInstanceDoesNotPostponeUnfencing(t *testing.T) {
	parallel(t)
	c := diskCluster(t, 3, "stop")
	c.configure("resources", `<resources><clone id="dbs"><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></clone></resources>`)
	c.runFor(20 * time.Second)
	c.coldStartWithoutNode2()
	c.restartStack(1)
	c.runFor(time.Minute)
	for _, n := range c.nodes {
		c.wantRuns(n, "fence on by itself")
		for _, e := range n.core.FenceHistory(n.name) {
			if strings.Contains(e.Reason, "is still active") {
				c.fatalf("the unfencing of %s was refused: %s", n.name, e.Reason)
			}
		}
	}
}
