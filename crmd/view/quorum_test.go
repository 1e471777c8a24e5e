// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"testing"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

func TestQuorumOfAFormerRingIsNotCurrent(t *testing.T) {
	c := New(Config{NewID: func() string { return "id" }}, step.Time{})
	c.Quorum = messaging.QuorumView{Quorate: true, Ring: messaging.RingID{Seq: 4}}
	for ring, want := range map[uint64]bool{4: true, 8: false} {
		if c.Ring.Seq = ring; c.HasCurrentQuorum() != want || c.MayRunResources() != want {
			t.Errorf("in ring %d, the quorum of ring 4 counts: %t", ring, !want)
		}
	}
}

func TestOnlyABlockingMajorityExcludesOtherPartitions(t *testing.T) {
	for name, tc := range map[string]struct {
		counted          messaging.NodeID // the nodes up to this ID count
		expected, quorum uint32
		want             bool
	}{
		"two of three":           {2, 3, 2, true},
		"one of three":           {1, 3, 2, false},
		"half of four":           {2, 4, 3, false},
		"one node of two_node":   {1, 2, 1, false},
		"both nodes of two_node": {2, 2, 1, true},
		"lowered quorum":         {3, 4, 1, false},
	} {
		c := New(Config{NewID: func() string { return "id" }}, step.Time{})
		c.Quorum = messaging.QuorumView{ExpectedVotes: tc.expected, Quorum: tc.quorum}
		for id := range tc.expected {
			c.Quorum.Nodes = append(c.Quorum.Nodes, messaging.Node{ID: messaging.NodeID(id + 1), Votes: 1})
		}
		if got := c.ExcludesOthers(func(id messaging.NodeID) bool { return id <= tc.counted }); got != tc.want {
			t.Errorf("%s: ExcludesOthers = %t, want %t", name, got, tc.want)
		}
	}
}
