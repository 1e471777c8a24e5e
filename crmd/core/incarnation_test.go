// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// wantFencings fails the test unless the node has been fenced exactly the given number of times.
func (c *cluster) wantFencings(node string, want int) {
	c.t.Helper()
	if got := c.fenced[node]; got != want {
		c.fatalf("%s was fenced %d times, want %d", node, got, want)
	}
}

// awaitRecovery waits until the cluster is idle and every resource runs on one node.
func (c *cluster) awaitRecovery(limit time.Duration) time.Duration {
	c.t.Helper()
	return c.waitFor("recovery", limit, func() bool { return c.isIdle() && c.allRunning() })
}

func TestFencingStillWorksAfterClearingFencingHistory(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 2700, fencedConfig())
	n := c.nodes[(c.dc().i+1)%3]
	for round := 1; round <= 3; round++ {
		c.crash(n.i)
		c.runFor(5 * time.Second)
		c.awaitRecovery(time.Minute)
		c.wantFencings(n.name, round)
		c.boot(n.i)
		c.runFor(10 * time.Second)
		c.dc().handleEvent(step.ClearFencing{Token: 7777, Node: "*"})
		c.runFor(time.Second)
	}
}

// formedOnNode3 returns a running cluster with fencing in which r0 is active on node3.
func formedOnNode3(t *testing.T, seed uint64) *cluster {
	t.Helper()
	location := `<constraints><rsc_location id="prefer" rsc="r0" node="node3" score="100"/></constraints>`
	return formedCluster(t, seed, strings.Replace(fencedConfig(), "<constraints/>", location, 1))
}

func (c *cluster) setClusterOption(name, value string) {
	c.modify("crm_config", `<cluster_property_set id="o"><nvpair id="`+name+`" name="`+name+`" value="`+value+`"/></cluster_property_set>`)
	c.runFor(time.Second)
}

// loseStatusSection empties the status section, as a restart of all CIB daemons does.
func (c *cluster) loseStatusSection() {
	root := document.Clone(c.dc().root)
	root.RemoveChild(document.Child(root, "status"))
	document.Add(root, "status")
	for _, n := range c.nodes {
		n.root = root
		n.deliverLater("cib", 0, step.CIBSnapshot{Root: root, Version: operation.VersionOf(root)})
	}
}

// stopStack shuts a node's daemons down cleanly and leaves the machine running.
func (c *cluster) stopStack(n *simNode) {
	n.shutDown()
	c.waitFor("shutdown", time.Minute, n.hasLeft)
	n.noBus, c.part = true, map[int]int{n.i: 9}
	c.membership()
	c.runFor(time.Minute)
}

func TestEarlierFencingDoesNotCountAfterNodeReboots(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.crash(2)
	c.runFor(10 * time.Second)
	c.boot(2)
	c.runFor(time.Minute)
	c.setClusterOption("maintenance-mode", "true")
	c.stopStack(c.nodes[2])
	c.setClusterOption("maintenance-mode", "false")
	c.runFor(time.Minute)
	c.wantFencings("node3", 2)
}

func TestCleanlyStoppedNodeIsNotFencedAfterTheStatusSectionIsLost(t *testing.T) {
	parallel(t)
	for want, maintenance := range variants(t, []string{"false", "true"}) {
		c := formedOnNode3(t, 2)
		c.setClusterOption("maintenance-mode", maintenance)
		c.stopStack(c.nodes[2])
		c.loseStatusSection()
		c.runFor(10 * time.Second)
		c.setClusterOption("maintenance-mode", "false")
		c.runFor(time.Minute)
		c.wantFencings("node3", want)
	}
}

func TestLongTokenTimeoutCausesNoSecondFencing(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 10)
	for _, n := range c.nodes {
		n.handleEvent(step.RingTimeouts{Token: 11 * time.Second, Consensus: 13 * time.Second})
	}
	c.failures["r0 stop node3"] = 1
	c.setAttr("node3", "standby", "on")
	c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
	c.ringWaits = true
	c.runFor(24 * time.Second)
	c.resumeRing()
	c.runFor(time.Minute)
	c.wantFencings("node3", 1)
}

