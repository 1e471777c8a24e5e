// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// withAndWithout runs a scenario twice, in two subtests. The first subtest is a baseline. The second subtest adds
// the condition that is being tested, and is named after that condition.
func withAndWithout(t *testing.T, ingredient string, scenario func(t *testing.T, with bool)) {
	t.Run("control", func(t *testing.T) { scenario(t, false) })
	t.Run(ingredient, func(t *testing.T) { scenario(t, true) })
}

func TestStopUsesOldParametersAfterRefreshDuringPromotion(t *testing.T) {
	parallel(t)
	state := func(value string) string {
		return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
	}
	scenario := func(t *testing.T, disturb func(c *cluster, n *simNode)) {
		const head = `<primitive id="db" class="ocf" provider="pacemaker" type="Stateful">`
		config := strings.Replace(withPromotable(fencedConfig(), ""), head, head+state("old"), 1)
		c := newCluster(t, 8, 3, config).bootAndSettle()
		c.runFor(30 * time.Second)
		c.slow["db promote"] = 10 * time.Second
		c.banPromoted()
		c.runFor(3 * time.Second)
		n := c.nodeRunning(promotedOf(cloned))
		c.awaitAgent(n, cloned, "promote", time.Second)
		disturb(c, n)
		c.runFor(time.Minute)
		c.slow["db stop"] = time.Second
		c.modify("resources", `<clone id="dbs"><primitive id="db">`+state("new")+`</primitive></clone>`)
		c.setAttr(n.name, "standby", "on")
		if op := c.awaitAgent(n, cloned, "stop", time.Minute); op.Params["state"] != "old" {
			t.Fatalf("db was started with state=old and is stopped with state=%s", op.Params["state"])
		}
	}
	t.Run("control", func(t *testing.T) { scenario(t, func(*cluster, *simNode) {}) })
	t.Run("refresh", func(t *testing.T) { scenario(t, func(c *cluster, _ *simNode) { c.startRefresh("") }) })
	t.Run("executor restart", func(t *testing.T) { scenario(t, func(_ *cluster, n *simNode) { n.restartExecutorInOrder() }) })
}

// r0OnNode1 returns a configuration that places r0 on node1 and all other resources on node2. The DC is node3.
func r0OnNode1() string {
	return preferNode(preferNode(fencedConfig(), "node1", "r0"), "node2", "r1", "r2", "fence")
}

// This test checks that a failed stop causes fencing even after a refresh has erased the resource's history. An
// administrator refreshes a running resource whose monitor and stop actions both fail.
func TestFailedStopAfterRefreshCausesFencing(t *testing.T) {
	parallel(t)
	withAndWithout(t, "refresh", func(t *testing.T, refresh bool) {
		c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
		c.runFor(time.Second)
		c.failures["r0 monitor node1"], c.failures["r0 stop node1"] = 1, 1
		if refresh {
			c.startRefresh("r0")
		}
		c.runFor(30 * time.Minute)
		if c.fenced["node1"] == 0 {
			t.Fatalf("the stop of a running resource failed, and node1 was not fenced; r0 is on %q", c.runningOn("r0"))
		}
	})
}

// This test checks that a node still treats a resource as active during a refresh, even if the node's controller
// restarts. An administrator refreshes r0, which runs on node1. The refresh deletes r0's history, so the CIB does
// not show r0 as running until the new probe ends. During that probe, node1 is fenced from storage. Node1 must
// then either stop r0 or reset itself. It must not leave the cluster cleanly while r0 is active.
func TestFencedNodeStopsAResourceThatIsBeingRefreshed(t *testing.T) {
	parallel(t)
	withAndWithout(t, "controller restart", func(t *testing.T, restart bool) {
		config := strings.Replace(withStorageFencing(r0OnNode1()), `id="r0m"`, `id="r0m" timeout="60s"`, 1)
		c := newCluster(t, 2, 3, config).bootAndSettle()
		c.runFor(time.Second)
		c.slow["r0 monitor"] = 15 * time.Second
		c.startRefresh("r0")
		c.runFor(time.Second)
		clear(c.slow)
		if restart {
			c.killCRM(0, 100*time.Millisecond)
		}
		c.runFor(time.Second)
		n := c.nodes[0]
		c.fenceAsOperator(0)
		c.waitFor("the exit of the controller", time.Minute, func() bool { return !n.crm })
		c.runFor(30 * time.Second)
		if n.up && n.lrm.active["r0"] {
			t.Fatalf("node1 left with r0 active (%d resets); r0 is on %q", c.resets, c.runningOn("r0"))
		}
	})
}

// This test checks that the cluster stops a running resource after a failed probe. A refresh triggers the probe, which
// returns "invalid parameter" or "not installed". The cluster must stop the resource on its current node before
// starting the resource elsewhere.
func TestResourceIsStoppedIfProbeFailsAfterRefresh(t *testing.T) {
	parallel(t)
	for _, exit := range variants(t, []int{2, 5}) {
		c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
		c.runFor(time.Second)
		c.failures["r0 monitor node1"] = exit
		c.startRefresh("r0")
		c.runFor(time.Second)
		if c.countLogged("node1 stopped r0") == 0 {
			t.Errorf("r0 was not stopped after its probe returned %d", exit)
		}
	}
}
