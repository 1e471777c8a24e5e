// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strconv"
	"testing"
	"time"
)

// forEachConnectionMaintenance runs a test for each way to put the connection of a remote or guest node into
// maintenance. Maintenance cancels the connection's recurring monitor.
func forEachConnectionMaintenance(t *testing.T, test func(c *cluster, r *simNode, set func(on bool))) {
	t.Helper()
	for _, mode := range variants(t, []struct{ node, scope string }{
		{"far", "cluster"}, {"far", "holder"}, {"far", "resource"}, {"inner", "cluster"}, {"inner", "holder"},
	}) {
		t.Run(mode.node+" with maintenance of the "+mode.scope, func(t *testing.T) {
			c := withEditedRemotes(t, `interval="20s" timeout="10s"`, `interval="20s" timeout="120s"`)
			r := c.remote(mode.node)
			holder := r.far.holder
			test(c, r, func(on bool) {
				switch value := strconv.FormatBool(on); mode.scope {
				case "cluster":
					c.setClusterOption("maintenance-mode", value)
				case "resource":
					c.setMeta(r.name, "maintenance", value)
				default:
					c.modify("nodes", `<node id="`+holder[4:]+`"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="`+value+`"/></instance_attributes></node>`)
				}
				c.runFor(5 * time.Second)
			})
		})
	}
}

func TestRemoteNodeSurvivesNetworkOutageDuringMaintenance(t *testing.T) {
	parallel(t)
	forEachConnectionMaintenance(t, func(c *cluster, r *simNode, set func(bool)) {
		set(true)
		c.cutRemote(r, 40*time.Second)
		c.runFor(5 * time.Minute)
		set(false)
		c.runFor(time.Minute)
		if stops := c.countLogged("stopped r0") + c.countLogged("stopped r1"); r.gen > 0 || stops > 0 || !c.isPlacedOnRemotes() {
			c.fatalf("%s was switched off %d times, and there were %d stops", r.name, r.gen, stops)
		}
	})
}

// The simulation's checker fails this test if a resource starts elsewhere before the node is down.
func TestUnreachableRemoteNodeIsFencedAfterMaintenance(t *testing.T) {
	parallel(t)
	forEachConnectionMaintenance(t, func(c *cluster, r *simNode, set func(bool)) {
		set(true)
		c.cutRemote(r, time.Hour)
		c.runFor(5 * time.Minute)
		set(false)
		c.waitFor("recovery", 3*time.Minute, func() bool { return r.gen > 0 && c.allRunning() })
	})
}

// This test checks that the resources on a remote node are still monitored after a network outage if the
// connection's monitor has on-fail=ignore. The outage begins and ends between two runs of that monitor, so the
// executor never reports a changed result.
func TestRemoteResourcesAreStillMonitoredAfterAnOutageWithOnFailIgnore(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t, `interval="20s" timeout="10s"`, `interval="60s" timeout="10s" on-fail="ignore"`)
	far := c.remote("far")
	c.cutRemote(far, 20*time.Second)
	c.runFor(time.Minute)
	far.lrm.end("r0")
	c.waitFor("recovery of r0", time.Minute, c.allRunning)
}

// This test checks that a network outage of a remote or guest node during maintenance does not make a resource
// start elsewhere, even though fencing is disabled. The simulation's checker fails the test if a resource starts
// on a second node.
func TestRemoteOutageCausesNoDuplicateStart(t *testing.T) {
	parallel(t)
	forEachConnectionMaintenance(t, func(c *cluster, r *simNode, set func(bool)) {
		c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="o1" value="false"/></cluster_property_set>`)
		set(true)
		c.cutRemote(r, 40*time.Second)
		c.runFor(5 * time.Minute)
	})
}

// The last sign of life precedes an outage, and a new session takes time to begin. Neither may count as part of the outage.
func TestRemoteNodeSurvivesOutageJustBelowItsTimeout(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 4) {
		offset := time.Duration(i) * 50 * time.Millisecond
		c := withEditedRemotes(t, `interval="20s" timeout="10s"`, `interval="1h" timeout="10s"`)
		far := c.remote("far")
		c.runFor(offset)
		c.cutRemote(far, 10*time.Second-time.Millisecond)
		c.runFor(time.Minute)
		if stops := c.countLogged("stopped r0"); far.gen > 0 || stops > 0 {
			c.fatalf("the node was switched off %d times, and its resource was stopped %d times", far.gen, stops)
		}
	}
}
