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

// This test checks that node 1 shares the quorum of the three nodes that it joins after they have canceled their wait, and
// that node 2 can then restart. Node 5 stays down. In the control case, the cluster never had last_man_standing.
func TestLateNodeSharesQuorumAfterCanceledWait(t *testing.T) {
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

// This test checks that node 3 shares the quorum of node 1 after it has restarted without last_man_standing and
// auto_tie_breaker. Node 2 is down, and the restart ends within the window. In the control case, node 3 keeps the options.
func TestRestartedNodeSharesQuorumOfTieBreaker(t *testing.T) {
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
