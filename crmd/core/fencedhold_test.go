// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// A new ring may wait for the quorum device before it reports that a fenced member has left. The DC must allow for
// that wait, and must not conclude that the member survived and has to be fenced again.
func TestWaitForQuorumDoesNotRepeatFencing(t *testing.T) {
	const token, consensus = 800 * time.Millisecond, 960 * time.Millisecond
	for _, hold := range []time.Duration{0, 8500 * time.Millisecond, 18 * time.Second, time.Minute} {
		t.Run(hold.String(), func(t *testing.T) {
			c := formedOnNode3(t, 10)
			for _, n := range c.nodes {
				n.handleEvent(step.RingTimeouts{Token: token, Consensus: consensus, Hold: hold})
			}
			c.failStopAndDelayDeparture(token + consensus + hold)
			c.wantFencings("node3", 1)
		})
	}
}

// If a fenced node stays in the ring for longer than the ring's timeouts can explain, it may have survived. It must
// then be fenced again.
func TestFencingIsRepeatedIfTheNodeLeavesTooLate(t *testing.T) {
	for _, hold := range []time.Duration{0, 18 * time.Second} {
		t.Run(hold.String(), func(t *testing.T) {
			c := formedOnNode3(t, 10)
			for _, n := range c.nodes {
				n.handleEvent(step.RingTimeouts{Token: 800 * time.Millisecond, Consensus: 960 * time.Millisecond, Hold: hold})
			}
			c.failStopAndDelayDeparture(hold + 12*time.Second)
			c.wantFencings("node3", 2)
		})
	}
}

// failStopAndDelayDeparture has node3 fenced for a failed stop of r0. The ring reports the node's departure after
// the given delay. The method then waits for the recovery.
func (c *cluster) failStopAndDelayDeparture(delay time.Duration) {
	c.failures["r0 stop node3"] = 1
	c.setAttr("node3", "standby", "on")
	c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
	c.ringWaits = true
	c.runFor(delay)
	c.resumeRing()
	c.runFor(time.Minute)
	c.awaitRecovery(time.Minute)
}
