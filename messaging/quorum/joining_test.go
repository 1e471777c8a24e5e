// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "testing"

// This test checks that a reload activates auto_tie_breaker when the total number of votes becomes even. A
// three-node cluster has auto_tie_breaker in its configuration, but the option is inactive because the total is
// odd. A reload then adds node 4, which starts with the option active. Nodes 1 to 3 must activate the option too,
// so that all four nodes count votes in the same way.
func TestAddingFourthNodeEnablesTieBreaker(t *testing.T) {
	b, first := newTestCluster(), nodeIDs{1, 2, 3}
	odd, _ := Config{Votes: 1, ExpectedVotes: 3, AutoTieBreaker: true}.Normalize()
	even := Config{Votes: 1, ExpectedVotes: 4, AutoTieBreaker: true}
	b.start(t, odd, first...)
	b.installView(first)
	b.finishRounds(first, b.each(first, func(c *Core) []Action {
		own := even
		own.Self = c.cfg.Self
		return c.Reconfigure(own)
	}))
	b.start(t, even, 4)
	b.installView(nodeIDs{1, 2, 3, 4})
	if got := b.quorateSides(nodeIDs{1, 2}, nodeIDs{3, 4}); len(got) != 1 || got[0][0] != 1 {
		t.Errorf("the quorate halves are %v, want that of node 1", got)
	}
}

func TestEvenSplitLeavesOnlyTieBreakerPartitionQuorate(t *testing.T) {
	b, all := newTestCluster(), nodeIDs{1, 2, 3, 4}
	b.start(t, Config{Votes: 1, ExpectedVotes: 4, AutoTieBreaker: true}, all...)
	b.installView(all)
	for _, tc := range []struct {
		stayed nodeIDs
		want   bool
	}{{nodeIDs{1, 2}, true}, {nodeIDs{2, 3, 4}, true}, {nodeIDs{3, 4}, false}, {nodeIDs{1}, false}} {
		core := b.cores[tc.stayed[0]]
		if got := core.KeepsQuorum(tc.stayed); got != tc.want {
			t.Errorf("KeepsQuorum(%v) = %t, want %t", tc.stayed, got, tc.want)
		}
		if r := core.Result(); !r.Quorate || r.TotalVotes != 4 {
			t.Errorf("KeepsQuorum(%v) changed the result to %+v", tc.stayed, r)
		}
	}
}
