// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan_test

import (
	"testing"

	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// This test checks that a new plan postpones the fencing of a remote node while that node's
// connection resource is running a migrate_from. Neither a start of the connection nor the
// migration of another node's connection may delay the fencing.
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

// This test checks that a migration does not begin while its target node is going down. A
// running action of the previous transition is fencing the target or stopping the connection
// to it, and the new graph does not contain that action. The migrate_from on the target has to
// wait for another plan, so the migrate_to must wait too.
func TestMigrationDoesNotBeginWhileTargetIsGoingDown(t *testing.T) {
	stopOf := func(connection string) *graph.Action {
		return &graph.Action{
			ID: 1, Kind: graph.RscOp, Operation: "stop", OperationKey: connection + "_stop_0", OnNode: "n1",
			Primitive: &graph.Primitive{ID: connection, Class: "ocf", Provider: "pacemaker", Type: "remote"},
		}
	}
	for _, tc := range []struct {
		name, target, router string
		running              *graph.Action
		wantsMigration       bool
	}{
		{"control with another connection", "far", "n1", stopOf("other"), true},
		{"the connection stops", "far", "n1", stopOf("far"), false},
		{"the node is fenced", "n2", "", &graph.Action{ID: 1, Kind: graph.CrmEvent, Operation: "stonith", OnNode: "n2"}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root := ownCIB(t, "node n1\nnode n2\nprimitive far ocf:pacemaker:remote\nprimitive other ocf:pacemaker:remote\nprimitive vm")
			ledger := replan.NewLedger(&graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{tc.running}}}})
			ledger.Fired(1, graph.Key{ActionID: 1, TransitionID: 2, UUID: "11111111-2222-3333-4444-555555555555"}, root)
			ledger.Show(root)
			step := func(id int, operation, node, router string) []*graph.Action {
				return []*graph.Action{{
					ID: id, Kind: graph.RscOp, Operation: operation, OperationKey: "vm_" + operation + "_0", OnNode: node, RouterNode: router,
					Primitive:  &graph.Primitive{ID: "vm", Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
					Attributes: []graph.Attr{{Name: "CRM_meta_migrate_target", Value: tc.target}},
				}}
			}
			plan := ledger.Next(root, &graph.Graph{Synapses: []*graph.Synapse{
				{Actions: step(1, "migrate_to", "n1", "")},
				{ID: 1, Actions: step(2, "migrate_from", tc.target, tc.router), Inputs: []graph.Input{{ActionID: 1}}},
			}})
			if migrates := anyHas(namesOf(firstActions(t, plan.Graph, plan.Running)), "migrate_to"); migrates != tc.wantsMigration {
				t.Errorf("the migration begins: %v, want %v", migrates, tc.wantsMigration)
			}
		})
	}
}
