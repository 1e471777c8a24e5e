// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package protocol

import (
	"testing"

	"pgregory.net/rapid"
)

func genRange(t *rapid.T) Range {
	oldest := rapid.Uint8Range(1, 12).Draw(t, "oldest")
	return Range{Version(oldest), Version(rapid.Uint8Range(oldest, oldest+6).Draw(t, "newest"))}
}

// This test checks two properties of protocol version ranges. First, if every pair of nodes has a version in
// common, then all nodes have a version in common. Second, the upper bound of the ranges' intersection is the
// highest version that all nodes support.
func TestPairwiseCompatibleNodesHaveCommonVersion(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := rapid.SliceOfN(rapid.Custom(genRange), 1, 6).Draw(t, "nodes")
		all, byTwos := nodes[0], true
		for i, a := range nodes {
			all = all.And(a)
			for _, b := range nodes[:i] {
				byTwos = byTwos && a.And(b).Valid()
			}
		}
		if all.Valid() != byTwos {
			t.Fatalf("pairwise compatible: %v, intersection: %v", byTwos, all)
		}
		speak := func(v Version) bool {
			for _, n := range nodes {
				if v < n.Oldest || v > n.Newest {
					return false
				}
			}
			return true
		}
		if byTwos && (!speak(all.Newest) || speak(all.Newest+1)) {
			t.Fatalf("%v is not the highest common version", all.Newest)
		}
	})
}

func TestRefusalMessageSaysWhichNodeToUpgrade(t *testing.T) {
	for _, c := range []struct {
		ours, theirs Range
		want         string
	}{
		{Range{1, 2}, Range{3, 4}, "speaks messaging protocol 3..4, this node 1..2: upgrade this node"},
		{Range{3, 4}, Range{1, 2}, "speaks messaging protocol 1..2, this node 3..4: upgrade node3"},
		{Range{1, 2}, Range{2, 3}, ""},
		{Spoken(), Spoken(), ""},
	} {
		if got := c.ours.Refusal("node3", c.theirs); got != c.want {
			t.Errorf("%v meets %v: %q, want %q", c.ours, c.theirs, got, c.want)
		}
	}
}
