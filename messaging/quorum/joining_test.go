// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "testing"

// The option auto_tie_breaker is disabled while the number of votes is odd. When a reload adds a fourth node, the
// three running nodes must enable the option, so that they agree with the new node.
func TestTieBreakerAppliesAfterReloadMakesVotesEven(t *testing.T) {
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

func TestOnlyTheHalfWithTheTieBreakerKeepsQuorum(t *testing.T) {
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
