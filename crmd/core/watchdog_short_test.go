// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that a restarted controller feeds the watchdog in time, even if the watchdog timeout is short.
// The controller restarts just as the ring pauses, so it cannot receive a join offer.
func TestRestartedControllerFeedsWatchdogWithinShortTimeout(t *testing.T) {
	parallel(t)
	const token = 10 * time.Second
	for _, wait := range variants(t, []string{"4s", "6s", "8s"}) {
		t.Run(wait, func(t *testing.T) {
			c := armedCluster(t, withOption(fencedConfig(), "stonith-watchdog-timeout", wait))
			c.setRingTimeouts(token)
			c.pinToNode3()
			for _, n := range c.nodes {
				n.delayRingInput(token)
			}
			c.killCRM(2, time.Hour)
			c.runFor(100 * time.Millisecond)
			c.nodes[2].startCRM()
			c.nodes[2].delayRingInput(token) // The restart has cleared the simulated delay.
			c.setRingTimeouts(token)
			if c.runFor(time.Minute); c.resets > 0 {
				c.fatalf("%d resets", c.resets)
			}
		})
	}
}
