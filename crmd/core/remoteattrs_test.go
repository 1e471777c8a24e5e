// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// needsAttr sets the transient attribute "ready" on the remote and guest nodes, and bans r0 and r1 from all nodes
// that lack this attribute. A connectivity rule or a promotion score would depend on a transient attribute in the
// same way.
func (c *cluster) needsAttr() {
	c.setAttr("far", "ready", "1")
	c.setAttr("inner", "ready", "1")
	for _, rsc := range []string{"r0", "r1"} {
		c.modify("constraints", `<rsc_location id="ready-`+rsc+`" rsc="`+rsc+`"><rule id="rule-`+rsc+`" score="-INFINITY">
<expression id="expr-`+rsc+`" attribute="ready" operation="not_defined"/></rule></rsc_location>`)
	}
	c.waitFor("rest", time.Minute, c.isPlacedOnRemotes)
}

func TestRemoteNodeWithActiveResourcesKeepsAttributes(t *testing.T) {
	parallel(t)
	for name, event := range namedVariants(t, map[string]func(c *cluster){
		"the guest migrates live": func(c *cluster) { c.migrateGuest("vm", "migrate_to") },
		"the daemons restart in maintenance": func(c *cluster) {
			c.setClusterOption("maintenance-mode", "true")
			announceShutdown(c.remote("far"))
			announceShutdown(c.remote("inner"))
			c.runFor(10 * time.Second)
			c.setClusterOption("maintenance-mode", "false")
		},
		"the status section is lost": func(c *cluster) { c.loseStatusSection() },
		"the holder dies during a refresh": func(c *cluster) {
			c.schedulerDelay = 500 * time.Millisecond
			c.cleanUp(crmd.CleanupRequest{Node: "far"})
			c.runFor(200 * time.Millisecond)
			c.crash(c.holderOf(c.remote("far")))
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t, `<nvpair id="vm-n"`, vmMigrates, `<rsc_location id="l0"`,
				`<rsc_colocation id="apart" rsc="far" with-rsc="vm" score="-1"/><rsc_location id="l0"`)
			c.needsAttr()
			event(c)
			c.runFor(time.Minute)
			if !c.isPlacedOnRemotes() || c.countLogged("stopped r0")+c.countLogged("stopped r1") > 0 {
				c.fatalf("a healthy resource was stopped; r0 runs on %q and r1 on %q", c.runningOn("r0"), c.runningOn("r1"))
			}
		})
	}
}

func TestRemoteNodeLosesAttributesAfterReboot(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"far", "inner"}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			r := c.remote(name)
			c.setAttr(name, "ready", "1")
			c.setClusterOption("maintenance-mode", "true")
			announceShutdown(r)
			c.runFor(10 * time.Second)
			r.lrm = newSimLRM(r)
			c.check.died(name)
			c.setClusterOption("maintenance-mode", "false")
			c.runFor(time.Minute)
			if v := c.dc().core.view.Seen.Attr(name, "ready"); v != "" || !c.isPlacedOnRemotes() {
				c.fatalf("the attribute is %q; r0 runs on %q and r1 on %q", v, c.runningOn("r0"), c.runningOn("r1"))
			}
		})
	}
}

// This test checks that r0 is not started twice when the cluster loses the connection to the remote node that runs
// r0. The connection resource is unmanaged, and the cluster node that hosts the connection crashes. The
// simulation's checker fails the test if r0 then starts on a second node.
func TestCrashOfConnectionHostCausesNoDuplicateStart(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	c.setMeta("far", "is-managed", "false")
	c.runFor(5 * time.Second)
	c.schedulerDelay = 500 * time.Millisecond
	c.cleanUp(crmd.CleanupRequest{Resource: "r0", Node: "far"})
	c.runFor(200 * time.Millisecond)
	c.crash(c.holderOf(c.remote("far")))
	c.runFor(time.Minute)
	c.setMeta("far", "is-managed", "true")
	c.waitFor("rest", 2*time.Minute, c.isPlacedOnRemotes)
}
