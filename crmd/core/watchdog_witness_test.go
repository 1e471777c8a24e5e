// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// witnessedPair returns a two-node cluster with watchdogs and a quorum device. It also returns the function
// giveVote, which gives the device's vote to the partition that contains the given node. With the node ID 0, no
// partition gets the vote. Initially, node1 has the vote.
func witnessedPair(t *testing.T) (c *cluster, giveVote func(messaging.NodeID)) {
	t.Helper()
	c = newCluster(t, 51, 2, watchdogConfig())
	holder := messaging.NodeID(1)
	c.editView = func(v *messaging.QuorumView) {
		v.ExpectedVotes, v.Quorum, v.Flags = 3, 2, []string{"Qdevice"}
		if holder != 0 && v.Nodes[holder-1].Member {
			v.TotalVotes++
		}
		v.Quorate = v.TotalVotes >= v.Quorum
	}
	c.boot(0)
	c.boot(1)
	c.waitFor("start", time.Minute, c.allRunning)
	c.runFor(5 * time.Second)
	return c, func(id messaging.NodeID) {
		holder = id
		c.membership()
	}
}

// This test checks that node1 fences node2 when node1 regains the quorum device's vote, even if node1's CIB shows
// node2 as down.
//
// The vote moves from node1 to node2, and node2 takes over the resources. Node1 is idle during that time, so its
// watchdog does not reset it, and it keeps its outdated CIB. The vote then returns to node1. The simulation fails
// the test if a resource runs on both nodes.
func TestNodeFencesPeerAfterRegainingVoteOfQuorumDevice(t *testing.T) {
	parallel(t)
	for name, leave := range namedVariants(t, map[string]func(*cluster){
		"peer was fenced": func(c *cluster) {
			c.split(map[int]int{1: 1})
			c.runFor(time.Minute)
		},
		"peer had shut down": func(c *cluster) {
			c.requestShutdown(1)
			c.runFor(5 * time.Second)
			n := c.nodes[1]
			stored := document.Clone(n.root)
			stored.RemoveChild(document.Child(stored, "status"))
			document.Add(stored, "status")
			c.crash(1)
			c.runFor(5 * time.Second)
			c.split(map[int]int{1: 1})
			c.bootWithoutController(1)
			n.root = stored
			n.startCRM()
			c.runFor(time.Minute)
		},
	}) {
		t.Run(name, func(t *testing.T) {
			c, giveVote := witnessedPair(t)
			leave(c)
			giveVote(2)
			c.waitFor("takeover", 2*time.Minute, func() bool { return c.runningOn("r0") == "node2" })
			c.hangs["r0 stop node2"] = true
			giveVote(1)
			c.waitFor("recovery", time.Minute, func() bool { return c.runningOn("r0") == "node1" })
		})
	}
}

func TestBriefQuorumDeviceOutageCausesNoFencing(t *testing.T) {
	parallel(t)
	c, giveVote := witnessedPair(t)
	c.requestShutdown(1)
	c.runFor(5 * time.Second)
	c.crash(1)
	c.runFor(5 * time.Second)
	giveVote(0)
	c.runFor(2 * time.Second)
	giveVote(1)
	c.runFor(2 * time.Second)
	if !c.allRunning() || len(c.dc().core.view.Fences.History("node2")) > 0 {
		c.fatalf("the resources did not start at once")
	}
}

func TestLongQuorumDeviceOutageDoesNotResetIdleNode(t *testing.T) {
	parallel(t)
	c, giveVote := witnessedPair(t)
	c.modify("resources", `<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="allow-migrate" value="true"/></meta_attributes></primitive>`)
	c.requestShutdown(1)
	c.runFor(5 * time.Second)
	c.crash(1)
	c.runFor(5 * time.Second)
	giveVote(0)
	c.runFor(time.Minute)
	giveVote(1)
	c.waitFor("recovery", 15*time.Second, c.allRunning)
	if c.runFor(time.Minute); c.resets > 0 || len(c.dc().core.view.Fences.History("node2")) != 1 {
		c.fatalf("%d resets; fencings: %v", c.resets, c.dc().core.view.Fences.History("node2"))
	}
}

// This test checks that node1 fences the absent node2 after an outage of node1's messaging daemon. Node1 is idle
// during the outage, and node2 boots and takes over the resources. When the daemon returns, node1 gets the quorum
// device's vote at once, so node1 never sees a loss of quorum. Node1 must still fence node2 before node1 starts
// any resource.
func TestNodeFencesAbsentPeerAfterMessagingOutage(t *testing.T) {
	parallel(t)
	c, giveVote := witnessedPair(t)
	idle, peer := c.nodes[0], c.nodes[1]
	c.setAttr(idle.name, "standby", "on")
	c.requestShutdown(peer.i)
	c.runFor(5 * time.Second)
	stored := peer.storedCIB()
	c.crash(peer.i)
	c.runFor(5 * time.Second)

	c.split(map[int]int{peer.i: 1})
	idle.inGroup, idle.noBus = false, true
	idle.handleEvent(step.GroupLost{})
	c.bootWithoutController(peer.i)
	peer.root = stored
	peer.startCRM()
	giveVote(peer.id)
	c.waitFor("takeover", time.Minute, func() bool { return c.runningOn("r0") == peer.name })

	c.hangs["r0 stop "+peer.name] = true
	idle.noBus = false
	giveVote(idle.id)
	c.runFor(2 * time.Second)
	c.setAttr(idle.name, "standby", "off")
	c.waitFor("recovery", time.Minute, func() bool { return c.runningOn("r0") == idle.name })
}
