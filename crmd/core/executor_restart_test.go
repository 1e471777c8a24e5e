// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

func (n *simNode) restartExecutorInOrder() {
	n.lrm.restartCleanly()
	n.deliverLater("lrm", 100*time.Millisecond, step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
}

func TestStopAfterAgentChangeUsesOldAgent(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
	c.slow["r0 stop"] = time.Second
	c.modify("resources", `<primitive id="r0" class="ocf" provider="heartbeat" type="Other"/>`)
	if op := c.awaitAgent(c.nodes[2], "r0", "stop", time.Minute); op.Agent.Type != "Dummy" {
		c.fatalf("r0 was started by Dummy and is stopped by %v", op.Agent)
	}
}

func slowR0(action string) string {
	op := `<op id="r0s" name="` + action + `" interval="0" timeout="10min"/>`
	return strings.Replace(preferNode(fencedConfig(), "node3", "r0"), `<op id="r0m"`, op+`<op id="r0m"`, 1)
}

// This test checks that a refresh during a slow start does not cause fencing. While r0 is starting on node3, the
// controller of node3 restarts, and an administrator then refreshes r0.
func TestRefreshDuringSlowStartCausesNoFencing(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, slowR0("start")).bootAndSettle()
	c.slow["r0 start"] = 8 * time.Minute
	c.crashResource("r0")
	c.awaitAgent(c.nodes[2], "r0", "start", time.Minute)
	c.killCRM(2, 100*time.Millisecond)
	c.runFor(20 * time.Second)
	c.startRefresh("r0")
	c.runWithoutFencing(9 * time.Minute)
}

// This test checks that a node is not fenced if, during a slow stop of r0, first the node's controller and then
// its executor crash.
func TestDaemonCrashesDuringStopCauseNoFencing(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, slowR0("stop")).bootAndSettle()
	c.slow["r0 stop"] = 2 * time.Minute
	c.setAttr("node3", "standby", "on")
	c.awaitAgent(c.nodes[2], "r0", "stop", time.Minute)
	c.killCRM(2, 100*time.Millisecond)
	c.runFor(20 * time.Second)
	c.failures["r0 stop node3"] = 0 // The interrupted stop leaves r0 running.
	c.nodes[2].lrm.restart()
	clear(c.failures)
	c.runWithoutFencing(5 * time.Minute)
}

func TestShutdownStopsResourceWithErasedHistory(t *testing.T) {
	parallel(t)
	for _, how := range variants(t, []string{"refresh", "lrmd"}) {
		for i := range variantsBelow(t, 3) {
			t.Run(fmt.Sprint(how, i), func(t *testing.T) {
				c := newCluster(t, 2, 3, preferNode(fencedConfig(), fmt.Sprint("node", i+1), "r0")).bootAndSettle()
				n := c.nodes[i]
				c.slow["r0 monitor"] = 5 * time.Second
				if how == "refresh" {
					c.startRefresh("r0")
				} else {
					n.restartExecutorInOrder()
				}
				c.runFor(time.Second)
				n.shutDown()
				c.runWithoutFencing(2 * time.Minute)
				if n.lrm.active["r0"] {
					c.fatalf("r0 is left running")
				}
			})
		}
	}
}

func TestInstanceStaysPromotedAfterExecutorRestart(t *testing.T) {
	parallel(t)
	c := newCluster(t, 8, 3, withPromotable(fencedConfig(), "")).bootAndSettle()
	c.runFor(30 * time.Second)
	n := c.nodeRunning(promotedOf(cloned))
	c.slow["db monitor"] = 5 * time.Second
	n.restartExecutorInOrder()
	c.runWithoutFencing(2 * time.Minute)
	if c.nodeRunning(promotedOf(cloned)) != n {
		c.fatalf("the promoted role has moved")
	}
	c.checkMonitors()
}

// orderedPromotion returns a cluster that has the order constraint "start r2, then promote dbs". It also returns
// the node that runs the promoted instance.
func orderedPromotion(t *testing.T) (*cluster, *simNode) {
	config := strings.Replace(withPromotable(fencedConfig(), ""), `<constraints/>`,
		`<constraints><rsc_order id="o9" first="r2" first-action="start" then="dbs" then-action="promote"/></constraints>`, 1)
	c := newCluster(t, 8, 3, config).bootAndSettle()
	c.runFor(30 * time.Second)
	return c, c.nodeRunning(promotedOf(cloned))
}

func TestRepromotedInstanceIsStillMonitored(t *testing.T) {
	parallel(t)
	c, _ := orderedPromotion(t)
	c.crashResource("r2")
	c.runWithoutFencing(2 * time.Minute)
	c.nodeRunning(promotedOf(cloned)).lrm.end(cloned)
	c.waitFor("recovery of the promoted instance", 10*time.Minute, c.runsOnce(promotedOf(cloned)))
}

