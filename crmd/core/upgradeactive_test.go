// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrmd/queue"
)

// upgradeStack restarts a node's cluster stack with an executor journal in the format of release 70c3bf3. That
// format records only the names of the resources that were left running.
func (c *cluster) upgradeStack(n *simNode) {
	n.shutDown()
	c.waitFor("shutdown", time.Minute, n.hasLeft)
	c.runFor(5 * time.Second)
	left := n.lrm.core.Left()
	n.lrm.begin(queue.Saved{LastCall: left.LastCall, Strays: left.Strays})
	n.startCRM()
	c.runFor(10 * time.Second)
}

// This test checks that the cluster finds a resource that was left running during an upgrade, even if probes are
// disabled. The simulation fails the test if r0 is started on a second node.
func TestActiveServiceIsFoundAfterUpgrade(t *testing.T) {
	parallel(t)
	for setting, disable := range namedVariants(t, map[string]func(c *cluster){
		"resource-discovery": func(c *cluster) {
			c.modify("constraints", `<rsc_location id="prefer-r0" resource-discovery="never"/>`)
		},
		"enable-startup-probes": func(c *cluster) { c.setClusterOption("enable-startup-probes", "false") },
	}) {
		t.Run(setting, func(t *testing.T) {
			c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
			disable(c)
			c.modify("resources", `<primitive id="r0"><meta_attributes id="m">`+
				`<nvpair id="m1" name="resource-stickiness" value="INFINITY"/></meta_attributes></primitive>`)
			c.placeR0("node2")
			c.setClusterOption("maintenance-mode", "true")
			c.runFor(time.Second)
			c.upgradeStack(c.nodes[0])
			c.setClusterOption("maintenance-mode", "false")
			if c.runFor(time.Minute); c.runningOn("r0") != "node1" || c.countLogged("node1 stopped r0") > 0 {
				c.fatalf("r0 was stopped, and runs on %q", c.runningOn("r0"))
			}
			c.checkHistoriesMatchCIB()
		})
	}
}

// This test checks that the cluster does not try to stop a resource that was deleted before an upgrade. The
// executor journal from before the upgrade does not record the resource's agent, so a stop would fail and get the
// node fenced.
func TestResourceDeletedBeforeAnUpgradeCausesNoFencing(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, r0OnNode1()).bootAndSettle()
	c.setClusterOption("maintenance-mode", "true")
	c.runFor(time.Second)
	for _, path := range []string{"//constraints/*[@rsc='r0']", "//resources/primitive[@id='r0']"} {
		c.dc().write(0, func(o *simNode) (cib.Version, error) { return o.apply(cib.Request{Op: cib.OpDeleteAll, XPath: path}) })
	}
	c.runFor(time.Second)
	c.upgradeStack(c.nodes[0])
	c.setClusterOption("maintenance-mode", "false")
	if c.runFor(time.Minute); c.countLogged("node1 stopped r0") > 0 {
		c.fatalf("r0 was stopped without an agent")
	}
	c.nodes[0].shutDown()
	c.waitFor("shutdown", time.Minute, c.nodes[0].hasLeft)
	c.runFor(time.Minute)
	c.wantFencings("node1", 0)
}
