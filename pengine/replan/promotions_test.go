// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// The galera agent gives the other nodes their promotion scores while it is still promoting the first instance. Those
// nodes refuse to join unless the status already shows a promoted instance, so their promotions must not begin yet.
func TestNewPromotionWaitsForRunningPromotionOfSameClone(t *testing.T) {
	action := func(operation, resource, node string) graph.Action {
		return graph.Action{
			Kind: graph.RscOp, Operation: operation, OperationKey: resource + "_" + operation + "_0", OnNode: node,
			Primitive: &graph.Primitive{ID: resource, Class: "ocf", Provider: "pacemaker", Type: "Stateful"},
		}
	}
	graphWith := func(actions ...graph.Action) *graph.Graph {
		g := &graph.Graph{}
		for i, a := range actions {
			a.ID = i + 1
			g.Synapses = append(g.Synapses, &graph.Synapse{ID: i, Actions: []*graph.Action{&a}})
		}
		return g
	}
	first, second := action("promote", "db", "n1"), action("promote", "db", "n2")
	for _, tc := range []struct {
		name     string
		former   []graph.Action // the first action is running
		next     graph.Action
		finished bool // whether the running action ends during the scheduler run
		waits    bool
	}{
		{name: "another instance", former: []graph.Action{first}, next: second, waits: true},
		{
			name:   "another instance of a unique clone",
			former: []graph.Action{action("promote", "db:0", "n1")}, next: action("promote", "db:1", "n2"), waits: true,
		},
		{name: "the first promotion has ended", former: []graph.Action{first}, next: second, finished: true},
		{name: "both promotions were planned together", former: []graph.Action{first, second}, next: second},
		{name: "another clone", former: []graph.Action{first}, next: action("promote", "cache", "n2")},
		{name: "another operation", former: []graph.Action{first}, next: action("stop", "db", "n2")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root := ownCIB(t, "node n1\nnode n2\nprimitive db\nprimitive cache")
			ledger := replan.NewLedger(graphWith(tc.former...))
			ledger.Fired(1, graph.Key{ActionID: 1, TransitionID: 2, UUID: "11111111-2222-3333-4444-555555555555"}, root)
			ledger.Show(root)
			if tc.finished {
				ledger.Ended(1, false)
			}
			plan := ledger.Next(root, graphWith(tc.former[0], tc.next))
			fired := namesOf(firstActions(t, plan.Graph, plan.Running))
			if waits := !anyHas(fired, "on n2"); waits != tc.waits {
				t.Fatalf("the plan fires %q; the action on n2 waits: %t, want %t", fired, waits, tc.waits)
			}
			if tc.waits && !plan.Ledger.Ended(plan.Running[0].ID, false) {
				t.Error("the end of the first promotion does not request another plan")
			}
		})
	}
}
