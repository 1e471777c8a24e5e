// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a restarted controller feeds the watchdog as long as the watchdog lease of the previous
// controller is valid. When a node is lost, the ring delivers no messages until it has detected the loss. A
// controller that restarts during that pause cannot renew the lease, because renewal requires its own messages to
// come back through the ring.
func TestNewControllerFeedsWatchdogDuringMembershipChange(t *testing.T) {
	parallel(t)
	const token = 10 * time.Second
	for name, restart := range namedVariants(t, map[string]bool{"same controller": false, "restarted controller": true}) {
		t.Run(name, func(t *testing.T) {
			c := armedCluster(t, watchdogConfig())
			c.setRingTimeouts(token)
			c.pinToNode3()
			for _, n := range c.nodes {
				n.delayRingInput(token)
			}
			if restart {
				c.killCRM(2, time.Hour)
				c.runFor(100 * time.Millisecond)
				c.nodes[2].startCRM()
				c.nodes[2].delayRingInput(token) // The restart has cleared the simulated delay.
				c.setRingTimeouts(token)
			}
			if c.runFor(time.Minute); c.resets > 0 {
				c.fatalf("%d resets", c.resets)
			}
		})
	}
}

func TestRestartedControllerDoesNotExtendTheLease(t *testing.T) {
	parallel(t)
	const token = 10 * time.Second
	c := armedCluster(t, watchdogConfig())
	c.setRingTimeouts(token)
	c.pinToNode3()
	n := c.nodes[2]
	c.isolateSilently(n, time.Hour)
	until := n.lease.Until
	for c.resets == 0 {
		if c.now > until+6*time.Second {
			c.fatalf("no reset, although the lease ended at %v", until)
		}
		c.killCRM(2, time.Hour)
		c.runFor(100 * time.Millisecond)
		if c.resets == 0 {
			n.startCRM()
			n.delayRingInput(time.Hour)
			n.handleEvent(step.RingTimeouts{Token: token, Consensus: token * 6 / 5})
			c.runFor(3 * time.Second)
		}
	}
}
