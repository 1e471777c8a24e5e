// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that deleting an attribute affects only the given node. Both node1 and node2 have an nvpair
// with the same ID. Deleting the nvpair of node2 must not remove the nvpair of node1.
func TestAttributeDeletionAffectsOnlyTheGivenNode(t *testing.T) {
	for _, name := range []string{"link", "it's", `'both" kinds'`} {
		root := document.Empty("")
		first := Place{Scope: ScopeStatus, NodeID: "1", NodeName: "node1", Set: "net", ID: "same", Name: name}
		second := first
		second.NodeID, second.NodeName = "2", "node2"
		for _, p := range []Place{first, second} {
			section, data := p.Update(root, "1")
			root = applyAll(t, root, []cib.Request{{Op: cib.OpModify, Section: section, CanCreate: true, Data: document.Compact(data)}})
		}
		root = applyAll(t, root, []cib.Request{second.Deletion()})
		if a, b := len(Find(root, first)), len(Find(root, second)); a != 1 || b != 0 {
			t.Errorf("%s: node 1 has %d nvpairs and node 2 has %d, want 1 and 0", name, a, b)
		}
	}
}

func TestExistingNodeEntryIsNotCreatedAgain(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="a"/></nodes></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	for _, scope := range []Scope{ScopeNodes, ScopeUtilization} {
		for id, want := range map[string]bool{"1": false, "guest": true} {
			if got := (Place{Scope: scope, NodeID: id, Name: "x"}).NeedsCreate(root); got != want {
				t.Errorf("NeedsCreate for node %s in %s = %t, want %t", id, scope, got, want)
			}
		}
	}
}
