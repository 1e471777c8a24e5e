// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"testing"

	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

func TestConnectionAttemptDoesNotCountTowardBatchLimit(t *testing.T) {
	g := &graph.Graph{}
	for id, agent := range []string{"remote", "Dummy", "Dummy"} {
		a := &graph.Action{ID: id, Kind: graph.RscOp, Operation: "start", OnNode: "n1"}
		a.Primitive = &graph.Primitive{Class: "ocf", Provider: "pacemaker", Type: agent}
		g.Synapses = append(g.Synapses, &graph.Synapse{ID: id, Actions: []*graph.Action{a}})
	}
	for _, running := range [][]transition.Running{nil, {{ActionID: 0}}} {
		m, err := New(g, transition.Options{BatchLimit: 1, Running: running})
		if err != nil {
			t.Fatal(err)
		}
		m.Start(0)
		for id, want := range []int{2, 1, 1} {
			if got := len(m.InFlight()); got != want {
				t.Fatalf("%d actions are in flight before the result of action %d, want %d", got, id, want)
			}
			if _, err := m.Confirm(0, transition.Confirm{ActionID: id}); err != nil {
				t.Fatal(err)
			}
		}
	}
}
