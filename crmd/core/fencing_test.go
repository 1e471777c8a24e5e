// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/local"
	"github.com/quorate/quorate/crmd/step"
)

// checkNoPendingFencing checks that no node has a pending fencing operation.
func (c *cluster) checkNoPendingFencing() {
	c.t.Helper()
	for _, n := range c.nodes {
		if !n.up || !n.crm {
			continue
		}
		for _, e := range n.core.FenceHistory("*") {
			if e.State == fencing.StatePending {
				c.fatalf("%s still has %s of %s pending", n.name, e.Action, e.Target)
			}
		}
	}
}

// isFencing reports whether the DC has a fencing in progress. That can be the case even in an idle cluster, if a
// fence device is slow to answer.
func (c *cluster) isFencing() bool {
	return slices.ContainsFunc(c.dc().core.FenceHistory("*"), func(e crmd.FenceEvent) bool { return e.State == fencing.StatePending })
}

// This test checks that the DC's node is fenced only once when a client asks for that node to be fenced. The DC
// begins the fencing operation, and the fence device switches off the DC's node before the result arrives. The
// client must be told that the fencing succeeded, and the next DC must not repeat the fencing.
func TestDCIsFencedOnlyOnce(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(20)) {
		c := formedCluster(t, 500+seed, fencedConfig())
		dc := c.dc()
		asks := c.nodes[(dc.i+1)%3]
		const call = step.Token(7777)
		c.noteFencingCause(dc.name)
		asks.handleEvent(step.Fence{Token: call, Node: dc.name, Action: "reboot", Timeout: 2 * time.Minute})
		c.waitFor("answer", 10*time.Second, func() bool { _, ok := asks.replies[call]; return ok })
		if err := asks.replies[call]; err != nil {
			c.fatalf("a successful fencing was reported as failed: %v", err)
		}
		c.runFor(2 * time.Second)
		c.boot(dc.i)
		c.waitFor("rest", 20*time.Second, func() bool { return c.isIdle() && c.allRunning() && dc.core.node.Joined() })
		c.runFor(time.Minute)
		if n := c.fenced[dc.name]; n != 1 || !dc.up {
			c.fatalf("%s fenced %d times", dc.name, n)
		}
		c.checkNoPendingFencing()
	}
}

// This test checks that a DC is fenced only once after a stop has failed on the DC's own node. The fencing kills
// the DC before the result arrives, and the next DC must not repeat the fencing.
func TestDCIsFencedOnceAfterFailedStop(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(20)) {
		c := formedCluster(t, 530+seed, fencedConfig())
		dc := c.dc()
		rsc := ""
		for _, r := range all {
			if c.runningOn(r) == dc.name {
				rsc = r
			}
		}
		if rsc == "" {
			continue
		}
		c.failures[rsc+" stop "+dc.name] = 1
		c.failures[rsc+" monitor "+dc.name] = 1
		c.noteFencingCause(dc.name)
		c.waitFor("fencing", time.Minute, func() bool { return c.fenced[dc.name] > 0 })
		clear(c.failures)
		c.runFor(3 * time.Second)
		c.boot(dc.i)
		c.waitFor("rest", 20*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.runFor(time.Minute)
		if n := c.fenced[dc.name]; n != 1 {
			c.fatalf("%s fenced %d times", dc.name, n)
		}
		c.checkNoPendingFencing()
	}
}

// This test checks that a fencing completes if the DC's controller dies in the middle of it. In some runs, the
// DC's own node is running the fence device at that time. Afterward, no node may list the fencing as pending.
func TestDCCrashLeavesNoFencingPending(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(30)) {
		c := formedCluster(t, 560+seed, fencedConfig())
		dc := c.dc()
		lost := c.nodes[(dc.i+1)%3]
		c.crash(lost.i)
		c.runFor(time.Second + time.Duration(seed)*20*time.Millisecond)
		c.killCRM(dc.i, 200*time.Millisecond)
		c.waitFor("failover", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.runFor(10 * time.Second)
		// The target is allowed to be fenced twice, because the result of the first fencing can be lost.
		if n := c.fenced[lost.name]; n > 2 || n == 0 {
			c.fatalf("%s fenced %d times", lost.name, n)
		}
		c.checkNoPendingFencing()
	}
}

