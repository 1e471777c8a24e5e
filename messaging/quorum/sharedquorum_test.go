// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"testing"
)

// requireAllQuorate forms a ring, and fails the test for each member that has no quorum in it.
func (b *testCluster) requireAllQuorate(t *testing.T, ring nodeIDs) {
	t.Helper()
	b.installView(ring)
	for _, id := range ring {
		if !b.cores[id].Result().Quorate {
			t.Errorf("node %d has no quorum in the ring %v", id, ring)
		}
	}
}

// This test checks that a late node becomes quorate when it joins a ring that got its quorum
// through quorum.cancel_wait_for_all. All five nodes restart without last_man_standing. Nodes
// 2, 3 and 4 form a ring and cancel the wait for the other nodes. Node 1 then joins, and node
// 2 restarts. After each step, all members must be quorate. Node 5 stays down. In the control
// case, the cluster never had last_man_standing.
func TestJoiningNodeGetsQuorumAfterPeersCanceledWaitForAll(t *testing.T) {
	for _, hadOption := range []bool{false, true} {
		t.Run(fmt.Sprint("had the option: ", hadOption), func(t *testing.T) {
			b, first := newTestCluster(), nodeIDs{2, 3, 4}
			b.startWithRecords(t, 5, hadOption, idsUpTo(5)...)
			b.installView(idsUpTo(5))
			b.startWithRecords(t, 5, false, idsUpTo(5)...)
			b.installView(first)
			b.finishRounds(first, b.each(first, (*Core).CancelWaitForAll))
			b.requireAllQuorate(t, first)
			b.requireAllQuorate(t, idsUpTo(4))
			b.startWithRecords(t, 5, false, 2)
			b.requireAllQuorate(t, idsUpTo(4))
		})
	}
}

// This test checks that a node gets quorum by joining the quorate tie breaker node, even if
// the joining node uses neither last_man_standing nor auto_tie_breaker. Nodes 2 and 3 go down,
// and node 1 stays quorate alone. Node 3 restarts without the two options, and rejoins before
// node 1 has lowered the expected votes again. Both nodes must be quorate. In the control
// case, node 3 keeps the options.
func TestNodeGetsQuorumAfterRestartWithoutLastManStanding(t *testing.T) {
	for _, removes := range []bool{false, true} {
		t.Run(fmt.Sprint("removes the options: ", removes), func(t *testing.T) {
			b, rest := newTestCluster(), nodeIDs{1, 3}
			b.startWithRecords(t, 3, true, 1, 2, 3)
			b.installView(nodeIDs{1, 2, 3})
			b.installView(rest)
			b.finishRounds(rest, b.each(rest, (*Core).WindowExpired))
			b.requireAllQuorate(t, nodeIDs{1})
			b.startWithRecords(t, 3, !removes, 3)
			b.requireAllQuorate(t, rest)
		})
	}
}
