// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// beginNodeMaintenance sets the maintenance attribute of a cluster node.
func (c *cluster) beginNodeMaintenance(n *simNode) {
	c.modify("nodes", `<node id="`+n.name[4:]+`" uname="`+n.name+`"><instance_attributes id="upkeep">
<nvpair id="upkeep-1" name="maintenance" value="true"/></instance_attributes></node>`)
	c.runFor(5 * time.Second)
}

func (c *cluster) checkRemoteWasLeftAlone() {
	c.t.Helper()
	if c.fenced["far"] > 0 || c.runningOn("r0") != "far" {
		c.fatalf("the healthy node far was fenced %d times, and r0 runs on %q", c.fenced["far"], c.runningOn("r0"))
	}
}

func TestRemoteNodeSurvivesHostCrashWhileConnectionMigrates(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"migrate_to", "migrate_from"}) {
		for _, lost := range variants(t, []string{"source", "target"}) {
			t.Run(lost+" during "+action, func(t *testing.T) {
				c := withEditedRemotes(t)
				source := c.holderOf(c.remote("far"))
				ends := map[string]int{"source": source, "target": (source + 1) % 3}
				c.slow["far "+action] = 2 * time.Second
				c.modify("constraints", `<rsc_location id="move" rsc="far" node="`+c.nodes[ends["target"]].name+`" score="5000"/>`)
				c.runFor(time.Second)
				c.crash(ends[lost])
				c.runFor(2 * time.Minute)
				c.checkRemoteWasLeftAlone()
			})
		}
	}
}

// A remote node must not be fenced if its daemon stops cleanly, even while the cluster node that hosts its connection
// is in maintenance.
func TestCleanStopOfRemoteDaemonCausesNoFencing(t *testing.T) {
	parallel(t)
	withControl(t, "the holder is in maintenance", func(t *testing.T, maintained bool) {
		c := withEditedRemotes(t)
		far := c.remote("far")
		holder := c.nodes[c.holderOf(far)]
		if maintained {
			c.beginNodeMaintenance(holder)
		}
		announceShutdown(far)
		for limit := c.now + time.Minute; far.far.holder != "" && c.now < limit; {
			c.runFor(time.Millisecond)
		}
		c.cutRemote(far, time.Hour) // The remote daemon exits after the disconnection, but its machine keeps running.
		if c.runFor(5 * time.Minute); c.fenced["far"] > 0 {
			c.fatalf("far was fenced after an orderly stop of its daemon")
		}
		if maintained {
			far.far.cut = false
			c.modify("nodes",
				`<node id="`+holder.name[4:]+`"><instance_attributes id="upkeep"><nvpair id="upkeep-1" value="false"/></instance_attributes></node>`)
			c.waitFor("a new connection", time.Minute, c.isPlacedOnRemotes)
			c.checkRemoteWasLeftAlone()
		}
	})
}

// withAddressedRemote forms a cluster in which the connection resource of the remote node "far" has a server address. A
// change of address must restart the connection, but the simulated agents reload every parameter except "state". The
// function therefore copies the address to that parameter.
func withAddressedRemote(t *testing.T) *cluster {
	t.Helper()
	return withEditedRemotes(t, `<instance_attributes id="far-p">`, `<instance_attributes id="far-p">`+
		`<nvpair id="far-a" name="server" value="192.0.2.1"/><nvpair id="far-s" name="state" value="192.0.2.1"/>`)
}

func (c *cluster) changeAddress(server string) {
	c.modify("resources", `<primitive id="far"><instance_attributes id="far-p">`+
		`<nvpair id="far-a" value="`+server+`"/><nvpair id="far-s" value="changed"/></instance_attributes></primitive>`)
}

// replaceRemote assigns the name "far" to a new simulated machine, so that later connections reach the new
// machine. The former machine keeps running.
func (c *cluster) replaceRemote() {
	former := c.remote("far")
	former.name = "former"
	if former.lrm.active["r0"] {
		c.check.stop("r0", "far")
		c.check.start("r0", former.name)
	}
	c.addRemote("far", "")
}

// The simulation's checker fails this test if r0 starts while it still runs on the former machine.
func TestResourcesStopBeforeAddressOfRemoteNodeChanges(t *testing.T) {
	parallel(t)
	for _, name := range variants(t, []string{"same machine", "another machine", "another machine and holder"}) {
		t.Run(name, func(t *testing.T) {
			c := withAddressedRemote(t)
			former := c.remote("far")
			c.slow["far stop"], c.slow["far start"] = 100*time.Millisecond, 100*time.Millisecond
			c.slow["r0 stop"] = time.Second
			c.changeAddress("192.0.2.2")
			if name == "another machine and holder" {
				c.modify("constraints", `<rsc_location id="ban" rsc="far" node="`+former.far.holder+`" score="-INFINITY"/>`)
			}
			for limit := c.now + time.Minute; former.far.holder != "" && c.now < limit; {
				c.runFor(time.Millisecond)
			}
			if name != "same machine" {
				c.replaceRemote()
			}
			c.runFor(time.Minute)
			c.checkRemoteWasLeftAlone()
		})
	}
}