// This test checks the reaction of a node that is still running after it has been fenced. Depending on the
// fence-reaction option, the node must either stop its controller or reset itself. A fenced node can still be
// running if the fence device only cuts off the node's storage or network, or if the device falsely reports
// success.
func TestFencedNodeThatStillRunsLeavesCluster(t *testing.T) {
	parallel(t)
	for reaction, resets := range map[string]int{"stop": 0, "panic": 1} {
		config := strings.Replace(fencedConfig(), `<nvpair id="o1"`, `<nvpair id="o9" name="fence-reaction" value="`+reaction+`"/><nvpair id="o1"`, 1)
		c := formedCluster(t, 600, config)
		c.devicesLie = true
		target := c.nodes[(c.dc().i+1)%3]
		c.dc().handleEvent(step.Fence{Token: 7777, Node: target.name, Action: "off", Timeout: time.Minute})
		c.waitFor("reaction", 5*time.Second, func() bool { return !target.up || !target.crm })
		if c.resets != resets {
			c.fatalf("with fence-reaction=%s %d machines were reset", reaction, c.resets)
		}
		if resets == 0 && !errors.Is(target.exited, local.ErrFenced) {
			c.fatalf("the controller ended with %v", target.exited)
		}
	}
}

// This test checks that the second fencing level is tried as soon as the first level has timed out once. The
// cluster must not retry the hung first level from every node before it moves on.
func TestHungFencingLevelIsTriedOnlyOnce(t *testing.T) {
	parallel(t)
	config := strings.Replace(fencedConfig(), "<constraints/>", `<constraints/><fencing-topology>
<fencing-level id="l1" target-pattern="node.*" index="1" devices="fence"/><fencing-level id="l2" target-pattern="node.*" index="2" devices="spare"/></fencing-topology>`, 1)
	config = strings.Replace(config, "</resources>", `<primitive id="spare" class="stonith" type="fence_sim"/></resources>`, 1)
	c := formedCluster(t, 601, config)
	c.deadDevice = "fence"
	on := c.runningOn("r0")
	c.crash(int(on[4] - '1'))
	if took := c.waitFor("recovery", 3*time.Minute, func() bool { return c.isIdle() && c.allRunning() }); took > 65*time.Second {
		c.fatalf("recovered after %v", took)
	}
	if c.fenced[on] != 1 {
		c.fatalf("%s fenced %d times", on, c.fenced[on])
	}
}

func TestFencingHistoryIsClearedOnAllNodes(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 602, fencedConfig())
	c.fenceOK = func(string) bool { return false }
	const call = step.Token(7777)
	asks := c.nodes[0]
	asks.handleEvent(step.Fence{Token: call, Node: "node2", Action: "reboot", Timeout: time.Minute})
	c.waitFor("failure", time.Minute, func() bool { return asks.replies[call] != nil })
	for _, clear := range []struct {
		node string
		left int
	}{{"node3", 1}, {"NODE2", 0}} {
		asks.handleEvent(step.ClearFencing{Token: call + 1, Node: clear.node})
		c.runFor(100 * time.Millisecond)
		for _, n := range c.nodes {
			if got := len(n.core.FenceHistory("*")); got != clear.left {
				c.fatalf("after clearing %s %s knows %d operations, want %d", clear.node, n.name, got, clear.left)
			}
		}
		if err, answered := asks.replies[call+1]; err != nil || !answered {
			c.fatalf("answered %v, with %v", answered, err)
		}
	}
}

