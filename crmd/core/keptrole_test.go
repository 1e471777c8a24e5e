// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// withPromotedInstance returns a settled cluster that runs a promotable clone, and the node of the promoted instance.
func withPromotedInstance(t *testing.T) (*cluster, *simNode) {
	t.Helper()
	c := newCluster(t, 8, 3, withPromotable(fencedConfig(), ""))
	c.bootAndSettle().runFor(30 * time.Second)
	return c, c.nodeRunning(promotedOf(cloned))
}

func (c *cluster) reloadPromotable() {
	c.modify("resources", `<clone id="dbs"><primitive id="db"><instance_attributes id="db-params">
<nvpair id="db-fake" name="fake" value="new"/></instance_attributes></primitive></clone>`)
}

// The simulation's checker fails this test if a second instance is promoted before the degraded instance has been
// demoted.
func TestDegradedInstanceStaysPromotedAfterReload(t *testing.T) {
	parallel(t)
	c, promoted := withPromotedInstance(t)
	c.failures["db monitor "+promoted.name] = 191
	c.startRefresh(cloned)
	c.runFor(30 * time.Second)
	c.slow["db reload-agent"] = 2 * time.Second
	c.reloadPromotable()
	c.awaitAgent(promoted, cloned, "reload-agent", time.Minute)
	clear(c.failures)
	c.banPromoted()
	c.runWithoutFencing(time.Minute)
	if now := c.runningOn(promotedOf(cloned)); now == "" || now == promoted.name {
		c.fatalf("db is promoted on %q", now)
	}
}

// This test checks that a promoted instance that has failed is demoted before it is stopped. The scheduler must
// still know the instance's role after the failure, because r0 depends on the promoted role and has to stop first.
func TestFailedInstanceIsDemotedBeforeStop(t *testing.T) {
	parallel(t)
	reload := func(c *cluster, n *simNode) {
		c.slow["db reload-agent"] = 5 * time.Second
		c.reloadPromotable()
		c.awaitAgent(n, cloned, "reload-agent", time.Minute)
	}
	for name, fail := range namedVariants(t, map[string]func(c *cluster, n *simNode){
		"executor dies during a reload": func(c *cluster, n *simNode) {
			reload(c, n)
			n.lrm.restart()
		},
		"reload fails after a restart of the controller": func(c *cluster, n *simNode) {
			c.failures["db reload-agent "+n.name] = 1
			reload(c, n)
			c.killCRM(n.i, 100*time.Millisecond)
		},
		"probe fails after a refresh": func(c *cluster, n *simNode) {
			c.failures["db monitor "+n.name], c.slow["db monitor"] = 1, time.Second
			c.startRefresh(cloned)
			c.runFor(500 * time.Millisecond)
			c.awaitAgent(n, cloned, "monitor", time.Minute)
			clear(c.failures)
		},
		"simulated failure in maintenance": func(c *cluster, n *simNode) {
			c.beginNodeMaintenance(n)
			n.handleEvent(step.Fail{Token: 1 << 40, Resource: cloned, Node: n.name})
			c.runFor(5 * time.Second)
			c.deleteElement("upkeep")
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c, promoted := withPromotedInstance(t)
			c.modify("constraints", `<rsc_order id="order" first="dbs" first-action="promote" then="r0" then-action="start"/>`)
			c.slow["r0 stop"] = 5 * time.Second
			stops := 0
			promoted.lrm.intercept = func(x step.Execute) bool {
				if x.Op.Resource == cloned && x.Op.Action == "stop" {
					stops++
					if promoted.lrm.promoted[cloned] {
						t.Errorf("db is stopped while it is promoted and r0 runs on %q", c.runningOn("r0"))
					}
				}
				return false
			}
			fail(c, promoted)
			c.runWithoutFencing(time.Minute)
			if stops == 0 {
				t.Error("the failed instance was not stopped")
			}
		})
	}
}

func TestOnFailStopPolicySurvivesDaemonRestart(t *testing.T) {
	parallel(t)
	for name, restart := range map[string]func(c *cluster){
		"controller": func(c *cluster) { c.killCRM(0, 100*time.Millisecond) },
		"executor":   func(c *cluster) { c.nodes[0].lrm.restart() },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
			c.modify("resources", `<primitive id="r0"><operations><op id="r0m" on-fail="stop"/></operations></primitive>`)
			c.runFor(5 * time.Second)
			c.crashResource("r0")
			c.runFor(30 * time.Second)
			if host := c.runningOn("r0"); host != "" {
				c.fatalf("r0 was started on %s before the restart", host)
			}
			restart(c)
			c.runWithoutFencing(time.Minute)
			if host := c.runningOn("r0"); host != "" {
				t.Errorf("r0 was started on %s", host)
			}
		})
	}
}
