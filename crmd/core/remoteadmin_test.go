// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// These tests check that the routine administration of remote nodes fences no healthy machine.

// setRemoteNodeAttr sets a permanent attribute of the remote node, and creates the node's entry if necessary.
func (c *cluster) setRemoteNodeAttr(name, value string) {
	c.modify("nodes", `<node id="far" uname="far" type="remote"><instance_attributes id="far-a">
<nvpair id="far-`+name+`" name="`+name+`" value="`+value+`"/></instance_attributes></node>`)
	c.runFor(5 * time.Second)
}

// This test checks that a request to remove an idle remote node does not get that node fenced. The cluster is
// allowed to refuse the request while the node's connection resource is still configured.
func TestRemovalOfIdleRemoteNodeCausesNoFencing(t *testing.T) {
	parallel(t)
	withControl(t, "the disabled connection is still configured", func(t *testing.T, configured bool) {
		c := withEditedRemotes(t)
		c.setMeta("far", "target-role", "Stopped")
		if c.runFor(time.Minute); !configured {
			c.deleteAndSettle(farConnection)
		}
		c.dc().handleEvent(step.RemoveNode{Token: 7777, Node: "far"})
		c.runFor(time.Minute)
		c.wantFencings("far", 0)
	})
}

func TestNewRemoteNodeIsNotFencedBeforeFirstConnection(t *testing.T) {
	parallel(t)
	withControl(t, "it is put in standby", func(t *testing.T, standby bool) {
		c := formedCluster(t, 1, fencedConfig())
		c.addRemote("far", "")
		c.modify("resources", `<primitive id="fence"><instance_attributes id="fi">
<nvpair id="fi1" value="node1 node2 node3 far"/></instance_attributes></primitive>
<primitive id="far" class="ocf" provider="pacemaker" type="remote"><meta_attributes id="far-m">
<nvpair id="far-role" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
		if c.runFor(time.Minute); standby {
			c.setRemoteNodeAttr("standby", "on")
		}
		c.runFor(time.Minute)
		c.wantFencings("far", 0)
	})
}

func TestNodeInMaintenanceShutsDownCleanlyWhileHostingARemoteConnection(t *testing.T) {
	parallel(t)
	withControl(t, "the connection has failed", func(t *testing.T, failed bool) {
		c := withEditedRemotes(t)
		holder := c.nodes[c.holderOf(c.remote("far"))]
		c.modify("nodes", `<node id="`+holder.name[4:]+`"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="true"/></instance_attributes></node>`)
		if c.runFor(5 * time.Second); failed {
			c.dc().handleEvent(step.Fence{Token: 7777, Node: "far", Action: "reboot"})
		}
		c.runFor(time.Minute)
		c.requestShutdown(holder.i)
		c.runFor(time.Minute)
		c.wantFencings(holder.name, 0)
	})
}

func TestRemoteNodeInMaintenanceIsNotFencedForAFailedStart(t *testing.T) {
	parallel(t)
	withControl(t, "a start fails as the maintenance begins", func(t *testing.T, fails bool) {
		c := withEditedRemotes(t)
		far := c.remote("far")
		c.setMeta("r0", "target-role", "Stopped")
		c.runFor(5 * time.Second)
		if c.slow["r0 start"] = 10 * time.Second; fails {
			c.failures["r0 start far"] = 1
		}
		c.setMeta("r0", "target-role", "Started")
		c.setRemoteNodeAttr("maintenance", "true")
		c.runFor(time.Minute)
		announceShutdown(far)
		c.runFor(time.Minute)
		c.wantFencings("far", 0)
	})
}
