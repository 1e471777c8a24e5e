// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// levelCluster returns a cluster with two fence devices and one fencing level. The device named "fence" powers off
// its target. The device named "first" uses the given agent and does not power off its target. If the argument
// hasFirst is true, the level contains both devices, and "first" runs before "fence". Otherwise the level contains
// only "fence".
func levelCluster(t *testing.T, agent string, hasFirst bool) *cluster {
	t.Helper()
	level := "fence"
	if hasFirst {
		level = "first,fence"
	}
	config := strings.NewReplacer(
		"</resources>", `<primitive id="first" class="stonith" type="`+agent+`"/></resources>`,
		"<constraints/>", `<constraints/><fencing-topology>
<fencing-level id="l" target-pattern="node.*" index="1" devices="`+level+`"/></fencing-topology>`,
	).Replace(withOption(fencedConfig(), "stonith-action", "off"))
	return newCluster(t, 1, 3, config).bootAndSettle()
}

func heuristicCluster(t *testing.T, hasHeuristic bool) *cluster {
	t.Helper()
	c := levelCluster(t, "fence_heuristics_ping", hasHeuristic)
	c.configure("resources", deviceParameter("pcmk_delay_base", "30s"))
	return c
}

func (c *cluster) wantNoFencings() {
	c.t.Helper()
	for _, n := range c.nodes {
		c.wantFencings(n.name, 0)
	}
}

// This test checks that a fencing is canceled if the isolated target rejoins during the fence device's delay. The
// fencing level starts with a heuristic device (fence_heuristics_ping), which only checks a condition. The fencing
// must be canceled even though the heuristic device has already succeeded.
func TestDelayedFencingIsCanceledWhenTargetRejoins(t *testing.T) {
	parallel(t)
	withControl(t, "heuristic", func(t *testing.T, hasHeuristic bool) {
		c := heuristicCluster(t, hasHeuristic)
		c.split(map[int]int{(c.dc().i + 1) % 3: 1})
		c.runFor(6 * time.Second)
		c.heal()
		c.runFor(10 * time.Second)
		if !c.allJoined() || !c.allRunning() {
			c.fatalf("the cluster has not recovered from the split")
		}
		c.runFor(time.Minute)
		c.wantNoFencings()
	})
}

// This test checks that a cleanup cancels the fencing that a failed stop has caused. An administrator cleans up
// the failure during the fence device's delay. The fencing level starts with a heuristic device
// (fence_heuristics_ping), which only checks a condition. The fencing must be canceled even though the heuristic
// device has already succeeded.
func TestDelayedFencingIsCanceledByCleanup(t *testing.T) {
	parallel(t)
	withControl(t, "heuristic", func(t *testing.T, hasHeuristic bool) {
		c := heuristicCluster(t, hasHeuristic)
		c.failStopOn(c.nodes[(c.dc().i+1)%3])
		c.runFor(10 * time.Second)
		c.cleanUp(crmd.CleanupRequest{FailuresOnly: true})
		c.runFor(time.Minute)
		c.wantNoFencings()
	})
}

// This test checks that the DC cancels a delayed fencing when the DC loses quorum. A partition isolates the
// target, and the DC starts to fence the target with a device that has a 30-second delay. During the delay, the
// partition changes: the DC is isolated, and the target forms a majority with the third node. The target must not
// be fenced, even if a heuristic device (fence_heuristics_ping) in the same fencing level has already succeeded.
func TestDelayedFencingIsCanceledWhenQuorumIsLost(t *testing.T) {
	parallel(t)
	withControl(t, "heuristic", func(t *testing.T, hasHeuristic bool) {
		c := heuristicCluster(t, hasHeuristic)
		runner := c.dc()
		target := c.nodes[(runner.i+1)%3]
		c.configure("constraints", `<constraints><rsc_location id="runner" rsc="fence" node="`+runner.name+`" score="INFINITY"/></constraints>`)
		c.split(map[int]int{target.i: 1})
		c.runFor(10 * time.Second)
		c.heal()
		c.split(map[int]int{runner.i: 1})
		c.runFor(2 * time.Minute)
		c.wantFencings(target.name, 0)
	})
}

// This test checks that a failed fencing attempt is not retried after the target has rejoined the cluster. A
// partition isolates the target, and the cluster tries to fence the target, but the power switch does not respond.
// The partition heals long before the attempt times out. After the timeout, the cluster must not retry from
// another node, even if a heuristic device (fence_heuristics_ping) in the same fencing level has already
// succeeded.
func TestFailedFencingIsNotRetriedAfterTargetRejoins(t *testing.T) {
	parallel(t)
	withControl(t, "heuristic", func(t *testing.T, hasFirst bool) {
		c := levelCluster(t, "fence_heuristics_ping", hasFirst)
		target := (c.dc().i + 1) % 3
		// Restart the target's controller. With the shortest uptime, it will lose the DC election when the partition
		// heals.
		c.killCRM(target, 100*time.Millisecond)
		c.runFor(time.Minute)
		c.deadDevice = "fence"
		c.split(map[int]int{target: 1})
		c.runFor(6 * time.Second)
		c.heal()
		c.deadDevice = ""
		c.runFor(3 * time.Minute)
		c.wantNoFencings()
	})
}

// This test checks that a rebooted node stays in the cluster if the result of its fencing arrives just as the node
// rejoins. The result refers to the node's previous boot, so the node must ignore the result.
//
// The fence device reports its result 10 seconds after it has powered off the node. The test repeats the scenario,
// and each time boots the node at a different moment within a few milliseconds of the report. For comparison, the
// subtest "control" boots the node a full second before or after the report.
func TestRebootedNodeIgnoresFencingResultWhileJoining(t *testing.T) {
	parallel(t)
	const answerDelay = 10 * time.Second
	run := func(t *testing.T, lead time.Duration) {
		c := newCluster(t, 1, 3, fencedConfig()).bootAndSettle()
		n := c.nodes[(c.dc().i+1)%3]
		c.fenceAnswerDelay = answerDelay
		c.crash(n.i)
		for c.fenced[n.name] == 0 {
			c.runFor(100 * time.Microsecond)
		}
		c.runFor(answerDelay - lead)
		c.boot(n.i)
		c.runFor(2 * time.Minute)
		if !n.up || !n.crm {
			t.Errorf("booted %v before the answer: up=%v, exit=%v, fencings=%d", lead, n.up, n.exited, c.fenced[n.name])
		}
	}
	t.Run("control", func(t *testing.T) { run(t, time.Second); run(t, -time.Second) })
	t.Run("same moment", func(t *testing.T) {
		for lead := -4 * time.Millisecond; lead < 10*time.Millisecond; lead += tier.Pick(5*time.Millisecond, 500*time.Microsecond) {
			run(t, lead)
		}
	})
}
