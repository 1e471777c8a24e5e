// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// withPromotable adds a promotable clone that nothing depends on. The argument meta holds additional nvpair
// elements.
func withPromotable(config, meta string) string {
	return strings.Replace(config, "</resources>", `<clone id="dbs"><meta_attributes id="dbs-meta">
		<nvpair id="dbs-promotable" name="promotable" value="true"/>`+meta+`</meta_attributes>
		<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>
		<op id="db-promoted" name="monitor" interval="10s" role="Promoted"/>
		<op id="db-unpromoted" name="monitor" interval="11s" role="Unpromoted"/>
		</operations></primitive></clone></resources>`, 1)
}

func withoutPendingRecords(config string) string {
	return strings.Replace(config, "</configuration>", `<op_defaults><meta_attributes id="ops">
		<nvpair id="ops-pending" name="record-pending" value="false"/></meta_attributes></op_defaults></configuration>`, 1)
}

// banPromoted finds the node on which the clone is promoted, and bans the promoted role from that node. It returns the
// node.
func (c *cluster) banPromoted() *simNode {
	n := c.nodeRunning(promotedOf(cloned))
	c.modify("constraints", `<rsc_location id="ban" rsc="dbs" role="Promoted" node="`+n.name+`" score="-INFINITY"/>`)
	return n
}

// lastRecord returns one attribute of the latest operation record of the resource rsc on node n. It reads the
// record from the DC's copy of the CIB.
func (c *cluster) lastRecord(n *simNode, rsc, attribute string) string {
	state := document.ChildWith(document.Section(c.dc().root, "status"), "node_state", "uname", n.name)
	return document.Get(history.Last(document.ByID(state, "lrm_resource", rsc)), attribute)
}

func TestNewDCDoesNotPromoteDuringDemotion(t *testing.T) {
	parallel(t)
	config := withPromotable(fencedConfig(), "")
	for name, config := range namedVariants(t, map[string]string{"default": config, "record-pending=false": withoutPendingRecords(config)}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 8, 3, config).bootAndSettle()
			c.runFor(30 * time.Second)
			c.startRefresh("") // The refresh leaves probe records that show the instances as unpromoted.
			c.runFor(time.Minute)
			c.banPromoted()
			c.runFor(time.Minute)
			c.slow["db demote"] = 10 * time.Second
			old := c.banPromoted()
			c.awaitAgent(old, cloned, "demote", 5*time.Second)
			c.runFor(time.Second)
			if got := c.lastRecord(old, cloned, "op-status"); got != "-1" {
				c.fatalf("the demotion is not recorded as pending: op-status=%s", got)
			}
			c.killCRM(c.dc().i, 100*time.Millisecond)
			c.runWithoutFencing(time.Minute)
			if c.nodeRunning(promotedOf(cloned)) == old {
				c.fatalf("the promoted role has not moved")
			}
		})
	}
}

func TestPromotionWaitsForFencingDespiteInfinitePriority(t *testing.T) {
	parallel(t)
	c := newCluster(t, 8, 3, withPromotable(fencedConfig(), `<nvpair id="dbs-priority" name="priority" value="INFINITY"/>`))
	c.bootAndSettle().runFor(30 * time.Second)
	old := c.nodeRunning(promotedOf(cloned))
	c.fenceOK = func(string) bool { return false }
	c.killCRM(old.i, time.Hour)
	c.runFor(time.Minute)
	c.fenceOK = func(string) bool { return true }
	c.waitFor("a promotion after the fencing", 20*time.Minute, func() bool {
		return !old.up && c.runsOnce(promotedOf(cloned))()
	})
}

func TestParameterChangeIsAppliedDespiteAbortedTransition(t *testing.T) {
	parallel(t)
	c := newCluster(t, 8, 3, withPromotable(fencedConfig(), "")).bootAndSettle()
	c.runFor(30 * time.Second)
	n := c.nodeRunning(promotedOf(cloned))
	c.slow["db demote"], c.slow["db start"] = 2*time.Second, time.Second
	c.modify("resources", `<clone id="dbs"><primitive id="db"><instance_attributes id="db-params">
		<nvpair id="db-state" name="state" value="new"/></instance_attributes></primitive></clone>`)
	c.awaitAgent(n, cloned, "demote", 5*time.Second)
	c.modify("constraints", `<rsc_location id="unrelated" rsc="r0" node="node1" score="1"/>`)
	if op := c.awaitAgent(n, cloned, "start", time.Minute); op.Params["state"] != "new" {
		c.fatalf("db is restarted with %v", op.Params)
	}
}