// This test checks that the resources on a remote node keep running if the remote connection restarts without a
// change of address.
func TestResourcesSurviveReconnectionToSameAddress(t *testing.T) {
	parallel(t)
	c := withAddressedRemote(t)
	c.changeAddress("192.0.2.1")
	c.runFor(time.Minute)
	if c.checkRemoteWasLeftAlone(); c.countLogged("stopped r0") > 0 {
		c.fatalf("r0 was stopped")
	}
}

// This test checks that the cluster does not accept a new machine as a remote node while the node's old machine
// still runs resources. The cluster node that hosts the connection crashes, so the resources on the old machine
// cannot be stopped. An administrator then changes the remote node's address to that of another machine. When
// another cluster node connects to the new address, it must refuse the new machine.
func TestRemoteNodeCannotSwitchMachinesWhileItRunsResources(t *testing.T) {
	parallel(t)
	withControl(t, "the address belongs to another machine", func(t *testing.T, replaced bool) {
		c := withAddressedRemote(t)
		former := c.remote("far")
		c.crash(c.holderOf(former))
		c.changeAddress("192.0.2.2")
		if !replaced {
			c.runFor(time.Minute)
			c.checkRemoteWasLeftAlone()
			return
		}
		c.replaceRemote()
		c.waitFor("fencing", 5*time.Minute, func() bool { return c.fenced["far"] > 0 })
		c.crashRemote(former)
		c.waitFor("recovery", time.Minute, c.allRunning)
		if c.countLogged("belongs to a different machine") == 0 {
			c.fatalf("the log does not name the cause")
		}
	})
}

func TestUnmanagedRemoteNodeSurvivesLossOfConnectionHost(t *testing.T) {
	parallel(t)
	withControl(t, "the connection is unmanaged", func(t *testing.T, unmanaged bool) {
		c := withEditedRemotes(t)
		if unmanaged {
			c.setMeta("far", "is-managed", "false")
		}
		c.runFor(5 * time.Second)
		c.crash(c.holderOf(c.remote("far")))
		c.runFor(time.Minute)
		c.cleanUp(crmd.CleanupRequest{Resource: "r2", Node: c.dc().name}) // Trigger a scheduler run.
		c.runFor(time.Minute)
		c.checkRemoteWasLeftAlone()
	})
}

// This test checks that a remote connection fails over if the cluster node that hosts the connection crashes during
// maintenance of that cluster node. The connection must start elsewhere once the crashed node has been fenced. The
// remote node must not be disturbed.
func TestRemoteConnectionMovesOffFencedNode(t *testing.T) {
	parallel(t)
	c := withEditedRemotes(t)
	far := c.remote("far")
	holder := c.nodes[c.holderOf(far)]
	c.beginNodeMaintenance(holder)
	c.crash(holder.i)
	c.waitFor("fencing", time.Minute, func() bool { return c.fenced[holder.name] > 0 })
	if took := c.waitFor("a new holder", time.Hour, func() bool { return far.far.holder != holder.name }); took > time.Minute {
		c.fatalf("far was without a connection for %v", took)
	}
	c.runFor(time.Minute)
	c.checkRemoteWasLeftAlone()
}

// This test checks that a remote node stays usable if its connection is migrating and the target of that migration
// crashes. The remote node must not be fenced, and it must still be possible to move r0 off the remote node.
func TestRemoteNodeSurvivesFailedMigrationOfConnection(t *testing.T) {
	parallel(t)
	for _, action := range variants(t, []string{"migrate_to", "migrate_from"}) {
		t.Run(action, func(t *testing.T) {
			c := withEditedRemotes(t)
			source := c.holderOf(c.remote("far"))
			target := c.nodes[(source+1)%3]
			c.slow["far "+action] = 2 * time.Second
			c.modify("constraints", `<rsc_location id="move" rsc="far" node="`+target.name+`" score="5000"/>`)
			c.runFor(time.Second)
			c.crash(target.i)
			c.modify("constraints", `<rsc_location id="l0" rsc="r0" node="far" score="-INFINITY"/>`)
			if c.runFor(2 * time.Minute); c.fenced["far"] > 0 || !c.allRunning() || c.runningOn("r0") == "far" {
				c.fatalf("fenced: %v; r0 runs on %q", c.fenced, c.runningOn("r0"))
			}
		})
	}
}
