// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// BenchmarkNext measures how long it takes to replace a large transition with a new plan. The transition starts
// and monitors 1000 clones on 16 nodes, and 16 of its start actions are in progress.
func BenchmarkNext(b *testing.B) {
	const nodes, resources = 16, 1000
	g := &graph.Graph{}
	var text strings.Builder
	for r := range resources {
		name := fmt.Sprintf("r%d", r)
		fmt.Fprintf(&text, `<clone id="c%d"><primitive id="%s" class="ocf" provider="pacemaker" type="Dummy"/></clone>`, r, name)
		for n := range nodes {
			id := 2 * (r*nodes + n)
			start := &graph.Action{ID: id, Kind: graph.RscOp, Operation: "start", OnNode: fmt.Sprintf("n%d", n), Primitive: &graph.Primitive{ID: name}}
			monitor := &graph.Action{
				ID: id + 1, Kind: graph.RscOp, Operation: "monitor", OnNode: start.OnNode, Primitive: start.Primitive,
				Attributes: []graph.Attr{{Name: "CRM_meta_interval", Value: "10000"}},
			}
			g.Synapses = append(g.Synapses, &graph.Synapse{ID: id, Actions: []*graph.Action{start}},
				&graph.Synapse{ID: id + 1, Actions: []*graph.Action{monitor}, Inputs: []graph.Input{{ActionID: id}}})
		}
	}
	cib, err := document.Parse([]byte("<cib><configuration><resources>" + text.String() + "</resources></configuration><status/></cib>"))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		l := NewLedger(g)
		for n := range nodes {
			l.Fired(2*n, graph.Key{ActionID: 2 * n}, cib)
		}
		l.Show(cib)
		if p := l.Next(cib, g); len(p.Running) != nodes || len(p.Held) > 0 {
			b.Fatalf("%d are running, %v held", len(p.Running), p.Held)
		}
	}
}
