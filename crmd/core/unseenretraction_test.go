// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
)

// In the tests in this file, node1 shuts down in maintenance mode and leaves its resources running. Node1 records
// in the CIB that it has stopped fencing itself, but node2 misses that change. When node2 later has quorum alone,
// it must not start a second copy of node1's resources.

// storedCIB returns the CIB that the node would load from its disk.
func (n *simNode) storedCIB() *etree.Element {
	stored := document.Clone(n.root)
	stored.RemoveChild(document.Child(stored, "status"))
	document.Add(stored, "status")
	return stored
}

// This test checks that SBD fencing fails if the target has shut down and no longer watches the disks for a poison
// pill. Node1 shuts down in maintenance mode while the controller of node2 is down. The controller of node2 then
// starts with an outdated CIB and tries to fence node1. The wait_for_all option would not prevent the attempt,
// because node2 never left the ring.
func TestPoisonPillFailsAfterShutdownInMaintenanceMode(t *testing.T) {
	parallel(t)
	c := newCluster(t, 53, 2, sbdPairConfig())
	c.twoNode = true
	for i, n := range c.nodes {
		n.sbd.watcher = "lrmd"
		c.boot(i)
	}
	c.runFor(time.Minute)
	first, second := c.nodes[0], c.nodes[1]
	second.shutDown()
	c.waitFor("the exit", time.Minute, second.hasLeft)
	stored := second.storedCIB()
	c.runFor(10 * time.Second)
	first.changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.stopStack(first)
	c.fenceOK = func(string) bool { return !first.sbd.vacated } // SBD fencing fails once the target has freed its slot.

	second.root = stored
	second.startCRM()
	if c.runFor(2 * time.Minute); !first.sbd.released || c.fenced[first.name] > 0 {
		c.fatalf("node1 has released its watcher: %t; poison pills: %v", first.sbd.released, c.fenced)
	}
}

// This test checks that node1 does not mistake a brief return of node2 for a clean shutdown. Node2 is fenced.
// While it boots, it enters the ring for a moment but does not receive the CIB. Node2 could still get the quorum
// device's vote later, so node1 must leave its watchdog armed when node1 shuts down in maintenance mode.
func TestBriefReturnOfAFencedPeerDoesNotCountAsCleanShutdown(t *testing.T) {
	parallel(t)
	c := newDevicePair(t, watchdogConfig())
	first, second := c.nodes[0], c.nodes[1]
	stored := second.storedCIB()
	c.crash(second.i)
	c.runFor(time.Minute)
	c.bootWithoutController(second.i)
	c.runFor(time.Second)
	c.split(map[int]int{second.i: 1})
	c.runFor(5 * time.Second)
	second.root = stored
	second.startCRM()
	c.runFor(time.Minute)

	c.stopInMaintenanceMode(first)
	c.winner = second
	c.membership()
	c.waitFor("the takeover", 2*time.Minute, func() bool { return c.runningOn("r0") == second.name })
}

// This test checks that a restarted controller on node1 can tell from the CIB alone whether node2 was fenced or
// has shut down cleanly. The difference matters when node1 shuts down in maintenance mode. Node1 may disarm its
// watchdog after a clean shutdown of node2, but not after a fencing of node2.
func TestRestartedControllerDistinguishesFencingFromShutdown(t *testing.T) {
	parallel(t)
	withControl(t, "a fencing", func(t *testing.T, fenced bool) {
		c := newDevicePair(t, watchdogConfig())
		first, second := c.nodes[0], c.nodes[1]
		stored := second.storedCIB()
		if fenced {
			c.crash(second.i)
		} else {
			c.stopStack(second)
		}
		c.runFor(time.Minute)
		c.killCRM(first.i, 100*time.Millisecond)
		c.runFor(time.Minute)
		c.stopInMaintenanceMode(first)
		if !fenced {
			if c.runFor(time.Minute); c.resets > 0 {
				c.fatalf("%d resets", c.resets)
			}
			return
		}
		c.bootWithoutController(second.i)
		second.root, c.winner = stored, second
		second.startCRM()
		c.membership()
		c.waitFor("the takeover", 2*time.Minute, func() bool { return c.runningOn("r0") == second.name })
	})
}

// This test checks that node1 is not reset when it shuts down in maintenance mode. Before that, node2 is fenced,
// rejoins, and shuts down cleanly. After a clean shutdown, node2 does not compete for the quorum device's vote, so
// node1 may disarm its watchdog.
func TestWatchdogIsDisarmedIfPeerHasShutDownCleanly(t *testing.T) {
	parallel(t)
	c := newDevicePair(t, watchdogConfig())
	c.crash(1)
	c.runFor(time.Minute)
	c.boot(1)
	c.runFor(time.Minute)
	c.stopStack(c.nodes[1])
	c.stopInMaintenanceMode(c.nodes[0])
	if c.runFor(time.Minute); c.resets > 0 {
		c.fatalf("%d resets", c.resets)
	}
}

// This test checks that node1 leaves its watchdog armed at shutdown if node2's CIB daemon is down. The cluster is
// in maintenance mode. Node2 misses all CIB changes, but stays in the cluster because its resources are unmanaged.
// The wait_for_all option makes no difference, because node2 never loses quorum.
func TestWatchdogStaysArmedIfPeerHasNoCIBDaemon(t *testing.T) {
	parallel(t)
	for _, flag := range variants(t, []string{"Quorate", "WaitForAll"}) {
		t.Run("flag "+flag, func(t *testing.T) { detachDuringCIBOutageOfPeer(newDevicePair(t, watchdogConfig(), flag)) })
	}
}

func detachDuringCIBOutageOfPeer(c *devicePair) {
	first, second := c.nodes[0], c.nodes[1]
	if c.dc() != first {
		c.killCRM(second.i, 100*time.Millisecond)
		c.runFor(time.Minute)
	}
	first.changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	stored := second.storedCIB()
	second.handleEvent(step.CIBLost{})
	second.last["cib"] = c.now + time.Hour
	c.runFor(time.Minute)

	first.shutDown()
	c.waitFor("the exit", time.Minute, first.hasLeft)
	first.noBus, c.part, c.winner = true, map[int]int{first.i: 1}, second
	c.membership()
	c.runFor(5 * time.Second)
	second.root, second.last["cib"] = stored, c.now
	second.handleEvent(step.CIBSnapshot{Root: stored, Version: operation.VersionOf(stored)})
	c.runFor(10 * time.Second)
	second.changeOption("maintenance-mode", "false")
	c.runFor(2 * time.Minute) // The simulation fails the test if r0 runs on both nodes.
}

// This test checks that node1 leaves its watchdog armed at shutdown if node2 runs a messaging daemon but no
// controller. Node2 is fenced and reboots without a controller, and node1 then shuts down in maintenance mode. The
// messaging daemon of node2 has seen node1, which satisfies wait_for_all. Node2 can therefore get quorum alone
// later, with an outdated CIB.
func TestWatchdogStaysArmedIfFencedPeerHasNoController(t *testing.T) {
	parallel(t)
	c := newDevicePair(t, watchdogConfig(), "WaitForAll")
	first, second := c.nodes[0], c.nodes[1]
	stored := second.storedCIB()
	c.crash(second.i)
	c.runFor(time.Minute)
	c.bootWithoutController(second.i)
	c.runFor(5 * time.Second)

	c.stopInMaintenanceMode(first)
	first.noBus, c.part, c.winner = true, map[int]int{first.i: 1}, second
	c.membership()
	second.root = stored
	second.startCRM()
	c.waitFor("the takeover", 2*time.Minute, func() bool { return c.runningOn("r0") == second.name })
}
