// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// Node1 has quorum throughout, so it must survive without its SBD disks while node2 restarts its stack. A ring that has
// quorum without the device does not wait for the device's vote, so its first view usually lacks that vote.
func TestSBDDisksAreNotRequiredWhenAPeerEntersTheRing(t *testing.T) {
	for _, voteIsLate := range []bool{false, true} {
		t.Run(fmt.Sprint("vote is late: ", voteIsLate), func(t *testing.T) {
			c := newDevicePair(t, sbdPairConfig())
			c.requestShutdown(1)
			c.runFor(5 * time.Second)
			c.crash(1)
			c.runFor(3 * time.Minute)
			c.wantSafeFromFencing(true, false)

			withVote := c.editView
			if voteIsLate {
				c.editView = func(v *messaging.QuorumView) { withVote(v); v.TotalVotes-- }
			}
			c.bootWithoutController(1)
			c.editView = withVote
			c.runFor(3 * time.Second)
			c.wantSafeFromFencing(true, false)
			c.nodes[1].startCRM()
			c.runFor(3 * time.Second)
			c.wantSafeFromFencing(true, false)
		})
	}
}

// Quorum depends on a member of the previous ring that has no controller. Node3 goes from the ring of all nodes
// straight to a ring with node2. Node2 has no controller, so nothing reveals whether it has formed a quorum with node1
// in between.
func TestSBDDisksAreRequiredIfPeerHasNoController(t *testing.T) {
	c := withSBD(t, fencedConfig(), "lrmd")
	c.requestShutdown(1)
	c.runFor(3 * time.Minute)
	c.wantSafeFromFencing(true, false, true)
	c.crash(0)
	c.runFor(5 * time.Second)
	c.wantSafeFromFencing(false, false, false)
}
