// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
)

func TestAbsentNodeKeepsItsStateWhenRenumbered(t *testing.T) {
	const text = `<cib><configuration><nodes>
<node id="1" uname="up"/><node id="2" uname="stopped"/><node id="3" uname="lost"/></nodes></configuration><status>
<node_state id="1" uname="up" in_ccm="true" expected="member"/>
<node_state id="2" uname="stopped" in_ccm="false" expected="down"/>
<node_state id="3" uname="lost" in_ccm="false" expected="member"/></status></cib>`
	// Each key is a new nodelist: the node names in order of their IDs, starting at 1.
	for names, want := range map[string]map[string]string{
		"up stopped lost":      {},
		"renamed stopped lost": {},
		"up new lost":          {},
		"up stopped new":       {"3": "4000000001"},
		"up stopped new lost":  {"3": "4"},
		"up lost stopped":      {"2": "3", "3": "2"},
		"up lost new":          {"2": "4000000001", "3": "2"},
	} {
		root, err := document.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		v := view.New(view.Config{NewID: func() string { return "id" }}, step.Time{})
		v.Root = root
		v.ReadOptions()
		var ring messaging.QuorumView
		for i, name := range strings.Fields(names) {
			ring.Nodes = append(ring.Nodes, messaging.Node{ID: messaging.NodeID(i + 1), Name: name, Member: i == 0})
		}
		v.Peers.SetView(ring)
		if diff := cmp.Diff(want, displacedNodes(v)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", names, diff)
		}
	}
}
