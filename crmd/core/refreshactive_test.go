// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// The simulation's checker fails these tests if a resource is started on a second node.

func TestRunningResourceIsFoundEvenIfProbesAreDisabled(t *testing.T) {
	parallel(t)
	settings := map[string]func(c *cluster){
		"resource-discovery": func(c *cluster) {
			c.modify("constraints", `<rsc_location id="prefer-r0" resource-discovery="never"/>`)
		},
		"enable-startup-probes": func(c *cluster) { c.setClusterOption("enable-startup-probes", "false") },
	}
	events := map[string]func(c *cluster){
		"refresh":          func(c *cluster) { c.startRefresh("r0") },
		"executor restart": func(c *cluster) { c.nodes[0].restartExecutorInOrder() },
		"restart of both daemons": func(c *cluster) {
			c.killCRM(0, 100*time.Millisecond)
			c.nodes[0].restartExecutorInOrder()
		},
	}
	for setting, disable := range namedVariants(t, settings) {
		for event, erase := range namedVariants(t, events) {
			t.Run(setting+"/"+event, func(t *testing.T) {
				c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
				disable(c)
				c.modify("resources", `<primitive id="r0"><meta_attributes id="m">`+
					`<nvpair id="m1" name="resource-stickiness" value="INFINITY"/></meta_attributes></primitive>`)
				c.placeR0("node2")
				c.runFor(time.Second)
				erase(c)
				if c.runFor(time.Minute); c.runningOn("r0") != "node1" || c.countLogged("node1 stopped r0") > 0 {
					c.fatalf("r0 was stopped, and runs on %q", c.runningOn("r0"))
				}
				c.checkHistoriesMatchCIB()
			})
		}
	}
}

// This test checks that a refresh finds a resource that is active on a remote node, even with
// resource-discovery=never.
func TestRefreshFindsActiveResourceOnRemoteNode(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.setClusterOption("maintenance-mode", "true")
	c.modify("constraints", `<rsc_location id="l0" score="-1000" resource-discovery="never"/>`)
	c.modify("constraints", `<rsc_location id="l1" score="-1000" resource-discovery="never"/>`)
	c.startRefresh("")
	c.runFor(10 * time.Second)
	c.slow["r0 stop"], c.slow["r1 stop"] = time.Second, time.Second
	c.setClusterOption("maintenance-mode", "false")
	if c.runFor(time.Minute); !c.allRunning() || c.runningOn("r0") == "far" || c.runningOn("r1") == "inner" {
		c.fatalf("r0 runs on %q and r1 on %q", c.runningOn("r0"), c.runningOn("r1"))
	}
}

// This test checks that resource-discovery=never prevents further probes. The probe of a resource fails on one
// node, so an administrator sets resource-discovery=never for that node and refreshes the resource. The resource
// must not be probed on that node again.
func TestDisablingResourceDiscoveryPreventsFurtherProbes(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.setClusterOption("maintenance-mode", "true")
	c.failures["r0 monitor node2"] = 1
	c.startRefresh("r0")
	c.runFor(10 * time.Second)
	c.modify("constraints", `<rsc_location id="never" rsc="r0" node="node2" score="-INFINITY" resource-discovery="never"/>`)
	c.startRefresh("r0")
	c.runFor(time.Minute)
	if r := c.nodes[1].core.node.History().Resource("r0"); r != nil || c.runningOn("r0") != "node1" {
		c.fatalf("r0 runs on %q, and its history on node2 is %+v", c.runningOn("r0"), r)
	}
}

// This test checks that the cluster stops a resource with the definition that was used to start it, even after a
// refresh. An administrator changes a parameter or the agent of the running resource r0, and then refreshes r0.
// The stop must use the old parameter and the old agent.
func TestStopUsesOldDefinitionAfterRefresh(t *testing.T) {
	parallel(t)
	state := func(value string) string {
		return `<instance_attributes id="p"><nvpair id="p1" name="state" value="` + value + `"/></instance_attributes>`
	}
	for name, change := range namedVariants(t, map[string]string{
		"parameter": `<primitive id="r0">` + state("new") + `</primitive>`,
		"agent":     `<primitive id="r0" type="Other"/>`,
	}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(r0OnNode1(), `<operations><op id="r0m"`, state("old")+`<operations><op id="r0m"`, 1)
			c := newCluster(t, 2, 3, config).bootAndSettle()
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(time.Second)
			c.modify("resources", change)
			c.placeR0("node2")
			c.slow["r0 monitor"], c.slow["r0 stop"] = time.Second, 5*time.Second
			c.failures["r0 monitor node1"] = 7 // The new definition does not match the running instance.
			c.startRefresh("r0")
			c.awaitAgent(c.nodes[0], "r0", "monitor", time.Minute)
			clear(c.failures)
			c.runFor(10 * time.Second)
			c.setClusterOption("maintenance-mode", "false")
			if op := c.awaitAgent(c.nodes[0], "r0", "stop", time.Minute); op.Params["state"] != "old" || op.Agent.Type == "Other" {
				c.fatalf("r0 is stopped with %+v", op)
			}
			c.runFor(time.Minute)
			c.wantR0On("node2")
		})
	}
}