func TestDemotionPrecedesStopOfPrerequisite(t *testing.T) {
	parallel(t)
	for name, change := range namedVariants(t, map[string]func(c *cluster){
		"restart": func(c *cluster) {
			c.modify("resources", `<primitive id="r2"><instance_attributes id="p"><nvpair id="p1" name="state" value="new"/></instance_attributes></primitive>`)
		},
		"move": func(c *cluster) {
			c.modify("constraints", `<rsc_location id="ban" rsc="r2" node="`+c.runningOn("r2")+`" score="-INFINITY"/>`)
		},
		"stop": func(c *cluster) {
			c.modify("resources",
				`<primitive id="r2"><meta_attributes id="p"><nvpair id="p1" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c, n := orderedPromotion(t)
			on := c.nodeRunning("r2")
			c.slow["r2 stop"] = time.Second
			change(c)
			c.awaitAgent(on, "r2", "stop", time.Minute)
			if n.lrm.promoted[cloned] {
				c.runFor(20 * time.Minute)
				c.fatalf("r2 is stopped while db is promoted; 20 minutes later r2 is on %q and db is promoted on %q",
					c.runningOn("r2"), c.runningOn(promotedOf(cloned)))
			}
		})
	}
}

func TestMonitorResumesAfterAbortedReloadOrRestart(t *testing.T) {
	parallel(t)
	for _, tc := range variants(t, [][2]string{{"fake", "reload-agent"}, {"state", "stop"}, {"state", "start"}}) {
		t.Run(tc[1], func(t *testing.T) {
			c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
			c.slow["r0 "+tc[1]] = 2 * time.Second
			set := func(v string) {
				c.modify("resources",
					`<primitive id="r0"><instance_attributes id="p"><nvpair id="p1" name="`+tc[0]+`" value="`+v+`"/></instance_attributes></primitive>`)
			}
			set("new")
			c.awaitAgent(c.nodes[2], "r0", tc[1], time.Minute)
			c.modify("constraints", `<rsc_location id="unrelated" rsc="r1" node="node1" score="1"/>`)
			c.runWithoutFencing(time.Minute)
			c.checkMonitors()
			if tc[1] == "reload-agent" && c.countLogged("node3 stopped r0") > 0 {
				c.fatalf("r0 was stopped")
			}
		})
	}
}

func TestMonitorResumesAfterRecoveryByDemotion(t *testing.T) {
	parallel(t)
	config := strings.Replace(withPromotable(fencedConfig(), ""), `role="Promoted"`, `role="Promoted" on-fail="demote"`, 1)
	c := newCluster(t, 8, 3, config).bootAndSettle()
	c.runFor(30 * time.Second)
	n := c.nodeRunning(promotedOf(cloned))
	c.failures["db monitor "+n.name] = 9
	c.awaitAgent(n, cloned, "demote", time.Minute)
	clear(c.failures)
	c.runWithoutFencing(2 * time.Minute)
	c.nodeRunning(promotedOf(cloned)).lrm.end(cloned)
	c.waitFor("recovery of the promoted instance", 10*time.Minute, c.runsOnce(promotedOf(cloned)))
}

func TestMonitorSurvivesRefreshDuringMetadataCall(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
	n := c.nodes[2]
	c.killCRM(2, 100*time.Millisecond)
	c.runFor(time.Minute)
	n.last["meta"] = c.now + 2*time.Second // the agent's meta-data action takes 2 s
	c.modify("resources", `<primitive id="r0"><operations><op id="r0m" name="monitor" interval="5s"/></operations></primitive>`)
	c.runFor(time.Second)
	c.startRefresh("r0")
	c.runWithoutFencing(time.Minute)
	c.crashResource("r0")
	c.waitFor("recovery", time.Hour, c.runsOnce("r0"))
}

func TestSlowMonitorDoesNotMakeQueuedNotificationFail(t *testing.T) {
	parallel(t)
	config := withPromotable(fencedConfig(), `<nvpair id="dbs-notify" name="notify" value="true"/>`)
	config = strings.ReplaceAll(config, `interval="11s"`, `interval="11s" timeout="5min"`)
	c := newCluster(t, 8, 3, config).bootAndSettle()
	c.runFor(30 * time.Second)
	c.slow["db monitor"] = 4 * time.Minute
	old := c.nodeRunning(promotedOf(cloned))
	for _, n := range c.nodes {
		if n != old {
			c.awaitAgent(n, cloned, "monitor", time.Minute)
			break
		}
	}
	clear(c.slow)
	c.banPromoted()
	c.runWithoutFencing(10 * time.Minute)
	if c.countLogged("stopped db") > 0 || c.countLogged("Updating failcount") > 0 {
		c.fatalf("db was stopped or blamed")
	}
}
