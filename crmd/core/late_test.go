// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// rebootDuringFencing returns a cluster in which node3 has been fenced, has rebooted and
// has joined again. The fence device has not answered yet, and will do so in 7 s.
func rebootDuringFencing(t *testing.T, seed uint64, strays ...string) *cluster {
	t.Helper()
	c := formedOnNode3(t, seed)
	c.fenceAnswerDelay = 15 * time.Second
	c.crash(2)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
	c.fenceAnswerDelay = 0
	c.runFor(2 * time.Second)
	c.boot(2)
	for _, rsc := range strays {
		c.nodes[2].lrm.active[rsc] = true
	}
	c.runFor(6 * time.Second)
	if !c.allJoined() {
		c.fatalf("node3 has not joined")
	}
	return c
}

func TestRebootedNodeStartsNothingWhileFencingIsPending(t *testing.T) {
	parallel(t)
	c := rebootDuringFencing(t, 2)
	if c.runningOn("r0") == "node3" {
		c.fatalf("r0 started on node3 while the device was running")
	}
	c.awaitRecovery(10 * time.Second)
	if c.runningOn("r0") != "node3" {
		c.fatalf("r0 did not start on node3 after the answer")
	}
	c.split(map[int]int{2: 1})
	c.runFor(time.Minute)
	c.wantFencings("node3", 2)
}

func TestRebootedNodeWithoutResourcesIsNotFencedTwice(t *testing.T) {
	parallel(t)
	c := rebootDuringFencing(t, 2)
	c.runFor(4 * time.Second)
	c.crash(2)
	c.runFor(10 * time.Second)
	c.awaitRecovery(time.Minute)
	c.wantFencings("node3", 1)
	c.checkNoPendingFencing()
}

func TestLateFencingResultIsIgnoredForNodeWithResources(t *testing.T) {
	parallel(t)
	c := rebootDuringFencing(t, 2, "r0")
	c.runFor(4 * time.Second)
	c.split(map[int]int{2: 1})
	c.runFor(time.Minute)
	c.wantFencings("node3", 2)
}

func TestLateFencingResultIsIgnoredForUnprobedNode(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.fenceAnswerDelay = 15 * time.Second
	c.crash(2)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
	c.fenceAnswerDelay = 0
	c.slow["r0 monitor"] = 15 * time.Second
	c.runFor(2 * time.Second)
	c.boot(2)
	c.runFor(10 * time.Second)
	c.split(map[int]int{2: 1})
	c.runFor(time.Minute)
	c.wantFencings("node3", 2)
}

func TestManualConfirmationIsRefusedForConnectedRemoteNode(t *testing.T) {
	parallel(t)
	c, _ := formedWithRemotes(t, 1, reconnects)
	starts := c.check.starts
	c.dc().handleEvent(step.ConfirmFenced{Token: 7777, Node: "far"})
	c.runFor(10 * time.Second)
	if c.dc().replies[7777] == nil || !c.isPlacedOnRemotes() || c.check.starts != starts {
		c.fatalf("reply: %v; %d new starts", c.dc().replies[7777], c.check.starts-starts)
	}
}

func TestManualConfirmationRecoversLostRemoteNode(t *testing.T) {
	parallel(t)
	c, far := formedWithRemotes(t, 1, reconnects)
	c.fenceOK = func(string) bool { return false }
	c.crashRemote(far)
	c.runFor(time.Minute)
	c.dc().handleEvent(step.ConfirmFenced{Token: 7777, Node: "far"})
	c.waitFor("recovery", time.Minute, func() bool { return c.runningOn("r0") != "" })
}

func TestDCRoleMovesIfSchedulerTimesOut(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2, fencedConfig())
	old := c.dc()
	c.schedulerDelay = time.Hour
	c.setAttr("node3", "standby", "on")
	c.runFor(2*time.Minute + 5*time.Second)
	if c.dc() == old {
		c.fatalf("%s is still the DC", old.name)
	}
}
