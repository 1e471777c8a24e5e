// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// abandonFencing sets up a cluster that abandons a fencing operation while the fence agent is still running. The agent
// then completes its work anyway. It returns the cluster and the fencing target.
//
// The target is the DC. A network partition isolates the target, and the other nodes start to fence it. The
// partition heals while the fence agent is running. The target becomes the DC again, and the fencing operation is
// abandoned. The fence device then powers off the target, and abandonFencing returns. The device will report its
// result 20 s later.
func abandonFencing(t *testing.T) (c *cluster, target *simNode) {
	t.Helper()
	c = newCluster(t, 2, 3, fencedConfig())
	for i := range c.nodes {
		c.boot(i)
		c.runFor(100 * time.Millisecond) // The first node has the longest uptime, so it wins every election.
	}
	c.waitFor("form and start", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	target = c.dc()
	c.fenceAnswerDelay = 20 * time.Second
	c.split(map[int]int{target.i: 1})
	c.waitFor("the agent", time.Minute, func() bool { return len(c.fenceRuns) > 0 })
	c.heal()
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[target.name] > 0 })
	if history := c.nodes[(target.i+1)%3].core.view.Fences.History(target.name); len(history) != 1 || !history[0].Abandoned {
		c.fatalf("the operation was not abandoned: %+v", history)
	}
	return c, target
}

// This test checks that the DC accepts a successful result that arrives for an abandoned fencing operation. The
// cluster must recover the resources without fencing the target a second time.
func TestDCAcceptsAFencingThatSucceedsAfterBeingAbandoned(t *testing.T) {
	parallel(t)
	c, target := abandonFencing(t)
	c.runFor(time.Minute)
	c.awaitRecovery(time.Minute)
	c.wantFencings(target.name, 1)
	c.checkNoPendingFencing()
}

// This test checks that the late result of an abandoned fencing operation is ignored if the target has booted
// again. The fence device powers off the target. Before the device reports its result, the target boots and is
// isolated by a second partition. The cluster must then fence the target a second time.
func TestResultOfAnAbandonedFencingIsIgnoredIfTheTargetHasRebooted(t *testing.T) {
	parallel(t)
	c, target := abandonFencing(t)
	c.runFor(3 * time.Second)
	c.boot(target.i)
	c.runFor(10 * time.Second)
	c.split(map[int]int{target.i: 1})
	c.runFor(2 * time.Minute)
	c.wantFencings(target.name, 2)
}
