// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// withUnusableR0 returns a cluster in which every probe and every stop of r0 on node3 returns the given exit code.
// Node3 runs no resources.
func withUnusableR0(t *testing.T, config string, exitCode int) *cluster {
	t.Helper()
	c := newCluster(t, 2, 3, preferNode(config, "node1", all...))
	c.failures["r0 monitor node3"], c.failures["r0 stop node3"] = exitCode, exitCode
	c.bootAndSettle().runFor(30 * time.Second)
	return c
}

// This test checks that a node can shut down cleanly after a probe on that node has returned "invalid parameter"
// or "not installed". The scheduler considers the resource stopped after such a result, and the node's controller
// must consider it stopped too.
func TestNodeShutsDownCleanlyDespiteUnusableAgent(t *testing.T) {
	parallel(t)
	for name, exitCode := range namedVariants(t, map[string]int{"invalid parameter": 2, "not installed": 5}) {
		t.Run(name+"/watchdog", func(t *testing.T) { withUnusableR0(t, watchdogConfig(), exitCode).stopNodesInTurn() })
		t.Run(name+"/device", func(t *testing.T) { withUnusableR0(t, fencedConfig(), exitCode).stopNodesInTurn() })
		t.Run(name+"/without a DC", func(t *testing.T) {
			c := withUnusableR0(t, fencedConfig(), exitCode)
			c.shutDownWithoutDC(c.nodes[2])
			if c.countLogged("exiting without completing the shutdown") > 0 {
				c.fatalf("the idle node gave up its shutdown")
			}
		})
	}
}

// This test checks that a node can shut down cleanly after a failed probe on that node has been cleared. An
// administrator clears the failure by setting resource-discovery=never for the node and refreshing the resource.
func TestNodeShutsDownCleanlyAfterCleanupOfFailedProbe(t *testing.T) {
	parallel(t)
	for _, restart := range variants(t, []string{"none", "controller"}) {
		for _, dc := range variants(t, []string{"with a DC", "without a DC"}) {
			t.Run(restart+"/"+dc, func(t *testing.T) {
				const unmanaged = `<meta_attributes id="mm"><nvpair id="mm1" name="is-managed" value="false"/></meta_attributes>`
				config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, unmanaged+`<operations><op id="r0m"`, 1)
				c := newCluster(t, 2, 3, preferNode(config, "node1", all...))
				c.failures["r0 monitor node3"], c.failures["r0 stop node3"] = 1, 1
				for i := range c.nodes {
					c.boot(i)
				}
				c.runFor(30 * time.Second)
				c.modify("constraints", `<rsc_location id="never" rsc="r0" node="node3" score="-INFINITY" resource-discovery="never"/>`)
				c.startRefresh("r0")
				c.runFor(5 * time.Second)
				c.setMeta("r0", "is-managed", "true")
				c.waitFor("start", time.Minute, c.allRunning)
				if restart == "controller" {
					c.killCRM(2, 100*time.Millisecond)
				}
				c.runFor(30 * time.Second)
				if dc == "with a DC" {
					c.stopStack(c.nodes[2])
				} else {
					c.shutDownWithoutDC(c.nodes[2])
				}
				if len(c.fenced) > 0 || c.countLogged("node1 stopped r0")+c.countLogged("exiting without completing the shutdown") > 0 {
					c.fatalf("the shutdown of an idle node failed or stopped r0; fenced: %v", c.fenced)
				}
			})
		}
	}
}

func TestRemoteNodeIsNotFencedForAClearedProbeFailure(t *testing.T) {
	parallel(t)
	for name, event := range namedVariants(t, map[string]func(c *cluster, far *simNode){
		"restart of the daemon": func(_ *cluster, far *simNode) { announceShutdown(far) },
		"disabled connection": func(c *cluster, _ *simNode) {
			c.modify("resources", `<primitive id="far"><meta_attributes id="fm">
<nvpair id="fm1" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
		},
		"controller restart": func(c *cluster, far *simNode) { c.killCRM(c.holderOf(far), 100*time.Millisecond) },
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			c.modify("constraints", `<rsc_location id="l2" rsc="r2" node="node1" score="1000"/>`)
			c.runFor(5 * time.Second)
			c.setMeta("r2", "is-managed", "false")
			c.failures["r2 monitor far"], c.failures["r2 stop far"] = 1, 1
			c.startRefresh("r2")
			c.runFor(20 * time.Second)
			c.modify("constraints", `<rsc_location id="never" rsc="r2" node="far" score="-INFINITY" resource-discovery="never"/>`)
			c.startRefresh("r2")
			c.runFor(5 * time.Second)
			c.setMeta("r2", "is-managed", "true")
			c.runWithoutFencing(30 * time.Second)
			stops := c.countLogged("stopped r2")
			event(c, c.remote("far"))
			if c.runWithoutFencing(3 * time.Minute); c.countLogged("stopped r2") > stops {
				c.fatalf("r2 was healthy and was stopped")
			}
		})
	}
}
