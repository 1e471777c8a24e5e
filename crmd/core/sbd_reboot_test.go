// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// withSlowSBD returns a cluster in which r0 runs on node3, and in which an SBD fencing takes two minutes to report
// success. In this cluster, a poison pill has no effect on a node that is in the ring. This imitates a node that
// has rebooted and whose SBD watcher is waiting for an earlier pill to expire.
func withSlowSBD(t *testing.T) *cluster {
	t.Helper()
	c := withSBD(t, withOption(fencedConfig(), "stonith-timeout", "150s"), "lrmd")
	c.pinToNode3()
	c.devicesLie, c.fenceAnswerDelay = true, 2*time.Minute
	return c
}

// This test checks that one poison pill is enough if the target reboots within msgwait. After the reboot, the
// target's messaging daemon enters the ring at once, but the target's executor and controller do not start until
// the pill has expired. A second pill would only delay these two daemons again.
func TestOnePoisonPillSufficesIfTargetRebootsWithinMsgwait(t *testing.T) {
	parallel(t)
	c := withSlowSBD(t)
	c.crash(2)
	c.runFor(time.Minute)
	c.bootWithoutController(2)
	c.waitFor("recovery", 70*time.Second, c.allRunning)
	c.runFor(time.Minute)
	c.nodes[2].startCRM()
	if c.runFor(3 * time.Minute); len(c.fenceRuns) != 1 || c.runningOn("r0") != "node3" {
		c.fatalf("after %d poison pills, r0 runs on %q", len(c.fenceRuns), c.runningOn("r0"))
	}
}

func TestPoisonPillFailsIfTargetNeverLeavesRing(t *testing.T) {
	parallel(t)
	c := withSlowSBD(t)
	c.killCRM(2, time.Hour)
	if c.runFor(10 * time.Minute); len(c.fenceRuns) < 2 || c.runningOn("r0") != "node3" {
		c.fatalf("after %d poison pills, r0 runs on %q", len(c.fenceRuns), c.runningOn("r0"))
	}
}
