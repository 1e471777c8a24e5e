// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This test checks that an SBD fencing succeeds if the target reboots within msgwait and
// enters the ring without a controller.
//
// The clusters in this test have two nodes, so the target might have had quorum while the nodes were separated. The DC
// normally distrusts a fencing result in that situation, and repeats the fencing. Here the DC must accept the first
// result, because a second fencing could never succeed. A second poison pill would keep the target's controller from
// starting, but would not reset the target. A fencing fails if its target stays in the ring.
func TestTwoNodeSBDFencingToleratesFastReboot(t *testing.T) {
	parallel(t)
	config := withOption(sbdPairConfig(), "stonith-timeout", "150s")
	t.Run("quorum is ignored", func(t *testing.T) {
		c := newCluster(t, 53, 2, withOption(config, "no-quorum-policy", "ignore"))
		for i, n := range c.nodes {
			n.sbd.watcher = "lrmd"
			c.boot(i)
		}
		c.runFor(time.Minute)
		c.rebootPeerDuringMsgWait(func() { c.bootWithoutController(1) })
	})
	t.Run("quorum device and watchdogs", func(t *testing.T) {
		c := newDevicePair(t, withOption(config, "stonith-watchdog-timeout", "10s"))
		c.rebootPeerDuringMsgWait(func() {
			// The vote of the quorum device arrives late, because a ring that contains both nodes forms without
			// waiting for the quorum device.
			withVote := c.editView
			c.editView = func(v *messaging.QuorumView) { withVote(v); v.TotalVotes-- }
			c.bootWithoutController(1)
			c.editView = withVote
		})
	})
}

func (c *cluster) rebootPeerDuringMsgWait(boot func()) {
	c.prefer(c.nodes[1])
	c.devicesLie, c.fenceAnswerDelay = true, 2*time.Minute
	c.crash(1)
	c.runFor(time.Minute)
	boot()
	if c.runFor(10 * time.Minute); len(c.fenceRuns) != 1 || !c.allRunning() {
		c.fatalf("after %d poison pills, r0 runs on %q", len(c.fenceRuns), c.runningOn("r0"))
	}
}
