// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a node's resources are recovered even if its watchdog resets the node late. When the
// executor is down, attempts to feed the watchdog fail, and the reset can come up to a second later than expected.
// During that second, the node must not record in the CIB that it has no watchdog, because the other nodes could
// then never consider the node fenced.
func TestLateWatchdogResetCountsAsFencing(t *testing.T) {
	parallel(t)
	for _, late := range variants(t, []time.Duration{-time.Millisecond, 100 * time.Millisecond, time.Second}) {
		t.Run(late.String(), func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.pinToNode3()
			n := c.nodes[2]
			n.noWatchdog = true
			n.feeds++ // Cancel the simulated watchdog's countdown, so that the test can time the reset.
			c.after(n.lease.FedAt+n.lease.Timeout+late-c.now, func() { c.crash(2) })
			if c.runFor(time.Minute); !c.allRunning() {
				c.fatalf("the resources of node3 were not recovered")
			}
		})
	}
}
