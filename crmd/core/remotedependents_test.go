// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"cmp"
	"strconv"
	"testing"
	"time"
)

// An upkeep value describes a maintenance scenario for a remote or guest node. The field "scope" says how the
// node's connection resource becomes unmanaged. The field "event" names the event that then disconnects the node.
// The node's resources keep running.
type upkeep struct{ node, scope, event string }

var upkeeps = []upkeep{
	{"far", "is-managed", "daemon stops"},
	{"far", "is-managed", "holder stops"},
	{"far", "is-managed", "holder dies"},
	{"far", "maintenance", "daemon stops"},
	{"far", "maintenance", "holder dies"},
	{"far", "maintenance", "network fails"},
	{"far", "holder", "daemon stops"},
	{"far", "holder", "holder stops"},
	{"far", "holder", "holder dies"},
	{"far", "node", "daemon stops"},
	{"inner", "is-managed", "holder stops"},
	{"inner", "holder", "holder stops"},
	{"inner", "node", "daemon stops"},
}

func (u upkeep) String() string { return u.node + "/" + u.scope + "/" + u.event }

func (u upkeep) run(c *cluster) {
	r := c.remote(u.node)
	switch u.scope {
	case "is-managed", "maintenance":
		c.setMeta(cmp.Or(r.far.container, r.name), u.scope, strconv.FormatBool(u.scope == "maintenance"))
	case "holder":
		c.beginNodeMaintenance(c.nodes[c.holderOf(r)])
	case "node":
		c.modify("nodes", `<node id="`+u.node+`" uname="`+u.node+`" type="remote"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="true"/></instance_attributes></node>`)
	}
	c.runFor(5 * time.Second)
	switch u.event {
	case "daemon stops":
		c.restartRemoteDaemon(r)
	case "holder stops":
		c.requestShutdown(c.holderOf(r))
	case "holder dies":
		c.crash(c.holderOf(r))
	case "network fails":
		c.cutRemote(r, 40*time.Second)
	}
	c.runFor(time.Minute)
}

func withDependentOf(t *testing.T, rsc string) *cluster {
	t.Helper()
	return withEditedRemotes(t, "</constraints>", `<rsc_order id="needs" first="`+rsc+`" then="r2"/>
<rsc_location id="apart" rsc="r2" node="node3" score="1000"/></constraints>`)
}

// This test checks that r2 keeps running when the node of its prerequisite is disconnected. The prerequisite runs
// on a remote or guest node that is unmanaged at the time.
func TestDependentResourceSurvivesDisconnectionOfRemoteNode(t *testing.T) {
	parallel(t)
	for _, u := range variants(t, upkeeps) {
		t.Run(u.String(), func(t *testing.T) {
			c := withDependentOf(t, map[string]string{"far": "r0", "inner": "r1"}[u.node])
			stops := c.countLogged("stopped r2")
			if u.run(c); c.countLogged("stopped r2") > stops {
				c.fatalf("r2 was stopped although its prerequisite still runs")
			}
		})
	}
}

// This test checks that r2 does not start while the node of its prerequisite is disconnected. The prerequisite
// runs on a remote node whose connection resource is unmanaged. Once the remote node is connected again, r2 must
// start.
func TestDependentResourceStartsOnlyAfterRemoteNodeReconnects(t *testing.T) {
	parallel(t)
	c := withDependentOf(t, "r0")
	upkeep{"far", "maintenance", "daemon stops"}.run(c)
	c.nodes[2].lrm.end("r2")
	if c.runFor(time.Minute); c.runningOn("r2") != "" || c.countLogged("is not connected; until it is") == 0 {
		c.fatalf("r2 runs on %q, or no warning says why it is stopped", c.runningOn("r2"))
	}
	c.setMeta("far", "maintenance", "false")
	c.waitFor("recovery of r2", time.Minute, c.allRunning)
}

func TestDependentStopsAfterLossOfUnmanagedGuest(t *testing.T) {
	parallel(t)
	c := withDependentOf(t, "r1")
	stops := c.countLogged("stopped r2")
	if (upkeep{"inner", "is-managed", "holder dies"}).run(c); c.countLogged("stopped r2") == stops {
		c.fatalf("r2 kept running although its prerequisite has ended")
	}
}

// The simulation's checker fails this test if a resource starts a second time.
func TestUnmanagedRemoteNodeKeepsResourcesIfFencingIsDisabled(t *testing.T) {
	parallel(t)
	for _, u := range variants(t, upkeeps) {
		if u.node == "inner" && u.event == "holder stops" {
			// Skip this case. Without fencing, the cluster assumes that a guest has stopped when the guest's host
			// leaves.
			continue
		}
		t.Run(u.String(), func(t *testing.T) {
			c := withEditedRemotes(t)
			c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="o1" value="false"/></cluster_property_set>`)
			u.run(c)
		})
	}
}