// This test checks that the record of a pending start survives an executor restart. The
// executor restarts after the controller has requested the start, but before the request has
// reached the executor. The CIB must keep showing the start as pending, because a new DC has
// no other way to learn of the start.
func TestRecordOfPendingStartSurvivesExecutorRestart(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 5, withFastMonitors(fencedConfig()))
	n := c.nodes[(c.dc().i+1)%3]
	if n == c.nodeRunning("r1") {
		n = c.nodes[(c.dc().i+2)%3]
	}
	c.slow["r1 start"] = time.Minute
	var held *step.Execute
	n.lrm.intercept = func(e step.Execute) bool {
		if e.Op.Action == "start" && e.Op.Resource == "r1" {
			held = &e
		}
		return held == &e
	}
	c.modify("constraints", `<rsc_location id="to" rsc="r1" node="`+n.name+`" score="1000"/>`)
	c.waitFor("the order to start", 5*time.Second, func() bool { return held != nil })
	c.killExecutor(n.i)
	c.runFor(time.Second)
	n.lrm.intercept = nil
	n.executeOtherAction(*held)
	c.runFor(time.Second)
	if got := c.lastRecord(n, "r1", "operation"); got != "start" {
		c.fatalf("the last record is a %q", got)
	}
	c.setAttr(n.name, "standby", "on")
	c.killCRM(c.dc().i, 100*time.Millisecond)
	c.runWithoutFencing(2 * time.Minute)
	if c.nodeRunning("r1") == n {
		c.fatalf("r1 has not left the node in standby")
	}
}

func TestUnavailableExecutorCausesNoResourceFailure(t *testing.T) {
	parallel(t)
	for name, tc := range namedVariants(t, map[string]struct {
		err  error
		back func(c *cluster, n *simNode)
	}{
		"busy":      {lrmd.ErrBusy, func(*cluster, *simNode) {}},
		"restarted": {lrmd.ErrClosed, func(c *cluster, n *simNode) { c.killExecutor(n.i) }},
		"reconnected": {lrmd.ErrClosed, func(_ *cluster, n *simNode) {
			n.deliverLater("lrm", 0, step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
		}},
	}) {
		for _, action := range variants(t, []string{"stop", "start", "monitor"}) {
			t.Run(name+" "+action, func(t *testing.T) {
				c := formedCluster(t, 7, preferNode(withFastMonitors(fencedConfig()), "node3", "r0"))
				n, refusals := c.nodes[2], 0
				n.lrm.intercept = func(e step.Execute) bool {
					if e.Op.Action != action || e.Op.Resource != "r0" {
						return false
					}
					refusals++
					n.deliverLater("lrm", 0, step.Accepted{Token: e.Token, Err: tc.err})
					return true
				}
				c.modify("resources", `<primitive id="r0"><instance_attributes id="p">
					<nvpair id="p1" name="state" value="new"/></instance_attributes></primitive>`)
				c.runFor(5 * time.Second)
				n.lrm.intercept = nil
				tc.back(c, n)
				c.runWithoutFencing(30 * time.Second)
				if refusals == 0 || refusals > 20 || c.countLogged("Updating failcount") > 0 || c.runningOn("r0") != n.name {
					c.fatalf("%d refusals, %d failures; r0 runs on %q", refusals, c.countLogged("Updating failcount"), c.runningOn("r0"))
				}
				c.checkCIBMatchesReality()
				c.checkMonitors()
				c.checkNoActionsPlanned()
			})
		}
	}
}

func TestTimedOutProbeIsRetriedOnce(t *testing.T) {
	parallel(t)
	for name, hangsAgain := range namedVariants(t, map[string]bool{"second probe answers": false, "second probe hangs": true}) {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 7, preferNode(fencedConfig(), "node3", "r0"))
			n, probes := c.nodes[0], 0
			n.lrm.intercept = func(e step.Execute) bool {
				if e.Op.Resource == "r0" && e.Op.Action == "monitor" && e.Op.Interval == 0 {
					probes++
					c.hangs["r0 monitor node1"] = probes == 1 || hangsAgain
				}
				return false
			}
			c.startRefresh("r0")
			c.runWithoutFencing(2 * time.Minute)
			// If the probe times out twice, the resource itself might be hung, so the cluster stops the resource.
			if stopped := n.lrm.last["r0"] == "stop"; probes != 2 || stopped != hangsAgain {
				c.fatalf("%d probes; r0 was stopped on node1: %t", probes, stopped)
			}
		})
	}
}

func TestFencingReleasesShutdownLockWithoutDelay(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1, withOption(preferNode(fencedConfig(), "node3", "r0"), "shutdown-lock", "true"))
	c.requestShutdown(2)
	c.runFor(5 * time.Second)
	c.crash(2)
	c.runFor(30 * time.Second)
	c.slow["r0 monitor"] = 5 * time.Second
	c.boot(2)
	c.awaitAgent(c.nodes[2], "r0", "monitor", 5*time.Second)
	c.crash(2)
	c.waitFor("recovery of r0", time.Minute, c.runsOnce("r0"))
}

// This test checks that a monitor failure causes a recovery after the node's controller has restarted. A restarted
// controller rebuilds its operation history from the executor, and the executor keeps fewer records than the CIB
// does.
func TestMonitorFailureIsCountedAfterControllerRestart(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 9, preferNode(fencedConfig(), "node3", "r0"))
	c.runFor(time.Minute)
	n := c.nodes[2]
	c.killCRM(n.i, time.Hour)
	c.runFor(100 * time.Millisecond)
	n.startCRM()
	// Deliver the executor's snapshot to the new controller before the CIB. This order can also occur in a real
	// cluster.
	n.handleEvent(step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	c.runWithoutFencing(time.Minute)
	c.crashResource("r0")
	c.waitFor("recovery", time.Minute, c.runsOnce("r0"))
}
