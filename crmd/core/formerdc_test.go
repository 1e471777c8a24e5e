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

// A DC's writes can reach the CIB after another DC has taken over. This happens if the writes wait for a hung CIB
// daemon, or if they are made just as two partitions merge.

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

// hangTime is how long a CIB daemon hangs. The service manager restarts it before the node would withdraw.
const hangTime = 14 * time.Second

// fenceNode3WhileTheCIBOfTheDCHangs lets the DC fence node3 while the DC's CIB daemon hangs. It returns once node3
// has rebooted and runs r0 again under another DC. At that point, the former DC's write that records the fencing has
// not reached the CIB yet.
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
	c := fenceNode3WhileTheCIBOfTheDCHangs(t)
	c.fenceOK = func(string) bool { return false }
	c.killCRM(2, time.Hour)
	c.runFor(time.Minute)
	c.fenceOK = func(string) bool { return true }
	c.waitFor("recovery", 2*time.Minute, func() bool { return !c.nodes[2].up && c.allRunning() })
}

func TestFormerDCDoesNotEraseAttributesOfRebootedNode(t *testing.T) {
	c := fenceNode3WhileTheCIBOfTheDCHangs(t)
	c.setAttr("node3", "master-db", "100")
	if c.runFor(time.Minute); c.attrOf("node3", "master-db") != "100" {
		c.fatalf("the promotion score of node3 is gone")
	}
}

// Node3 is fenced while the DC's CIB daemon hangs. It reboots and is lost again. The former DC must not mark node3 as
// fenced, so r0 must not start elsewhere.
func TestFormerDCsFencingDoesNotCoverSecondFailure(t *testing.T) {
	c := fenceNode3WhileTheCIBOfTheDCHangs(t)
	c.fenceOK = func(string) bool { return false }
	c.crash(2)
	starts := c.check.starts
	if c.runFor(time.Minute); c.check.starts != starts {
		c.fatalf("r0 was started on %s although node3 has not been fenced", c.runningOn("r0"))
	}
}

func TestMinorityDCDoesNotUndoCleanShutdown(t *testing.T) {
	for seed := range uint64(6) {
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

func TestMemberIsNotFencedWhenCIBRefusesNodeStateWrite(t *testing.T) {
	for seed := range uint64(3) {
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

// A new DC must keep node3's transient attributes even if it has missed node3's join. It misses the join because it
// is isolated while node3's controller restarts. After the partition heals, it takes over before the previous DC has
// become idle.
func TestNewDCKeepsTheAttributesOfANodeWhoseJoinItMissed(t *testing.T) {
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
	c := formedUnderNode1(t, 2)
	n := c.nodes[2]
	n.handleEvent(step.CIBLost{})
	n.last["cib"] = c.now + time.Hour // The node sees no more changes.
	c.runFor(8 * time.Second)
	c.setClusterOption("maintenance-mode", "true")
	c.runFor(time.Minute)
	c.wantFencings(n.name, 0)
}
