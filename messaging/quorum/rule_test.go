// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

// This test checks that new nodes count toward quorum once a reload has added them. A reload adds nodes 5 and 6 to
// a four-node cluster. Node 1 fails, and then nodes 5 and 6 start. The five running nodes must be quorate. The
// subtest "fault" uses auto_tie_breaker, and the subtest "control" does not.
func TestNodesAddedByReloadCountTowardQuorum(t *testing.T) {
	for name, tieBreaker := range map[string]bool{"control": false, "fault": true} {
		t.Run(name, func(t *testing.T) {
			b, first := newTestCluster(), nodeIDs{1, 2, 3, 4}
			cfg := Config{Votes: 1, ExpectedVotes: 4, AutoTieBreaker: tieBreaker}
			b.start(t, cfg, first...)
			b.installView(first)
			cfg.ExpectedVotes = 6
			b.finishRounds(first, b.each(first, func(c *Core) []Action {
				own := cfg
				own.Self = c.cfg.Self
				return c.Reconfigure(own)
			}))
			for _, id := range first {
				b.deliverTells(id, []Action{&Tell{}})
			}
			b.installView(nodeIDs{2, 3, 4})
			b.start(t, cfg, 5, 6)
			if len(b.quorateSides(nodeIDs{2, 3, 4, 5, 6})) == 0 {
				t.Errorf("five of six nodes have no quorum: %+v", b.cores[2].Result())
			}
		})
	}
}

// The helper "weighted" returns the configuration of one node in a cluster whose nodes can have different numbers of
// votes. The votes parameter lists the votes of node 1, node 2 and so on.
func weighted(self messaging.NodeID, votes ...uint32) Config {
	cfg := Config{Self: self, Votes: votes[self-1], NodeVotes: map[messaging.NodeID]uint32{}}
	for i, v := range votes {
		cfg.NodeVotes[messaging.NodeID(i+1)] = v
		cfg.ExpectedVotes += v
	}
	return cfg
}

// This test checks that a network split during a reload leaves at most one partition quorate. The reload moves two
// votes from node 3 to node 1. Each run of the test isolates node 3 at a different stage: before the reload,
// before the new quorum rule is proposed, before one of the three confirmations of the rule, or after the last
// confirmation.
func TestNoSplitBrainWhileReloadChangesVotes(t *testing.T) {
	const messages = 5
	for received := range messages + 1 {
		b, all := newTestCluster(), nodeIDs{1, 2, 3}
		for _, id := range all {
			b.start(t, weighted(id, 1, 1, 3), id)
		}
		b.installView(all)
		sent := 0
		receivers := func() nodeIDs {
			if sent++; sent > received {
				return all[:2]
			}
			return all
		}
		b.runRounds(all, b.each(receivers(), func(c *Core) []Action { return c.Reconfigure(weighted(c.cfg.Self, 3, 1, 1)) }), receivers)
		got := b.quorateSides(all[:2], all[2:])
		if len(got) > 1 || received == messages && (len(got) == 0 || got[0][0] != 1) {
			t.Errorf("after %d messages, the quorate partitions are %v", received, got)
		}
	}
}

// This test checks that all nodes count votes in the same way even if one node reloads its configuration late.
// Node 3 starts with an outdated nodelist, which assigns different votes than the nodelist of nodes 1 and 2. Node
// 3 then reloads, and its quorum rule must contain the new votes.
func TestNodeThatReloadsLateAdoptsNewVotes(t *testing.T) {
	b := newTestCluster()
	b.start(t, weighted(1, 3, 1, 1), 1)
	b.start(t, weighted(2, 3, 1, 1), 2)
	b.start(t, weighted(3, 1, 3, 1), 3)
	b.installView(nodeIDs{1, 2, 3})
	b.deliverTells(3, b.cores[3].Reconfigure(weighted(3, 3, 1, 1)))
	if rule := b.cores[3].rule; rule.Voters[1] != 3 || rule.Voters[2] != 1 {
		t.Errorf("node 3 has the rule %+v", rule)
	}
}

// This test checks that new nodes count toward quorum as soon as they start. A reload adds nodes 5 and 6 to the
// nodelist of a four-node cluster, and the two nodes start. The partition {3, 4, 5, 6} must then be quorate.
func TestNodesAddedToNodelistCountTowardQuorum(t *testing.T) {
	b, first := newTestCluster(), nodeIDs{1, 2, 3, 4}
	config := func(id messaging.NodeID, count int) Config {
		cfg := weighted(id, []uint32{1, 1, 1, 1, 1, 1}[:count]...)
		cfg.AutoTieBreaker = true
		return cfg
	}
	for _, id := range first {
		b.start(t, config(id, 4), id)
	}
	b.installView(first)
	b.finishRounds(first, b.each(first, func(c *Core) []Action { return c.Reconfigure(config(c.cfg.Self, 6)) }))
	b.start(t, config(5, 6), 5, 6)
	if len(b.quorateSides(nodeIDs{3, 4, 5, 6})) == 0 {
		t.Errorf("four of six nodes have no quorum: %+v", b.cores[3].Result())
	}
}

func TestAllMembersChooseTheSameOfTwoRulesWithOneID(t *testing.T) {
	a := Rule{ID: RuleID{Ring: 7, Step: 1}, Expected: 2, Voters: map[messaging.NodeID]uint32{5: 1, 8: 1}}
	b := Rule{ID: a.ID, Expected: 2, Voters: map[messaging.NodeID]uint32{9: 1, 10: 1}}
	if first, second := newerRule(a, b), newerRule(b, a); !first.hasSameTerms(second) {
		t.Errorf("one member chooses %v, and another chooses %v", first, second)
	}
}
