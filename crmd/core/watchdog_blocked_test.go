// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks a cluster-wide shutdown in which the last node leaves r0 running. That node
// must not disarm its watchdog while the other nodes still expect the watchdog to reset it.
// Each subtest uses a different way to keep the scheduler from stopping r0. The simulation
// fails the test if r0 runs on two nodes.
func TestLastNodeKeepsWatchdogArmedForRunningResource(t *testing.T) {
	parallel(t)
	option := func(name, value string) func(*cluster) {
		return func(c *cluster) { c.dc().changeOption(name, value) }
	}
	window := func(c *cluster, name, value string) {
		at := func(d time.Duration) string { return epoch.Add(c.now + d).Format("2006-01-02 15:04:05Z") }
		c.modify("crm_config", `<cluster_property_set id="w" score="10"><rule id="wr" score="1">
<date_expression id="wd" operation="in_range" start="`+at(20*time.Second)+`" end="`+at(4*time.Minute)+`"/></rule>
<nvpair id="w1" name="`+name+`" value="`+value+`"/></cluster_property_set>`)
		c.runFor(30 * time.Second)
	}
	for name, hold := range namedVariants(t, map[string]func(*cluster){
		"control":               func(c *cluster) { c.setMeta("r0", "is-managed", "false") },
		"have-watchdog is off":  option("have-watchdog", "false"),
		"maintenance by a rule": func(c *cluster) { window(c, "maintenance-mode", "true") },
		"on-fail=block": func(c *cluster) {
			c.modify("resources", `<primitive id="r0"><operations><op id="r0m" name="monitor" interval="10s" on-fail="block"/></operations></primitive>`)
			c.failures["r0 monitor node3"] = 1
			c.runFor(15 * time.Second)
		},
		"failed stop with on-fail=block": func(c *cluster) {
			c.modify("resources", `<primitive id="r0"><operations><op id="r0s" name="stop" interval="0" on-fail="block"/></operations></primitive>`)
			c.failures["r0 stop node3"] = 1
		},
		"failed stop": func(c *cluster) { c.failures["r0 stop node3"] = 1 },
		"freeze":      option("no-quorum-policy", "freeze"),
	}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.pinToNode3()
			hold(c)
			c.runFor(5 * time.Second)
			for _, n := range c.nodes {
				n.shutDown()
				for range 60 {
					if !n.hasLeft() {
						c.runFor(time.Second)
					}
				}
				if n.i == 1 {
					c.keepConfigurationOf(n)
				}
				c.runFor(time.Second)
			}
			c.rebootWithoutNode3()
			c.runFor(6 * time.Minute)
		})
	}
}

// This test checks that an is-managed attribute without a value does not make a resource count as unmanaged. The
// scheduler ignores such an attribute, and the controller must do the same. The test isolates an idle node, which must
// not be reset. If the controller considered r0 unmanaged, it would suspect that someone had started r0 on the idle
// node by hand, and would let the watchdog reset that node.
func TestEmptyIsManagedAttributeCausesNoWatchdogReset(t *testing.T) {
	parallel(t)
	for name, value := range namedVariants(t, map[string]string{"control": ` value="true"`, "no value": ""}) {
		t.Run(name, func(t *testing.T) {
			c := clusterWithResourcesOnNode1(t, watchdogConfig())
			c.modify("resources", `<primitive id="r0"><meta_attributes id="mm"><nvpair id="mm1" name="is-managed"`+value+`/></meta_attributes></primitive>`)
			c.runFor(5 * time.Second)
			c.breakRingAroundNode3()
			if c.runFor(time.Minute); c.resets > 0 {
				t.Errorf("%d nodes were reset", c.resets)
			}
		})
	}
}
