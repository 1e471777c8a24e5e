// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package conformance is a test suite for implementations of [transition.Engine]. It is run against
// both the in-process engine and the gRPC client.
package conformance

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// Run runs the suite. It calls the given function to create a new engine for each test.
func Run(t *testing.T, open func(t *testing.T) transition.Engine) {
	t.Helper()
	for name, test := range map[string]func(*testing.T, transition.Engine){
		"a run completes":                           testCompletion,
		"an abort ends a run":                       testAbort,
		"an invalid graph is rejected":              testInvalidGraph,
		"a second run ends the first":               testSecondRun,
		"a failure is reported with its reason":     testFailure,
		"Next returns when its context is canceled": testCancellation,
		"a running action is not fired again":       testRunningAction,
		"a per-node limit is enforced":              testNodeLimit,
	} {
		t.Run(name, func(t *testing.T) { test(t, open(t)) })
	}
}

// startThenMonitorGraph returns a transition graph with a start action followed by a monitor
// action.
func startThenMonitorGraph() *graph.Graph {
	start := &graph.Action{
		ID: 1, Kind: graph.RscOp, Operation: "start", OperationKey: "a_start_0", OnNode: "n1", OnNodeUUID: "1",
		Primitive:  &graph.Primitive{ID: "a", Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
		Attributes: []graph.Attr{{Name: "CRM_meta_timeout", Value: "20000"}},
	}
	monitor := &graph.Action{
		ID:           2,
		Kind:         graph.RscOp,
		Operation:    "monitor",
		OperationKey: "a_monitor_10000",
		OnNode:       "n1",
		OnNodeUUID:   "1",
		Primitive:    start.Primitive,
		Attributes: []graph.Attr{
			{Name: "CRM_meta_interval", Value: "10000"},
			{Name: "CRM_meta_timeout", Value: "20000"},
		},
	}
	in := graph.Input{
		ActionID:     1,
		Kind:         graph.RscOp,
		Operation:    "start",
		OperationKey: "a_start_0",
		OnNode:       "n1",
		OnNodeUUID:   "1",
	}
	return &graph.Graph{
		Attributes: []graph.Attr{{Name: "cluster-delay", Value: "60s"}, {Name: "transition_id", Value: "4"}},
		Synapses: []*graph.Synapse{
			{ID: 0, Actions: []*graph.Action{start}},
			{ID: 1, Actions: []*graph.Action{monitor}, Inputs: []graph.Input{in}},
		},
	}
}

func begin(t *testing.T, e transition.Engine, g *graph.Graph) transition.Run {
	t.Helper()
	r, err := e.Begin(t.Context(), g, transition.Options{MigrationLimit: -1})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func wantFire(t *testing.T, r transition.Run) *graph.Action {
	t.Helper()
	s, err := r.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	f, ok := s.(*transition.Fire)
	if !ok {
		t.Fatalf("got %T, want *transition.Fire", s)
	}
	return f.Action
}

func wantDone(t *testing.T, r transition.Run) *transition.Done {
	t.Helper()
	s, err := r.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	d, ok := s.(*transition.Done)
	if !ok {
		t.Fatalf("got %T, want *transition.Done", s)
	}
	return d
}

func confirm(t *testing.T, r transition.Run, c transition.Confirm) {
	t.Helper()
	if err := r.Confirm(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

func testCompletion(t *testing.T, e transition.Engine) {
	g := startThenMonitorGraph()
	r := begin(t, e, g)
	if a := wantFire(t, r); a != g.Synapses[0].Actions[0] {
		t.Fatalf("fired %+v, want the first action of the graph", a)
	}
	confirm(t, r, transition.Confirm{ActionID: 1})
	if a := wantFire(t, r); a.ID != 2 {
		t.Fatalf("fired %d", a.ID)
	}
	confirm(t, r, transition.Confirm{ActionID: 2})
	if d := wantDone(t, r); !d.Complete || d.Aborted || d.Status != "Complete" || d.Completed != 2 ||
		d.Follow != transition.FollowDone {
		t.Errorf("%+v", *d)
	}
	if _, err := r.Next(t.Context()); !errors.Is(err, transition.ErrClosed) {
		t.Errorf("Next after Done returned %v, want ErrClosed", err)
	}
}

func testAbort(t *testing.T, e transition.Engine) {
	r := begin(t, e, startThenMonitorGraph())
	wantFire(t, r)
	if err := r.Abort(t.Context(), transition.Abort{
		Priority: transition.Infinity, Follow: transition.FollowRestart,
		Why: "because",
	}); err != nil {
		t.Fatal(err)
	}
	confirm(t, r, transition.Confirm{ActionID: 1})
	d := wantDone(t, r)
	if d.Complete || !d.Aborted || d.Why != "because" || d.Follow != transition.FollowRestart ||
		d.Status != "Stopped" ||
		d.Skipped != 1 {
		t.Errorf("%+v", *d)
	}
}

func testInvalidGraph(t *testing.T, e transition.Engine) {
	g := startThenMonitorGraph()
	g.Synapses[1].Actions[0].ID = 1
	if _, err := e.Begin(t.Context(), g, transition.Options{}); !errors.Is(err, transition.ErrInvalid) {
		t.Errorf("got %v", err)
	}
}

func testSecondRun(t *testing.T, e transition.Engine) {
	one := begin(t, e, startThenMonitorGraph())
	wantFire(t, one)
	two := begin(t, e, startThenMonitorGraph())
	if _, err := one.Next(t.Context()); !errors.Is(err, transition.ErrClosed) {
		t.Errorf("Next on the first run returned %v, want ErrClosed", err)
	}
	if a := wantFire(t, two); a.ID != 1 {
		t.Errorf("the second transition fired action %d", a.ID)
	}
}

func testFailure(t *testing.T, e transition.Engine) {
	r := begin(t, e, startThenMonitorGraph())
	wantFire(t, r)
	confirm(t, r, transition.Confirm{ActionID: 1, Failed: true})
	d := wantDone(t, r)
	if d.Complete || d.Why != "a_start_0 failed" || d.Incomplete != 1 || d.Follow != transition.FollowRestart {
		t.Errorf("%+v", *d)
	}
}

func testRunningAction(t *testing.T, e transition.Engine) {
	opts := transition.Options{MigrationLimit: -1, Running: []transition.Running{{ActionID: 1, For: time.Second}}}
	r, err := e.Begin(t.Context(), startThenMonitorGraph(), opts)
	if err != nil {
		t.Fatal(err)
	}
	confirm(t, r, transition.Confirm{ActionID: 1})
	if a := wantFire(t, r); a.ID != 2 {
		t.Fatalf("fired %d", a.ID)
	}
	opts.Running[0].ActionID = 77
	if _, err := e.Begin(t.Context(), startThenMonitorGraph(), opts); !errors.Is(err, transition.ErrInvalid) {
		t.Errorf("Begin with an unknown running action returned %v, want ErrInvalid", err)
	}
}

func testNodeLimit(t *testing.T, e transition.Engine) {
	g := startThenMonitorGraph()
	g.Synapses[1].Inputs = nil
	r, err := e.Begin(t.Context(), g, transition.Options{MigrationLimit: -1, NodeLimits: map[string]int{"n1": 1}})
	if err != nil {
		t.Fatal(err)
	}
	wantFire(t, r)
	confirm(t, r, transition.Confirm{ActionID: 1, Failed: true})
	if d := wantDone(t, r); d.Completed != 1 {
		t.Errorf("both actions were fired despite the node limit: %+v", *d)
	}
}

func testCancellation(t *testing.T, e transition.Engine) {
	r := begin(t, e, startThenMonitorGraph())
	wantFire(t, r)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := r.Next(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
