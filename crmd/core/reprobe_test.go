// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// The simulation's checker fails the tests in this file if a resource is started or promoted on a second node.

// unmanagingScopes lists the ways to make r0 unmanaged on node2, and to end that.
var unmanagingScopes = map[string]func(c *cluster, on, off string){
	"cluster":    func(c *cluster, on, _ string) { c.setClusterOption("maintenance-mode", on) },
	"resource":   func(c *cluster, on, _ string) { c.setMeta("r0", "maintenance", on) },
	"is-managed": func(c *cluster, _, off string) { c.setMeta("r0", "is-managed", off) },
	"node": func(c *cluster, on, _ string) {
		c.modify("nodes", `<node id="2" uname="node2"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="`+on+`"/></instance_attributes></node>`)
	},
	"node until its reboot": func(c *cluster, on, _ string) { c.setAttr("node2", "maintenance", on) },
}

func (c *cluster) wantNoFailCounts() {
	if c.countLogged("failcount for") > 0 {
		c.fatalf("a failure was counted")
	}
}

// The service is started by hand on node2, although the cluster would start it on node3.
func TestServiceThatWasStartedByHandIsFoundWhenMaintenanceEnds(t *testing.T) {
	parallel(t)
	restartDC := func(c *cluster) { c.killCRM(c.dc().i, 500*time.Millisecond) }
	type disturbance struct{ before, after func(c *cluster) }
	for scope, set := range namedVariants(t, unmanagingScopes) {
		for name, d := range namedVariants(t, map[string]disturbance{
			"undisturbed":           {},
			"refresh before":        {before: func(c *cluster) { c.startRefresh("r0") }},
			"new DC before":         {before: restartDC},
			"new DC at the end":     {after: restartDC},
			"new DC during a probe": {after: func(c *cluster) { c.runFor(time.Second); restartDC(c) }},
		}) {
			t.Run(scope+", "+name, func(t *testing.T) {
				c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
				target := func(role string) {
					c.modify("resources", `<primitive id="r0"><meta_attributes id="role">
<nvpair id="role1" name="target-role" value="`+role+`"/></meta_attributes></primitive>`)
				}
				target("Stopped")
				c.runFor(5 * time.Second)
				set(c, "true", "false")
				if d.before != nil {
					d.before(c)
				}
				c.runFor(10 * time.Second)
				c.moveByHand("r0", c.nodes[2], c.nodes[1])
				c.slow["r0 monitor"] = 3 * time.Second
				set(c, "false", "true")
				c.runFor(20 * time.Millisecond)
				if target("Started"); d.after != nil {
					d.after(c)
				}
				c.wantR0On("node3")
				c.wantNoFailCounts()
			})
		}
	}
}

func TestServiceThatWasMovedByHandIsNotRestartedWhenMaintenanceEnds(t *testing.T) {
	parallel(t)
	for _, scope := range variants(t, []string{"cluster", "resource", "node"}) {
		t.Run(scope, func(t *testing.T) {
			c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node2", "r0")).bootAndSettle()
			unmanagingScopes[scope](c, "true", "false")
			c.runFor(5 * time.Second)
			c.deleteElement("prefer-r0")
			c.modify("constraints", `<rsc_location id="new-home" rsc="r0" node="node1" score="1000"/>`)
			c.moveByHand("r0", c.nodes[1], c.nodes[0])
			starts := c.countLogged("starts r0")
			unmanagingScopes[scope](c, "false", "true")
			c.wantR0On("node1")
			if c.wantNoFailCounts(); c.countLogged("starts r0") > starts {
				c.fatalf("r0 was restarted")
			}
		})
	}
}

func TestInstanceThatWasPromotedByHandIsFoundWhenMaintenanceEnds(t *testing.T) {
	parallel(t)
	c, former := withPromotedInstance(t)
	other := c.nodes[(former.i+1)%3]
	c.enterMaintenance()
	former.lrm.promoted[cloned], other.lrm.promoted[cloned] = false, true
	c.check.stop(promotedOf(cloned), former.name)
	c.check.start(promotedOf(cloned), other.name)
	c.setClusterOption("maintenance-mode", "false")
	c.runFor(time.Minute)
	if c.wantNoFailCounts(); c.countLogged("stopped db") > 0 || c.runningOn(promotedOf(cloned)) == "" {
		c.fatalf("an instance was restarted, or none is promoted")
	}
	c.checkMonitors()
}

