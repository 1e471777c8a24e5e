// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// These tests check that a controller handles absent nodes correctly in a cluster that has no nodelist. Without a
// nodelist, a controller that has just started can learn of an absent node only from the CIB.

// withAndWithoutNodelist runs a test on two clusters that have not booted yet. Only the first has a nodelist.
func withAndWithoutNodelist(t *testing.T, size int, config string, test func(c *cluster)) {
	t.Run("nodelist", func(t *testing.T) { test(newCluster(t, 2, size, config)) })
	t.Run("no nodelist", func(t *testing.T) {
		c := newCluster(t, 2, size, config)
		c.editView = omitAbsentNodes
		test(c)
	})
}

func TestLostNodeIsFencedWhilePeerRestarts(t *testing.T) {
	parallel(t)
	withAndWithoutNodelist(t, 2, fencedConfig(), func(c *cluster) {
		c.twoNode = true
		c.bootAndSettle().prefer(c.nodes[1])
		c.crash(1)
		c.killCRM(0, 1500*time.Millisecond)
		c.runFor(2 * time.Minute)
		c.wantFencings("node2", 1)
		c.awaitRecovery(time.Second)
	})
}

func TestJoinOfUnseenNodeCancelsDelayedFencing(t *testing.T) {
	parallel(t)
	config := strings.Replace(fencedConfig(), "<nodes/>", `<nodes><node id="3" uname="node3"/></nodes>`, 1)
	config = strings.Replace(config, `<nvpair id="fi1"`, `<nvpair id="d" name="pcmk_delay_base" value="30s"/><nvpair id="fi1"`, 1)
	withAndWithoutNodelist(t, 3, config, func(c *cluster) {
		c.boot(0)
		c.boot(1)
		c.waitFor("the request", time.Minute, func() bool { return c.countLogged("Requesting fencing") > 0 })
		c.runFor(5 * time.Second)
		c.nodes[2].bootAge = time.Hour // Only the stack starts late.
		c.boot(2)
		c.runFor(time.Minute)
		c.wantFencings("node3", 0)
	})
}

func TestFencedNodeDoesNotUnfenceItselfAfterARestart(t *testing.T) {
	parallel(t)
	config := withOption(strings.Replace(withStorageFencing(fencedConfig()), "fence_sim", "fence_disk", 1), "no-quorum-policy", "ignore")
	withAndWithoutNodelist(t, 2, config, func(c *cluster) {
		loser := c.bootAndSettle().nodes[1]
		c.configure("resources", deviceParameter("pcmk_delay_base", "node1:50s"))
		c.configure("resources", deviceParameter("pcmk_action_limit", "-1"))
		c.prefer(loser)
		c.split(map[int]int{1: 1})
		c.runFor(5 * time.Second)
		c.wantFencings("node2", 1)
		c.fenceRuns = nil
		loser.restartWithoutStatus()
		c.runFor(40 * time.Second)
		if c.unfencings(loser) > 0 {
			c.fatalf("node2 has unfenced itself")
		}
	})
}
