// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// planWithPrerequisites schedules a cluster of two nodes and returns the graph. The map
// "recorded" gives, for each resource ID, the prerequisites to store in that resource's
// history entries. If edit is not nil, it can then modify each history entry before the
// scheduler runs.
func planWithPrerequisites(t *testing.T, text string, recorded map[string]string, edit func(op *etree.Element)) *graph.Graph {
	t.Helper()
	root, err := terse.CIB("option dc-version=2.1.5-quorate stonith-enabled=false\nnode n1\nnode n2\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	for op := range document.All(root, "lrm_rsc_op") {
		status.SetPrerequisites(op, recorded[document.ID(op.Parent())])
		if edit != nil {
			edit(op)
		}
	}
	res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return res.Graph
}

// prerequisitesIn returns the prerequisites that a graph passes to the operations of each resource.
func prerequisitesIn(g *graph.Graph) map[string]string {
	lists := map[string]string{}
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Attr(status.PrerequisitesParam) != "" {
			lists[status.StripInstance(a.Primitive.ID)] = a.Attr(status.PrerequisitesParam)
		}
	}
	return lists
}

// This test checks that removed resources stop in the order that their former constraints
// required. Each case starts the resources with one configuration. It then removes some of
// them from the configuration, keeps their operation history, and runs the scheduler.
func TestRemovedResourcesStopInTheirFormerOrder(t *testing.T) {
	const (
		pair    = "primitive a\nprimitive b\n"
		apart   = "ran n1 a start\nran n2 b start\n"
		stopped = " meta.target-role=Stopped\n"
	)
	for title, c := range map[string]struct {
		before, after, first, then string
		isUnordered                bool
	}{
		"group":                {"group g\n  primitive a\n  primitive b\n", "ran n1 a start\nran n1 b start\n", "b_stop_0@n1", "a_stop_0@n1", false},
		"order":                {pair + "order o a b\n", apart, "b_stop_0@n2", "a_stop_0@n1", false},
		"removed dependent":    {pair + "order o a b\n", "primitive a" + stopped + apart, "b_stop_0@n2", "a_stop_0@n1", false},
		"removed prerequisite": {pair + "order o a b\n", "primitive b" + stopped + apart, "b_stop_0@n2", "a_stop_0@n1", false},
		"indirect order": {
			pair + "primitive m\norder o a m\norder p m b\n", "primitive m\nran n1 m start\n" + apart, "b_stop_0@n2", "a_stop_0@n1", false,
		},
		"promoted prerequisite": {
			"clone c meta.promotable=true\n  primitive a\nprimitive b\norder o c b first-action=promote then-action=start\n",
			"ran n1 a promote\nran n2 b start\n", "b_stop_0@n2", "a_demote_0@n1", false,
		},
		"dependent that may be promoted meanwhile": {
			"primitive a\nclone c meta.promotable=true\n  primitive b\norder o a c then-action=promote\n",
			apart, "b_stop_0@n2", "a_stop_0@n1", false,
		},
		"ordered clone": {
			"clone c meta.ordered=true\n  group g\n    primitive a\n    primitive b\n",
			"ran n1 a start\nran n1 b start\nran n2 a start\nran n2 b start\n", "b_stop_0@n1", "a_stop_0@n1", false,
		},
		"migrating prerequisite": {
			pair + "order o a b\n", "primitive a meta.allow-migrate=true\nlocation l a n1 -INFINITY\n" + apart,
			"b_stop_0@n2", "a_migrate_to_0@n1", false,
		},
		"no order":           {pair, apart, "b_stop_0@n2", "a_stop_0@n1", true},
		"asymmetrical order": {pair + "order o a b symmetrical=false\n", apart, "b_stop_0@n2", "a_stop_0@n1", true},
		"only the order is removed": {
			pair + "order o a b\n", "primitive a" + stopped + "primitive b" + stopped + apart + "ran n1 other start\n",
			"b_stop_0@n2", "a_stop_0@n1", true,
		},
	} {
		t.Run(title, func(t *testing.T) {
			recorded := prerequisitesIn(planWithPrerequisites(t, c.before, nil, nil))
			w := waitingGraphOf(planWithPrerequisites(t, c.after, recorded, nil))
			if !c.isUnordered {
				w.checkOrder(t, c.first, c.then)
			} else if w[c.first] == nil || w[c.then] == nil || w.waits(c.then, c.first, map[string]bool{}) {
				t.Errorf("%s and %s should both run, in any order: %v", c.first, c.then, w)
			}
		})
	}
}

// This test checks the history entry of a stop action. Like the entry of the start action, it must list the orderings
// that involve removed resources. The history entry of the pending stop replaces the entry of the start, and a later
// plan must still be able to find those orderings.
func TestHistoryKeepsOrderingsOfRemovedResourcesWhileTheyStop(t *testing.T) {
	const history = "ran n1 a start\nran n1 b monitor rc=7\nran n2 b start\nran n2 a monitor rc=7\n"
	for _, kept := range []string{"", "primitive a\n", "primitive b meta.target-role=Stopped\n"} {
		g := planWithPrerequisites(t, kept+history, map[string]string{"b": "stop/a/stop"}, nil)
		if got := prerequisitesIn(g)["b"]; got != "stop/a/stop" {
			t.Errorf("with the configuration %q, the stop of b records %q, want the stop of a", kept, got)
		}
	}
}

// This test checks that the scheduler ignores prerequisites that were recorded by an earlier
// operation. When a history entry is overwritten, attributes that the new operation does not
// set are left in place. The entry can therefore still hold the old operation's prerequisites.
func TestStalePrerequisitesInHistoryAreIgnored(t *testing.T) {
	overwrite := func(op *etree.Element) {
		document.Set(op, "transition-key", "9"+document.Get(op, "transition-key"))
	}
	w := waitingGraphOf(planWithPrerequisites(t, "ran n1 a start\nran n2 b start\n", map[string]string{"b": "stop/a/stop"}, overwrite))
	if inputs := w["a_stop_0@n1"]; inputs == nil || len(inputs) > 0 {
		t.Errorf("the stop of a should wait for nothing: %v", w)
	}
}

func TestContradictoryRecordedOrdersDoNotCreateCycle(t *testing.T) {
	w := waitingGraphOf(planWithPrerequisites(t, "ran n1 a start\nran n2 b start\n", map[string]string{"a": "stop/b/stop", "b": "stop/a/stop"}, nil))
	if len(w["a_stop_0@n1"])+len(w["b_stop_0@n2"]) != 1 {
		t.Errorf("exactly one stop should wait for the other: %v", w)
	}
}

func TestDeletedGroupWithManyMembersStopsInOrder(t *testing.T) {
	const size = 100
	var group, history strings.Builder
	for i := range size {
		fmt.Fprintf(&group, "  primitive r%d\n", i)
		fmt.Fprintf(&history, "ran n1 r%d start\n", i)
	}
	recorded := prerequisitesIn(planWithPrerequisites(t, "group g\n"+group.String(), nil, nil))
	if n := len(strings.Fields(recorded["r99"])); n != 64 {
		t.Errorf("the last member records %d prerequisites, want 64", n)
	}
	w := waitingGraphOf(planWithPrerequisites(t, history.String(), recorded, nil))
	for i := 1; i < size; i++ {
		w.checkOrder(t, fmt.Sprintf("r%d_stop_0@n1", i), fmt.Sprintf("r%d_stop_0@n1", i-1))
	}
}