func TestProbesAfterMaintenanceDisturbNothing(t *testing.T) {
	parallel(t)
	for scope, set := range namedVariants(t, unmanagingScopes) {
		t.Run(scope, func(t *testing.T) {
			c := newCluster(t, 2, 3, withPromotable(preferNode(fencedConfig(), "node2", "r0"), "")).bootAndSettle()
			c.nodes[1].lrm.end("r0")
			c.runFor(time.Minute)
			set(c, "true", "false")
			c.runFor(5 * time.Second)
			failures, failure := c.countLogged("failcount for"), c.lastFailureOfR0()
			var actions []string
			c.onAgent = func(n *simNode, op lrmd.Op) {
				if op.Interval == 0 && (op.Action != "monitor" || op.Resource == "r0" && n.i == 1) {
					actions = append(actions, op.Resource+" "+op.Action)
				}
			}
			set(c, "false", "true")
			c.wantR0On("node2")
			c.setClusterOption("cluster-delay", "70s") // Another scheduler run must not probe again.
			c.wantR0On("node2")
			if got := strings.Join(actions, ", "); got != "r0 monitor" {
				c.fatalf("the agents ran %q, want one probe of r0 on node2", got)
			}
			if failures != 1 || c.countLogged("failcount for") != 1 || failure == "" || c.lastFailureOfR0() != failure {
				c.fatalf("the earlier failure of r0 has changed")
			}
			c.checkMonitors()
		})
	}
}

// lastFailureOfR0 identifies the result in the record of the last failure of r0.
func (c *cluster) lastFailureOfR0() string {
	return document.Get(c.dc().root.FindElement("//node_state[@id='2']//lrm_rsc_op[@id='r0_last_failure_0']"), "transition-magic")
}

func TestParameterThatWasChangedInMaintenanceStillCausesARestart(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
	c.enterMaintenance()
	c.modify("resources", `<primitive id="r0"><instance_attributes id="p"><nvpair id="p1" name="state" value="new"/></instance_attributes></primitive>`)
	c.setClusterOption("maintenance-mode", "false")
	c.slow["r0 monitor"] = time.Second
	c.awaitAgent(c.nodes[2], "r0", "monitor", time.Minute)
	c.setClusterOption("cluster-delay", "70s") // The plan that restarts r0 is made after the probe.
	if c.wantR0On("node3"); c.countLogged("node3 stopped r0") != 1 {
		c.fatalf("r0 was not restarted exactly once")
	}
}

// The guest stays connected while its virtual machine is migrated by hand. The probes of the two hosts answer in either order.
func TestGuestThatWasMigratedByHandIsFoundWhenMaintenanceEnds(t *testing.T) {
	parallel(t)
	for _, slow := range variants(t, []string{"neither", "source", "target"}) {
		t.Run(slow, func(t *testing.T) {
			c := withEditedRemotes(t, `<nvpair id="vm-n"`, vmMigrates)
			inner := c.remote("inner")
			c.enterMaintenance()
			source, target := inner.far.host, c.nodes[(inner.far.host.i+1)%3]
			inner.far.host = target
			delete(source.lrm.active, "vm")
			target.lrm.active["vm"] = true
			c.onAgent = func(n *simNode, _ lrmd.Op) {
				if delete(c.slow, "vm monitor"); n == map[string]*simNode{"source": source, "target": target}[slow] {
					c.slow["vm monitor"] = 5 * time.Second
				}
			}
			c.setClusterOption("maintenance-mode", "false")
			c.runFor(2 * time.Minute)
			if c.wantNoFailCounts(); inner.gen != 0 || !c.isPlacedOnRemotes() || c.countLogged("stopped r1") > 0 {
				c.fatalf("the healthy guest was switched off %d times, or r1 was stopped", inner.gen)
			}
		})
	}
}
