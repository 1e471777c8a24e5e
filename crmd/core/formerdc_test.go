// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
)

// These tests cover delayed CIB writes. A DC sends a write, but the write reaches the CIB only after another node
// has become the DC. Such a delay can occur if the CIB daemon hangs, or if the DC sends the write just as two
// partitions merge.

// formedUnderNode1 returns a cluster in which node1 is the DC and r0 prefers node3.
func formedUnderNode1(t *testing.T, seed uint64) *cluster {
	t.Helper()
	location := `<constraints><rsc_location id="prefer" rsc="r0" node="node3" score="100"/></constraints>`
	c := newCluster(t, seed, 3, strings.Replace(fencedConfig(), "<constraints/>", location, 1))
	for i := range c.nodes {
		c.boot(i)
		c.runFor(50 * time.Millisecond)
	}
	c.waitFor("rest", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	return c
}

// hangTime is how long a CIB daemon hangs in these tests before the service manager restarts the daemon. The time
// is too short for the node to withdraw from the cluster.
const hangTime = 14 * time.Second

// fenceNode3WhileTheCIBOfTheDCHangs lets the DC's CIB daemon hang, and then causes the DC to fence node3. When the
// function returns, another node has become the DC, and node3 has rebooted and runs r0 again. The former DC's record of
// the fencing has not reached the CIB yet.
func fenceNode3WhileTheCIBOfTheDCHangs(t *testing.T) *cluster {
	c := formedUnderNode1(t, 2)
	former, n := c.dc(), c.nodes[2]
	c.setAttr(former.name, "standby", "on")
	c.runFor(time.Second)
	c.crash(n.i)
	c.waitFor("a device", 10*time.Second, func() bool { return len(c.fenceRuns) > 0 })
	c.writeTakes[former.name] = hangTime
	former.handleEvent(step.DaemonLost{Daemon: step.CIBDaemon})
	c.after(hangTime, func() {
		delete(c.writeTakes, former.name)
		former.handleEvent(step.DaemonBack{Daemon: step.CIBDaemon})
	})
	c.runFor(7 * time.Second)
	c.boot(n.i)
	c.waitFor("r0 on node3", 4*time.Second, func() bool { return c.dc() != former && c.runningOn("r0") == n.name })
	c.runFor(time.Second)
	return c
}

func TestFormerDCDoesNotMarkRebootedNodeAsFenced(t *testing.T) {
	parallel(t)
	c := fenceNode3WhileTheCIBOfTheDCHangs(t)
	c.fenceOK = func(string) bool { return false }
	c.killCRM(2, time.Hour)
	c.runFor(time.Minute)
	c.fenceOK = func(string) bool { return true }
	c.waitFor("recovery", 2*time.Minute, func() bool { return !c.nodes[2].up && c.allRunning() })
}

func TestFormerDCDoesNotEraseAttributesOfRebootedNode(t *testing.T) {
	parallel(t)
	c := fenceNode3WhileTheCIBOfTheDCHangs(t)
	c.setAttr("node3", "master-db", "100")
	if c.runFor(time.Minute); c.attrOf("node3", "master-db") != "100" {
		c.fatalf("the promotion score of node3 is gone")
	}
}

// This test checks that a delayed record of an earlier fencing does not count for a later loss of the same node.
// Node3 is fenced while the DC's CIB daemon hangs. Node3 then reboots, runs r0 and crashes again, and this time
// fencing fails. The former DC's delayed write must not mark node3 as fenced, so r0 must not start elsewhere.
func TestStaleFencingRecordDoesNotApplyToSecondCrash(t *testing.T) {
	parallel(t)
	c := fenceNode3WhileTheCIBOfTheDCHangs(t)
	c.fenceOK = func(string) bool { return false }
	c.crash(2)
	starts := c.check.starts
	if c.runFor(time.Minute); c.check.starts != starts {
		c.fatalf("r0 was started on %s although node3 has not been fenced", c.runningOn("r0"))
	}
}

func TestMinorityDCPreservesRecordOfCleanShutdown(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(6)) {
		c := formedUnderNode1(t, seed)
		alone, stopped := c.nodes[1], c.nodes[2]
		c.fenceOK = func(target string) bool { return target != alone.name }
		c.setAttr(stopped.name, "standby", "on")
		c.runFor(5 * time.Second)
		c.split(map[int]int{alone.i: 1})
		c.runFor(10 * time.Second)
		stopped.shutDown()
		c.waitFor("shutdown", time.Minute, stopped.hasLeft)
		c.nodes[0].changeOption("batch-limit", "20") // In this simulation, the CIB with the higher version wins.
		c.runFor(10 * time.Second)
		c.heal()
		c.runFor(time.Minute)
		c.wantFencings(stopped.name, 0)
	}
}

func TestFailedWriteOfNodeStateCausesNoFencing(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(3)) {
		c := formedUnderNode1(t, seed)
		refused := false
		c.dropWrite = func(_ *simNode, req cib.Request) bool {
			if refused || !strings.Contains(string(req.Data), `crmd="online"`) {
				return false
			}
			refused = strings.Contains(string(req.Data), `join="member"`)
			return true
		}
		c.killCRM(2, 100*time.Millisecond)
		c.runFor(time.Minute)
		c.wantFencings("node3", 0)
	}
}

// This test checks that a new DC keeps the transient attributes of a node even if the new DC did not see that node
// join. While one node is isolated, the controller of node3 restarts and rejoins. The partition then heals, and
// the DC crashes before it has become idle. The previously isolated node becomes the DC, and must not delete the
// promotion score of node3.
func TestNewDCKeepsAttributesOfANodeItDidNotSeeJoin(t *testing.T) {
	parallel(t)
	c := formedUnderNode1(t, 2)
	dc, next, n := c.dc(), c.nodes[1-c.dc().i], c.nodes[2]
	c.fenceOK = func(target string) bool { return target != next.name }
	c.setAttr(n.name, "master-db", "100")
	c.split(map[int]int{next.i: 1})
	c.runFor(10 * time.Second)
	c.killCRM(n.i, 100*time.Millisecond)
	c.runFor(10 * time.Second)
	for _, rsc := range []string{"r1", "r2", "fence"} {
		c.slow[rsc+" start"] = 15 * time.Second
	}
	c.heal()
	c.runFor(3 * time.Second)
	if c.dc() != dc || c.isIdle() || c.attrOf(n.name, "master-db") != "100" {
		c.fatalf("the scenario has not been set up")
	}
	c.crash(dc.i)
	if c.runFor(time.Minute); c.attrOf(n.name, "master-db") != "100" {
		c.fatalf("the promotion score of node3 is gone")
	}
}

func TestDaemonOutageCausesNoFencingDuringMaintenance(t *testing.T) {
	parallel(t)
	c := formedUnderNode1(t, 2)
	n := c.nodes[2]
	n.handleEvent(step.CIBLost{})
	n.last["cib"] = c.now + time.Hour // Stop delivering CIB changes to the node.
	c.runFor(8 * time.Second)
	c.setClusterOption("maintenance-mode", "true")
	c.runFor(time.Minute)
	c.wantFencings(n.name, 0)
}