func TestFencingSucceedsIfTargetRebootsVeryQuickly(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.nodes[0].handleEvent(step.Fence{Token: 7777, Node: "node3", Action: "reboot"})
	c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
	c.ringWaits = true
	c.runFor(15 * time.Second)
	c.boot(2)
	c.resumeRing()
	c.runFor(time.Minute)
	c.awaitRecovery(time.Minute)
	c.wantFencings("node3", 1)
	history := c.dc().core.FenceHistory("node3")
	if len(history) != 1 || history[0].State != fencing.StateSuccess || !c.allJoined() {
		c.fatalf("history: %+v; all nodes joined: %t", history, c.allJoined())
	}
}

func TestRebootRequestFailsUnlessFenceDeviceConfirms(t *testing.T) {
	parallel(t)
	for _, seed := range variants(t, []uint64{2, 3}) { // with and without boot IDs
		c := formedOnNode3(t, seed)
		c.deadDevice = "fence"
		c.split(map[int]int{2: 1})
		c.runFor(1100 * time.Millisecond)
		c.nodes[0].handleEvent(step.Fence{Token: 7777, Node: "node3", Action: "reboot"})
		c.killCRM(2, 100*time.Millisecond)
		c.runFor(5 * time.Second)
		c.heal()
		c.runFor(5 * time.Minute)
		if c.nodes[0].replies[7777] == nil {
			c.fatalf("the request did not fail")
		}
	}
}

func TestLateFencingResultDoesNotApplyToNextBoot(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.fenceAnswerDelay = 20 * time.Second
	c.crash(2)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
	c.boot(2)
	c.runFor(10 * time.Second)
	c.split(map[int]int{2: 1})
	c.runFor(2 * time.Minute)
	c.wantFencings("node3", 2)
}

func TestDelayedFencingIsCanceledWhenNodeReturns(t *testing.T) {
	parallel(t)
	c := formedOnNode3(t, 2)
	c.configure("resources", deviceParameter("pcmk_delay_base", "20s"))
	c.split(map[int]int{2: 1})
	c.runFor(5 * time.Second)
	c.heal()
	c.runFor(time.Minute)
	c.awaitRecovery(time.Minute)
	c.wantFencings("node3", 0)
	c.checkNoPendingFencing()
}

func TestFencingIsRecordedForUnconnectedRemoteNode(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, fencedConfig()).withRemotes(reconnects)
	c.crashRemote(c.remote("far"))
	for i := range c.nodes {
		c.boot(i)
	}
	c.runFor(5 * time.Second)
	c.dc().handleEvent(step.Fence{Token: 7777, Node: "far", Action: "reboot"})
	c.runFor(5 * time.Minute)
	c.wantFencings("far", 1)
	if state := c.dc().core.view.NodeState("far"); document.Get(state, "absent") != "true" {
		c.fatalf("the CIB does not record the fencing")
	}
}

func TestControllerCrashLoopDoesNotDelayRecovery(t *testing.T) {
	parallel(t)
	for _, lifetime := range variants(t, []time.Duration{time.Millisecond, time.Second}) {
		c := formedCluster(t, 11, withFastMonitors(fencedConfig()))
		victim := c.nodes[(int(c.runningOn("r0")[4]-'1')+1)%3]
		var kill func()
		kill = func() {
			if victim.inGroup {
				c.killCRM(victim.i, 300*time.Millisecond)
			}
			c.after(lifetime, kill)
		}
		kill()
		c.crashResource("r0")
		c.waitFor("recovery", 10*time.Second, c.runsOnce("r0"))
		c.waitFor("fencing", 20*time.Second, func() bool { return c.fenced[victim.name] > 0 })
	}
}
