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

// The cluster node that runs the connection to a remote node also writes the remote node's state. The DC writes
// only the facts that this cluster node cannot know.

// markGuestsDown marks a guest node as down once its container has stopped or its host has been fenced. The graph
// represents that moment with a pseudo event. The transition engine does not report pseudo events, so the method
// checks whether all actions that the pseudo event depends on are done.
func (t *transitions) markGuestsDown() {
	r := t.run
	if r == nil || len(r.guests) == 0 {
		return
	}
	known := map[int]bool{}
	r.guests = slices.DeleteFunc(r.guests, func(a *graph.Action) bool {
		if !r.isDone(a.ID, known) {
			return false
		}
		t.Log(step.Info, "a guest node is down", "node", a.OnNode)
		t.states.markRemoteDown(a.OnNode, nil)
		r.unseenDown = append(r.unseenDown, a.OnNode)
		return true
	})
}

// isDone reports whether an action is done. A pseudo event is done when all of
// its inputs are done.
func (r *run) isDone(id int, known map[int]bool) bool {
	inputs := r.prerequisites[id]
	if a := r.actions[id]; a == nil || a.Kind != graph.PseudoEvent {
		return r.ledger.State(id) == replan.Done
	}
	if _, seen := known[id]; !seen {
		known[id] = false
		known[id] = !slices.ContainsFunc(inputs, func(in graph.Input) bool { return !r.isDone(in.ActionID, known) })
	}
	return known[id]
}

// noteMaintenance records which remote nodes enter or leave maintenance. Without this
// record, every graph would repeat the maintenance event, and a client that waits for an
// empty graph would wait forever.
func (t *transitions) noteMaintenance(g *graph.Graph) {
	for _, s := range g.Synapses {
		for _, a := range s.Actions {
			for _, m := range a.MaintenanceNodes {
				flag := "0"
				if m.InMaintenance {
					flag = "1"
				}
				t.writer.writeStatus("maintenance of "+m.Node, view.RemoteState(m.Node, "node_in_maintenance", flag))
			}
		}
	}
}

// clearRemoteShutdowns deletes the shutdown requests of remote nodes that have lost their
// connection, because such a node would otherwise never be reconnected. A node that still wants
// to shut down repeats its request on the next connection. clearRemoteShutdowns reports whether
// it deleted any request.
func (t *transitions) clearRemoteShutdowns() (found bool) {
	for _, name := range t.Remotes() {
		if t.Seen.Attr(name, "shutdown") != "" && len(t.Holders(name)) == 0 && t.backoff.next("shutdown of "+name, t.Now.Mono) == 0 {
			t.writer.setAttr(cib.AttrUpdate{Node: name, Name: "shutdown", Delete: true}, nil)
			found = true
		}
	}
	return found
}
