// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// Inherit makes the ledger track a running action that the current transition did not fire. It assigns a new ID to
// the action and returns that ID. When the action finishes, the caller must pass the ID to [Ledger.Ended]. Until
// then, new plans contain no new actions for the action's resource or for related resources.
func (l *Ledger) Inherit(a *graph.Action) int {
	a.ID = 1
	for id := range l.acts {
		a.ID = max(a.ID, id+1)
	}
	s := &graph.Synapse{Actions: []*graph.Action{a}}
	g := *l.graph // copy the graph, because the transition engine may still read the original
	g.Synapses = append(slices.Clip(g.Synapses), s)
	l.graph = &g
	l.acts[a.ID] = &trackedAction{
		src:            a,
		syn:            s,
		state:          Running,
		outcomeUnknown: true,
		key:            graph.Key{ActionID: a.ID, UUID: "inherited"},
	}
	return a.ID
}
