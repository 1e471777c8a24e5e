// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// runTransition simulates one transition, and returns its graph and the resulting CIB.
func runTransition(t *testing.T, root *etree.Element) (*graph.Graph, *etree.Element) {
	t.Helper()
	rep, err := simulate.Simulate(root, simulate.Options{Now: testTime, Simulate: true})
	if err != nil || !rep.Complete {
		t.Fatalf("the transition did not complete: %v\n%s", err, rep.Text)
	}
	return rep.Result.Graph, rep.Output
}

// chainOf returns the resource actions of a graph, apart from notifications. It fails the test
// unless each of them waits for the previous one.
func chainOf(t *testing.T, g *graph.Graph) string {
	t.Helper()
	synapses := map[int]*graph.Synapse{}
	var actions []*graph.Action
	for _, s := range g.Synapses {
		a := s.Actions[0]
		synapses[a.ID] = s
		if a.Kind == graph.RscOp && a.Operation != "notify" && a.Operation != "monitor" {
			actions = append(actions, a)
		}
	}
	var waits func(then, first int) bool
	waits = func(then, first int) bool {
		return slices.ContainsFunc(synapses[then].Inputs, func(in graph.Input) bool {
			return in.ActionID == first || waits(in.ActionID, first)
		})
	}
	slices.SortFunc(actions, func(a, b *graph.Action) int {
		if waits(a.ID, b.ID) {
			return 1
		}
		if !waits(b.ID, a.ID) {
			t.Errorf("%s and %s are not ordered", a.OperationKey, b.OperationKey)
		}
		return -1
	})
	var names []string
	for _, a := range actions {
		names = append(names, a.Operation+" "+a.Primitive.ID)
	}
	return strings.Join(names, ", ")
}

func TestBundleIsPromotedOnlyWhilePrerequisiteRuns(t *testing.T) {
	for _, notify := range []string{"false", "true"} {
		t.Run("notify="+notify, func(t *testing.T) {
			root, err := terse.CIB(`option fencing-enabled=false dc-version=2.1.5-quorate
node n1 transient.master-p=5
primitive a meta.target-role=Started params.x=1
bundle b podman.image=i podman.promoted-max=1 network.control-port=9999 meta.notify=` + notify + `
  primitive p meta.container-attribute-target=host
order o a b first-action=start then-action=promote`)
			if err != nil {
				t.Fatal(err)
			}
			for range 3 {
				_, root = runTransition(t, root)
			}
			for _, step := range []struct{ pair, value, want string }{
				{"a-params-x", "1", ""},
				{"a-params-x", "2", "demote p, stop a, start a, promote p"},
				{"a-meta-target-role", "Stopped", "demote p, stop a"},
				{"a-meta-target-role", "Stopped", ""},
				{"a-meta-target-role", "Started", "start a, promote p"},
			} {
				document.Set(document.ByID(root, "nvpair", step.pair), "value", step.value)
				var g *graph.Graph
				g, root = runTransition(t, root)
				if got := chainOf(t, g); got != step.want {
					t.Errorf("with %s=%s: got %q, want %q", step.pair, step.value, got, step.want)
				}
			}
		})
	}
}
