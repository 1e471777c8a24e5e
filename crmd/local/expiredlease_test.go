// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// When a quorum lease expires, no node is absent from the view yet.
func TestUnfencedNodeStopsResourcesWhenQuorumLeaseExpires(t *testing.T) {
	for votes, stops := range map[uint32]int{3: 2, 1: 0} {
		l := nodeRunning(t, fmt.Sprintf(quorumLossConfig, "false", "stop"), "fs", "ip")
		l.Peers.Get(2).Ring = true
		l.Member, l.HaveQuorum = messaging.MemberID{Node: 1}, true
		l.Quorum = messaging.QuorumView{ExpectedVotes: 3, Quorum: 2, TotalVotes: votes}
		l.QuorumLost()
		if got := runStops(l); len(got) != stops {
			t.Errorf("with %d votes, the node ran %q, want %d stops", votes, got, stops)
		}
	}
}
