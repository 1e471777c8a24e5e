// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This test checks that node1 remains able to survive a loss of its SBD disks while node2 reboots, because node1
// has quorum throughout. That must hold even if the first quorum view after node2's return lacks the vote of the
// quorum device. The vote usually arrives late, because a ring that contains both nodes does not wait for it.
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

// This test checks that node3 needs its SBD disks if its quorum depends on node2, which runs no controller. When
// node1 disappears, node3 cannot tell whether node1 and node2 briefly formed a quorum without node3. If they did,
// node1 could have sent node3 a poison pill.
func TestSBDDisksAreRequiredIfPeerHasNoController(t *testing.T) {
	c := withSBD(t, fencedConfig(), "lrmd")
	c.requestShutdown(1)
	c.runFor(3 * time.Minute)
	c.wantSafeFromFencing(true, false, true)
	c.crash(0)
	c.runFor(5 * time.Second)
	c.wantSafeFromFencing(false, false, false)
}