// This test checks that a fenced node stays a member if it reboots and rejoins before the fence device reports
// success. When the late result arrives, the cluster must not mark the node as down, exclude the node from the
// cluster, or retry the fencing. When the node crashes later, the cluster must fence the node again.
func TestLateFencingResultDoesNotEvictRebootedNode(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(12)) {
		c := formedCluster(t, 610+seed, fencedConfig())
		c.fenceAnswerDelay = 8 * time.Second
		n := c.nodes[c.runningOn("r0")[4]-'1']
		if seed%2 == 0 {
			c.crash(n.i)
		} else {
			c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "reboot", Timeout: time.Minute})
		}
		c.waitFor("fencing", 20*time.Second, func() bool { return c.fenced[n.name] > 0 })
		c.runFor(1200*time.Millisecond + time.Duration(seed)*300*time.Millisecond)
		c.boot(n.i)
		c.runFor(20 * time.Second)
		if !n.up || !n.crm {
			c.fatalf("%s is out: %v", n.name, n.exited)
		}
		c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() && c.allJoined() })
		c.checkHistoriesMatchCIB()
		c.checkCIBMatchesReality()
		c.crash(n.i)
		c.waitFor("failover", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
		if c.fenced[n.name] != 2 {
			c.fatalf("%s was fenced %d times", n.name, c.fenced[n.name])
		}
	}
}

// This test checks that a fenced node stays a member if it reboots and joins before the fence device reports
// success. Until the reboot, the node is in another partition, so the DC sees the node for the first time after
// the reboot.
func TestLateFencingResultDoesNotEvictPreviouslyUnseenNode(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(6)) {
		c := newCluster(t, 650+seed, 3, fencedConfig())
		c.part[2] = 1
		for i := range c.nodes {
			c.boot(i)
		}
		c.waitFor("start", time.Minute, func() bool { return c.isIdle() && c.allRunning() })
		c.fenceAnswerDelay = 6 * time.Second
		n := c.nodes[2]
		c.dc().handleEvent(step.Fence{Token: 7777, Node: n.name, Action: "reboot", Timeout: time.Minute})
		c.waitFor("fencing", time.Minute, func() bool { return c.fenced[n.name] > 0 })
		c.part = map[int]int{}
		c.runFor(1200*time.Millisecond + time.Duration(seed)*300*time.Millisecond)
		c.boot(n.i)
		c.runFor(20 * time.Second)
		if !n.up || !n.crm || c.fenced[n.name] != 1 {
			c.fatalf("%s was fenced %d times and is out: %v", n.name, c.fenced[n.name], n.exited)
		}
		c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() && c.allJoined() })
		c.checkCIBMatchesReality()
	}
}

// This test checks that a fencing is not repeated if the DC shuts down cleanly while a slow fence device is
// rebooting another node. The target must be fenced exactly once, and the DC must not be fenced.
func TestFencingIsNotRepeatedAfterDCShutdown(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(16)) {
		c := formedCluster(t, 630+seed, fencedConfig())
		c.fenceAnswerDelay = time.Duration(seed%4) * 700 * time.Millisecond
		dc := c.dc()
		lost := c.nodes[(dc.i+1)%3]
		c.crash(lost.i)
		c.runFor(time.Second + time.Duration(seed)*70*time.Millisecond)
		dc.shutDown()
		c.waitFor("fencing", 10*time.Second, func() bool { return c.fenced[lost.name] > 0 })
		c.runFor(1200 * time.Millisecond)
		c.boot(lost.i)
		c.waitFor("shutdown", 30*time.Second, dc.hasLeft)
		c.waitFor("rest", 30*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		c.crash(dc.i)
		c.runFor(10 * time.Second)
		if c.fenced[dc.name] > 0 || c.fenced[lost.name] != 1 {
			c.fatalf("fenced %v", c.fenced)
		}
	}
}

// This test checks that each mistake in the configuration of a fence device is logged exactly once, and before the
// device is needed.
func TestMisconfiguredFenceDeviceIsLoggedOnce(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 602, strings.Replace(fencedConfig(), "node4", "node7.example.com", 1))
	const complaint = "fence: pcmk_host_list names node7.example.com, which is not a node"
	if got := c.countLogged(complaint); got != 1 {
		c.fatalf("%d warnings", got)
	}
	c.configure("crm_config", `<crm_config><cluster_property_set id="o"><nvpair id="ob" name="batch-limit" value="20"/></cluster_property_set></crm_config>`)
	if got := c.countLogged(complaint); got != 1 || c.countLogged("names node1") > 0 {
		c.fatalf("%d warnings", got)
	}
}
