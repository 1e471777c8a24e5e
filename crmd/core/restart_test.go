// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that an operation does not count as failed if the executor dies before the operation has a
// result. The executor dies while r0 is moving to another node. In half of the runs, the controller dies too.
func TestExecutorCrashDuringOperationCausesNoFencing(t *testing.T) {
	parallel(t)
	for seed := range variantsBelow(t, uint64(40)) {
		c := formedCluster(t, 1300+seed, fencedConfig())
		on := c.runningOn("r0")
		c.slow["r0 stop"], c.slow["r0 start"], c.slow["r0 monitor"] = time.Second, time.Second, 300*time.Millisecond
		c.setAttr(on, "standby", "on")
		if seed%2 == 1 {
			c.waitFor("the next start", 5*time.Second, func() bool { return c.runningOn("r0") != "" && c.runningOn("r0") != on })
			on = c.runningOn("r0")
		}
		n := c.nodes[on[4]-'1']
		c.runFor(time.Duration(seed) * 23 * time.Millisecond)
		n.lrm.restart()
		if seed%4 > 1 {
			c.killCRM(n.i, 50*time.Millisecond)
		}
		c.runFor(10 * time.Second)
		c.waitFor("rest", 20*time.Second, func() bool { return c.isIdle() && c.allRunning() })
		if len(c.fenced) > 0 || c.countLogged("Updating failcount") > 0 {
			c.fatalf("fenced %v", c.fenced)
		}
		c.checkHistoriesMatchCIB()
		c.checkCIBMatchesReality()
	}
}

// This test checks that a restarted controller leaves cleanly if it is told to shut down before it has joined the
// cluster.
func TestShutdownDuringControllerStartupIsClean(t *testing.T) {
	parallel(t)
	for i := range variantsBelow(t, 3) {
		for _, after := range variants(t, []time.Duration{0, time.Millisecond, 4 * time.Millisecond, 7 * time.Millisecond}) {
			c := formedCluster(t, 1350+uint64(i), fencedConfig())
			n := c.nodes[i]
			c.killCRM(i, 50*time.Millisecond)
			c.runFor(50*time.Millisecond + after)
			n.shutDown()
			c.waitFor("shutdown", 10*time.Second, n.hasLeft)
			c.runFor(10 * time.Second)
			c.waitFor("the others", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
			if len(c.fenced) > 0 {
				c.fatalf("fenced %v", c.fenced)
			}
		}
	}
}
