// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// This test checks that a new plan postpones the fencing of a remote node only while its own connection runs migrate_from.
func TestFencingOfRemoteNodeWaitsForItsReconnection(t *testing.T) {
	graphWith := func(a *graph.Action) *graph.Graph {
		return &graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{a}}}}
	}
	for _, tc := range []struct {
		connection, operation string
		wantsFencing          bool
	}{
		{"far", "migrate_from", false},
		{"far", "start", true},
		{"other", "migrate_from", true},
	} {
		root := ownCIB(t, "node n1\nprimitive far ocf:pacemaker:remote\nprimitive other ocf:pacemaker:remote")
		ledger := replan.NewLedger(graphWith(&graph.Action{
			ID: 1, Kind: graph.RscOp, Operation: tc.operation, OperationKey: tc.connection + "_" + tc.operation + "_0", OnNode: "n1",
			Primitive: &graph.Primitive{ID: tc.connection, Class: "ocf", Provider: "pacemaker", Type: "remote"},
		}))
		ledger.Fired(1, graph.Key{ActionID: 1, TransitionID: 2, UUID: "11111111-2222-3333-4444-555555555555"}, root)
		ledger.Show(root)
		plan := ledger.Next(root, graphWith(&graph.Action{ID: 1, Kind: graph.CrmEvent, Operation: "stonith", OnNode: "far"}))
		if fences := anyHas(namesOf(firstActions(t, plan.Graph, plan.Running)), "stonith"); fences != tc.wantsFencing {
			t.Errorf("during the %s of %s, the plan fences far: %v, want %v", tc.operation, tc.connection, fences, tc.wantsFencing)
		}
	}
}
