// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"

	"github.com/quorate/quorate/transition/graph"
)

// Inherit adds an action to the ledger that is already running but was not fired by this transition. It returns a
// new ID for the action. Until the caller passes that ID to [Ledger.Ended], new plans schedule nothing for the
// action's resource or for related resources.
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
