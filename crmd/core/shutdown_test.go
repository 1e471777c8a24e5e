// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

func TestShutdownLeavesNoUnprobedResourceRunning(t *testing.T) {
	parallel(t)
	restart := func(c *cluster, nodes ...*simNode) {
		for _, n := range nodes {
			c.killCRM(n.i, time.Hour)
		}
		c.runFor(100 * time.Millisecond)
		for _, n := range nodes {
			n.lrm.restartCleanly()
			n.startCRM()
		}
	}
	for name, forget := range namedVariants(t, map[string]func(*cluster){
		"refresh":    func(c *cluster) { c.startRefresh("") },
		"one stack":  func(c *cluster) { restart(c, c.nodes[2]) },
		"all stacks": func(c *cluster) { restart(c, c.nodes...) },
		"started by hand": func(c *cluster) {
			c.modify("constraints", `<rsc_location id="away" rsc="r0" node="node3" score="-INFINITY"/>`)
			c.runFor(5 * time.Second)
			c.crashResource("r0")
			c.nodes[2].lrm.active["r0"] = true
			c.check.start("r0", "node3")
			c.startRefresh("r0")
		},
	}) {
		for _, after := range variants(t, []time.Duration{0, 20 * time.Millisecond, time.Second}) {
			t.Run(fmt.Sprint(name, " ", after), func(t *testing.T) {
				c := formedCluster(t, 3, preferNode(fencedConfig(), "node3", "r0"))
				c.slow["r0 monitor"] = 3 * time.Second
				n := c.nodes[2]
				forget(c)
				c.runFor(after)
				n.shutDown()
				c.waitFor("the shutdown", time.Minute, n.hasLeft)
				if n.lrm.active["r0"] {
					c.fatalf("node3 has left r0 running")
				}
				c.waitFor("recovery", 2*time.Minute, c.allRunning)
			})
		}
	}
}

func TestLossOfTicketStateStopsResourcesWithoutFencing(t *testing.T) {
	parallel(t)
	for name, lost := range map[string]bool{"revoked": false, "lost": true} {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 1, preferNode(fencedConfig(), "node3", "r0"))
			c.modify("status", `<tickets><ticket_state id="site" granted="true"/></tickets>`)
			c.modify("constraints", `<rsc_ticket id="needs" rsc="r0" ticket="site" loss-policy="fence"/>`)
			c.runFor(5 * time.Second)
			if lost {
				root := document.Clone(c.dc().root)
				root.RemoveChild(document.Child(root, "status"))
				document.Add(root, "status")
				for _, n := range c.nodes {
					n.root = root
					n.deliverLater("cib", 0, step.CIBSnapshot{Root: root, Version: operation.VersionOf(root)})
				}
			} else {
				c.modify("status", `<tickets><ticket_state id="site" granted="false"/></tickets>`)
			}
			c.runFor(time.Minute)
			if c.runningOn("r0") != "" || (len(c.fenced) == 0) != lost {
				c.fatalf("r0 runs on %q; fenced: %v", c.runningOn("r0"), c.fenced)
			}
		})
	}
}

func TestAbandonedMigrationStopsTheResourceOnTheRemoteTarget(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"far", "inner"}) {
		t.Run(name, func(t *testing.T) {
			c, _ := formedWithRemotes(t, 1, "")
			c.modify("resources", `<primitive id="r2"><meta_attributes id="r2a">
				<nvpair id="r2a1" name="allow-migrate" value="true"/></meta_attributes></primitive>`)
			c.runFor(5 * time.Second)
			source, target := c.nodeRunning("r2"), c.remote(name)
			c.slow["r2 migrate_to"] = 5 * time.Second
			c.modify("constraints", `<rsc_location id="to" rsc="r2" node="`+name+`" score="1000"/>`)
			c.awaitAgent(source, "r2", "migrate_to", 5*time.Second)
			c.modify("constraints", `<rsc_location id="to" rsc="r2" node="`+name+`" score="-INFINITY"/>`)
			// Make r2 behave like a virtual machine: it becomes active on the target node as soon as it has left
			// the source node.
			var arrive func()
			arrive = func() {
				if source.lrm.active["r2"] {
					c.after(time.Millisecond, arrive)
					return
				}
				target.lrm.active["r2"] = true
				c.check.start("r2", name)
			}
			arrive()
			c.runWithoutFencing(time.Minute)
			if target.lrm.active["r2"] || !c.allRunning() {
				c.fatalf("r2 runs on %q", c.runningOn("r2"))
			}
			c.checkNoActionsPlanned()
		})
	}
}
