// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a new DC honors the original timeout of an operation that is already running. When the DC
// changes, a slow start is in progress, and a stop is queued behind it. The new DC must keep waiting until the start's
// original timeout expires. This applies even if an administrator has lowered the timeout or deleted the resource in
// the meantime.
func TestNewDCHonorsOriginalTimeoutOfRunningOperation(t *testing.T) {
	parallel(t)
	for name, edit := range namedVariants(t, map[string]func(c *cluster){
		"resource deleted": func(c *cluster) {
			c.deleteElement("prefer-slow")
			c.deleteElement("slow")
		},
		"timeout lowered": func(c *cluster) {
			c.modify("resources", `<primitive id="slow"><operations><op id="slow-start" timeout="20s"/></operations></primitive>`)
			c.setMeta("slow", "target-role", "Stopped")
		},
	}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(fencedConfig(), "</resources>", `<primitive id="slow" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="slow-start" name="start" interval="0" timeout="600s"/></operations></primitive></resources>`, 1)
			c := newCluster(t, 2, 3, preferNode(config, "node3", "slow")).bootAndSettle()
			c.setMeta("slow", "target-role", "Stopped")
			c.runFor(10 * time.Second)
			c.slow["slow start"] = 5 * time.Minute
			c.setMeta("slow", "target-role", "Started")
			c.awaitAgent(c.nodes[2], "slow", "start", time.Minute)
			edit(c)
			c.killCRM(c.dc().i, 100*time.Millisecond)
			c.runWithoutFencing(10 * time.Minute)
			if c.nodes[2].lrm.active["slow"] {
				c.fatalf("the resource was not stopped")
			}
		})
	}
}

// This test checks that a new DC keeps waiting for stop operations while slow notify operations delay them. The notify
// operations began under the previous DC. The new DC cannot see them, because the CIB does not record notify operations
// as pending.
func TestNewDCWaitsForStopsThatAreDelayedByNotifications(t *testing.T) {
	parallel(t)
	config := withPromotable(fencedConfig(), `<nvpair id="dbs-notify" name="notify" value="true"/>`)
	config = strings.Replace(config, `<op id="db-promoted"`, `<op id="n" name="notify" interval="0" timeout="600s"/><op id="db-promoted"`, 1)
	c := newCluster(t, 8, 3, config).bootAndSettle()
	c.runFor(30 * time.Second)
	c.slow["db notify"] = 5 * time.Minute
	c.awaitAgent(c.banPromoted(), cloned, "notify", time.Minute)
	c.modify("resources", `<clone id="dbs"><meta_attributes id="dbs-meta"><nvpair id="dbs-notify" name="notify" value="false"/>
<nvpair id="dbs-role" name="target-role" value="Stopped"/></meta_attributes></clone>`)
	c.killCRM(c.dc().i, 100*time.Millisecond)
	c.runWithoutFencing(10 * time.Minute)
	if on := c.check.where(cloned); len(on) > 0 || c.countLogged("timed out waiting") > 0 {
		c.fatalf("an action timed out, or the clone still runs on %v", on)
	}
}

// This test checks that a probe result of "running" does not count as a failure if the probe's transition key has
// been lost. The executor restarts during a probe, so the controller repeats the probe. The controller then
// restarts too, and loses the key. The resource must keep running.
func TestRepeatedProbeIsNotMistakenForFailure(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, preferNode(fencedConfig(), "node3", "r0")).bootAndSettle()
	c.setMeta("r0", "migration-threshold", "1")
	n := c.nodes[2]
	c.slow["r0 monitor"] = 10 * time.Second
	c.startRefresh("r0")
	c.runFor(2 * time.Second)
	n.lrm.restart()
	c.runFor(2 * time.Second)
	c.killCRM(n.i, 100*time.Millisecond)
	c.runWithoutFencing(2 * time.Minute)
	if c.countLogged("stopped r0") > 0 {
		c.fatalf("r0 was stopped")
	}
}
