// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// abandonFencing returns a cluster in which a fence device has just switched off the DC's node. The fencing began
// while a partition isolated that node. The partition healed while the device was running, so the node became the DC
// again and the fencing was abandoned. The device reports its result 20 s after it has acted.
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

func TestDCAcceptsTheSuccessOfAnAbandonedFencing(t *testing.T) {
	c, target := abandonFencing(t)
	c.runFor(time.Minute)
	c.awaitRecovery(time.Minute)
	c.wantFencings(target.name, 1)
	c.checkNoPendingFencing()
}

func TestAbandonedFencingDoesNotApplyAfterTheNodeReboots(t *testing.T) {
	c, target := abandonFencing(t)
	c.runFor(3 * time.Second)
	c.boot(target.i)
	c.runFor(10 * time.Second)
	c.split(map[int]int{target.i: 1})
	c.runFor(2 * time.Minute)
	c.wantFencings(target.name, 2)
}
