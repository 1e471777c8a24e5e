// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A viewEdit changes a quorum view before a controller receives it.
type viewEdit func(v *messaging.QuorumView)

// omitAbsentNames imitates a nodelist that has only IP addresses. A messaging daemon then learns the name of another
// node only when that node enters its ring.
func omitAbsentNames(v *messaging.QuorumView) {
	for i, n := range v.Nodes {
		if !n.Member {
			v.Nodes[i].Name = ""
		}
	}
}

// omitAbsentNodes imitates a ring without a nodelist, whose quorum view lists only the members.
func omitAbsentNodes(v *messaging.QuorumView) {
	v.ExpectedVotes = uint32(len(v.Nodes))
	v.Nodes = slices.DeleteFunc(v.Nodes, func(n messaging.Node) bool { return !n.Member })
}

// This test checks that a poison pill does not count as a successful fencing if the target has stopped watching
// the SBD disks. This must hold even if the quorum view lacks the target's name. Node3 shuts down in maintenance
// mode, and records in the CIB that it has stopped watching the disks. The other nodes then go through a cold
// start without node3.
func TestSBDFencingFailsWithoutAWatcherEvenIfTheTargetNameIsUnknown(t *testing.T) {
	parallel(t)
	for name, edit := range namedVariants(t, map[string]viewEdit{"no names": omitAbsentNames, "no nodelist": omitAbsentNodes}) {
		t.Run(name, func(t *testing.T) {
			c := withSBD(t, fencedConfig(), "lrmd")
			c.pinToNode3()
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.requestShutdown(2)
			c.runFor(5 * time.Second)
			c.editView = edit
			c.coldStartWithoutNode3()
			c.runFor(time.Minute)
			c.nodes[0].changeOption("maintenance-mode", "false")
			c.wantNode3NotFenced()
		})
	}
}

func TestColdStartSucceedsIfTheNameOfTheDeadNodeIsUnknown(t *testing.T) {
	parallel(t)
	forEachMethod(t, func(c *cluster) {
		c.crash(2)
		c.editView = omitAbsentNames
		c.coldStartWithoutNode3()
		c.waitFor("recovery", 2*time.Minute, c.allRunning)
	})
}

func TestSBDFencingAllowsColdStartWithoutNodelist(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.crash(2)
	c.editView = omitAbsentNodes
	c.coldStartWithoutNode3()
	c.waitFor("recovery", 2*time.Minute, c.allRunning)
}

// This test checks that, after a split of a two_node cluster, neither node is allowed to run without its SBD
// disks. Each node still has quorum, and might send a poison pill to its peer. The cluster has no nodelist, so the
// quorum view does not even show that the peer is missing.
func TestSplitWithoutNodelistMakesSBDDisksMandatory(t *testing.T) {
	parallel(t)
	c := newCluster(t, 54, 2, strings.Replace(fencedConfig(), "fence_sim", "fence_sbd", 1))
	c.twoNode = true
	c.editView = omitAbsentNodes
	for i, n := range c.nodes {
		n.sbd.watcher = "lrmd"
		c.boot(i)
	}
	c.runFor(3 * time.Minute)
	c.wantSafeFromFencing(true, true)
	c.deadDevice = "fence"
	c.split(map[int]int{1: 1})
	c.runFor(3 * time.Second)
	c.wantSafeFromFencing(false, false)
}

// This test checks that the watchdog resets an isolated node if a resource might be migrating to that node. Node3
// is isolated, and its controller then restarts. The cluster has no nodelist, so the new controller sees no other
// nodes in the quorum view. The other nodes still exist, however, and rely on the reset of node3.
func TestWatchdogResetsIsolatedNodeWithoutNodelist(t *testing.T) {
	parallel(t)
	c := clusterWithIdleNode3(t, "true")
	c.editView = omitAbsentNodes
	c.split(map[int]int{2: 1})
	c.runFor(time.Second)
	c.killCRM(2, 100*time.Millisecond)
	if c.runFor(9 * time.Second); c.resets != 1 {
		c.fatalf("%d resets, want 1", c.resets)
	}
}
