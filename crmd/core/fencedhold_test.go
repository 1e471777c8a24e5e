// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a fenced node is not fenced again merely because the messaging layer is slow to report
// that the node has left. The messaging layer can delay that report while the new ring waits for the vote of the
// quorum device. The DC must allow for this delay before it concludes that the node has survived the fencing.
func TestSlowQuorumDeviceCausesNoSecondFencing(t *testing.T) {
	parallel(t)
	const token, consensus = 800 * time.Millisecond, 960 * time.Millisecond
	for _, hold := range variants(t, []time.Duration{0, 8500 * time.Millisecond, 18 * time.Second, time.Minute}) {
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

// This test checks that a node is fenced a second time if it stays in the ring for too long after the first fencing.
// Here the ring has had enough time to detect the loss of the node, but still lists the node. The node might therefore
// have survived the first fencing.
func TestFencingIsRepeatedIfTargetStaysInRing(t *testing.T) {
	parallel(t)
	for _, hold := range variants(t, []time.Duration{0, 18 * time.Second}) {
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

// failStopAndDelayDeparture makes the stop of r0 fail on node3, so that node3 is fenced. It keeps the ring from
// reporting the departure of node3 until the given delay has passed, and then waits for the resources to be
// recovered.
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
