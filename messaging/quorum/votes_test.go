// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"testing"

	"github.com/quorate/quorate/messaging"
)

// This test checks what happens if a member's announcement of its votes is missing after a ring change. That
// member must count as having no votes. The test also omits the announcement of the local node. The local node
// must not forget its own votes in that case, because it has to announce them to the next ring.
func TestMissingVoteAnnouncementCountsAsZero(t *testing.T) {
	ids := []messaging.NodeID{1, 2}
	c, err := New(Config{Self: 1, Votes: 1, ExpectedVotes: 3})
	if err != nil {
		t.Fatal(err)
	}
	one := Info{Votes: 1, Expected: 3}
	c.Synced(4, ids, map[messaging.NodeID]Info{1: one, 2: one})
	if !c.Result().Quorate {
		t.Errorf("two of three: %+v", c.Result())
	}
	c.Synced(8, ids, map[messaging.NodeID]Info{1: one})
	if r := c.Result(); r.Quorate || r.TotalVotes != 1 {
		t.Errorf("without Info from node 2: %+v", r)
	}
	c.Synced(12, ids, map[messaging.NodeID]Info{2: one})
	if c.Info().Votes != 1 {
		t.Errorf("node 1 has forgotten its votes: %+v", c.Info())
	}
}

// This test checks that the expected votes can rise above MaxVotes. Two nodes have MaxVotes each, so neither node
// may be quorate after a split. If the expected votes were capped at MaxVotes, both nodes would be quorate.
func TestNoSplitBrainWhenNodesHaveMaximumVotes(t *testing.T) {
	b := newTestCluster()
	for id := messaging.NodeID(1); id <= 2; id++ {
		c, err := New(Config{Self: id, Votes: MaxVotes, ExpectedVotes: MaxVotes})
		if err != nil {
			t.Fatal(err)
		}
		b.cores[id], b.views[id] = c, []messaging.NodeID{id}
	}
	both := []messaging.NodeID{1, 2}
	b.installView(both)
	b.installView(both) // announce the raised expected votes
	b.installView(both[:1])
	b.installView(both[1:])
	if one, two := b.cores[1].Result(), b.cores[2].Result(); one.Quorate || two.Quorate || one.ExpectedVotes != 2*MaxVotes {
		t.Errorf("half of the votes are enough: %+v, %+v", one, two)
	}
}
