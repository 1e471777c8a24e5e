// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This test checks that a reboot of node2 does not make node1 depend on its SBD disks. Node1 has quorum
// throughout, so it must remain able to survive a loss of the disks. This must hold even if the first quorum view
// after node2's return lacks the vote of the quorum device. That vote usually arrives late, because a ring that
// contains both nodes forms without waiting for the quorum device.
func TestNodeCanRunWithoutSBDDisksWhenItsPeerReboots(t *testing.T) {
	parallel(t)
	for _, voteIsLate := range variants(t, []bool{false, true}) {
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

// This test checks that node3 is not allowed to run without its SBD disks if its quorum depends on a node that has
// no controller. Node2 stops its controller but keeps voting, and node1 then disappears. Node3 cannot tell whether
// node1 and node2 briefly formed a quorum without node3. If they did, node1 could have written a poison pill for
// node3 to the disks.
func TestNodeNeedsSBDDisksIfAVotingPeerHasNoController(t *testing.T) {
	parallel(t)
	c := withSBD(t, fencedConfig(), "lrmd")
	c.requestShutdown(1)
	c.runFor(3 * time.Minute)
	c.wantSafeFromFencing(true, false, true)
	c.crash(0)
	c.runFor(5 * time.Second)
	c.wantSafeFromFencing(false, false, false)
}
