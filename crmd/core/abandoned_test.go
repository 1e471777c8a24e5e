// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// abandonFencing returns a cluster in which a fence device has just switched off the target node, although the
// cluster has abandoned that fencing operation. The steps are as follows. A network partition isolates the target,
// which is the DC, and the other nodes start to fence it. The partition heals while the fence agent is running.
// The target becomes the DC again, and the operation is abandoned. The device then switches the target off, and
// will report its result 20 s later.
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
func TestDCAcceptsLateSuccessOfAbandonedFencing(t *testing.T) {
	c, target := abandonFencing(t)
	c.runFor(time.Minute)
	c.awaitRecovery(time.Minute)
	c.wantFencings(target.name, 1)
	c.checkNoPendingFencing()
}

// This test checks that the late result of an abandoned fencing operation does not count for the target's next
// boot. Before the device reports its result, the target boots again and is then isolated by another partition.
// The target must be fenced a second time.
func TestAbandonedFencingResultIsIgnoredAfterTargetReboots(t *testing.T) {
	c, target := abandonFencing(t)
	c.runFor(3 * time.Second)
	c.boot(target.i)
	c.runFor(10 * time.Second)
	c.split(map[int]int{target.i: 1})
	c.runFor(2 * time.Minute)
	c.wantFencings(target.name, 2)
}
