// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
)

// This test checks which value a transient attribute of node 3 has after a merge. While node 3 is isolated, the
// attribute is updated on node 3, on a node of the majority, or on both. An empty value in a test case deletes the
// attribute.
func TestAttributeUpdateDuringSplitSurvivesMerge(t *testing.T) {
	for name, tc := range map[string]struct {
		own, peer []string
		want      string
	}{
		"nobody changes it":   {want: "old"},
		"the node changes it": {own: []string{"own"}, want: "own"},
		"the node deletes it": {own: []string{""}},
		"a peer changes it":   {peer: []string{"peer"}, want: "peer"},
		"a peer deletes it":   {peer: []string{""}},
		"both change it":      {own: []string{"own"}, peer: []string{"peer", "peer"}, want: "own"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			n, peer := w.nodes[2], w.nodes[0]
			w.setAttrOf(peer, n, "site", "old")
			w.drain()
			w.isolate(n)
			w.drain()
			for _, value := range tc.own {
				w.setAttrOf(n, n, "site", value)
			}
			for _, value := range tc.peer {
				w.setAttrOf(peer, n, "site", value)
			}
			w.drain()
			w.healAndDrain()
			for _, reader := range w.nodes {
				if got := attrOf(reader, n, "site"); got != tc.want {
					t.Errorf("node%d has the value %q, want %q", reader.id, got, tc.want)
				}
			}
		})
	}
}

func TestRevisionsSurviveEncoding(t *testing.T) {
	want := revisions{
		"1": {"a": {Origin: "x", Count: 2, ByPeer: true}, "b": {Origin: "y", Count: 1, Deleted: true}},
		"2": {"c": {Origin: "z", Count: 3}},
	}
	var got revisions
	if err := decode(encode(want), &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// This test checks that a node does not bring back attributes that were deleted by pattern while it was isolated.
// A resource cleanup deletes fail counts in this way.
func TestAttributeDeletionByPatternSurvivesMerge(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	n, peer := w.nodes[2], w.nodes[0]
	w.setAttrOf(peer, n, "fail-count-db", "1")
	w.setAttrOf(peer, n, "site", "old")
	w.drain()
	w.isolate(n)
	w.drain()
	peer.next++
	up := cib.AttrUpdate{Node: "node3", Name: "^fail-count-", Pattern: true, Delete: true}
	w.handle(peer, &SetAttr{ID: peer.next, Up: attrs.Update{NodeID: "3", AttrUpdate: up}})
	w.drain()
	w.healAndDrain()
	for _, reader := range w.nodes {
		if count, site := attrOf(reader, n, "fail-count-db"), attrOf(reader, n, "site"); count != "" || site != "old" {
			t.Errorf("node%d has the fail count %q and the site %q, want none and %q", reader.id, count, site, "old")
		}
	}
}
