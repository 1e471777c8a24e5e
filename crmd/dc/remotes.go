// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// The node that holds a connection writes the state of the machine behind it. The DC writes
// what only it knows.

// fenceGuests does so for guests whose container was stopped, or whose host was fenced. The
// graph marks that point by a pseudo event, of which the transition engine says nothing.
func (t *transitions) fenceGuests() {
	r := t.run
	if r == nil || len(r.guests) == 0 {
		return
	}
	known := map[int]bool{}
	r.guests = slices.DeleteFunc(r.guests, func(a *graph.Action) bool {
		if !r.passed(a.ID, known) {
			return false
		}
		t.Log(step.Info, "a guest node is down", "node", a.OnNode)
		t.states.remoteDown(a.OnNode, nil)
		return true
	})
}

// passed reports whether an action is done, or a pseudo event all whose inputs are.
func (r *run) passed(id int, known map[int]bool) bool {
	inputs, pseudo := r.inputs[id]
	if !pseudo {
		return r.ledger.State(id) == replan.Done
	}
	if _, seen := known[id]; !seen {
		known[id] = false
		known[id] = !slices.ContainsFunc(inputs, func(in graph.Input) bool { return !r.passed(in.ActionID, known) })
	}
	return known[id]
}

// noteMaintenance writes which remote nodes enter or leave maintenance. Until the CIB says
// so, each graph has that event, and whoever waits for an empty one waits for ever.
func (t *transitions) noteMaintenance(g *graph.Graph) {
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			for _, m := range a.MaintenanceNodes {
				t.writer.writeStatus("maintenance of "+m.Node, view.RemoteState(m.Node, "node_in_maintenance", map[bool]string{true: "1", false: "0"}[m.InMaintenance]))
			}
		}
	}
}

// endShutdowns withdraws the requests of remote nodes to shut down whose holder is gone:
// nobody would connect them again. One that still wants to asks the next holder. It reports
// whether there were any.
func (t *transitions) endShutdowns() (found bool) {
	for _, name := range t.Remotes() {
		if t.Seen.Attr(name, "shutdown") != "" && len(t.Holders(name)) == 0 && t.backoff.next("shutdown of "+name, t.Now.Mono) == 0 {
			t.writer.setAttr(cib.AttrUpdate{Node: name, Name: "shutdown", Delete: true}, nil)
			found = true
		}
	}
	return found
}
