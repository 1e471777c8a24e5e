// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// graphOf returns a graph of independent actions, which it numbers from 1.
func graphOf(actions ...graph.Action) *graph.Graph {
	g := &graph.Graph{}
	for i, a := range actions {
		a.ID = i + 1
		g.Synapses = append(g.Synapses, &graph.Synapse{ID: i, Actions: []*graph.Action{&a}})
	}
	return g
}

func TestTerminatedTransitionIsPlannedAgainWithBackoff(t *testing.T) {
	d := controllerWith(t, "")
	var got []time.Duration
	for _, status := range []string{"Terminated", "Terminated", "Terminated", "Complete", "Terminated"} {
		d.transitions.startTransition(graphOf(), pengine.Reply{}, nil)
		d.Step(&transition.Done{Status: status})
		for _, timer := range actionsOf[step.SetTimer](d.Take()) {
			if timer.Name == timerRecheck {
				got = append(got, timer.At-d.Now.Mono)
			}
		}
	}
	want := []time.Duration{2 * time.Second, 4 * time.Second, 8 * time.Second, 15 * time.Minute, 2 * time.Second}
	if !slices.Equal(got, want) {
		t.Errorf("the next scheduler runs follow after %v, want %v", got, want)
	}
}

// This test checks that the answer to a CIB write confirms the right action. Some actions are confirmed only when
// such an answer arrives. By then, a new plan might have given the action's ID to a different action.
func TestLateCIBReplyConfirmsTheRightAction(t *testing.T) {
	web := &graph.Primitive{ID: "web"}
	fence := graph.Action{Kind: graph.CrmEvent, Operation: "stonith", OnNode: "node3", OnNodeUUID: "3"}
	fire := func(d *Controller, a *graph.Action) { d.Step(&transition.Fire{Action: a}) }
	// fireFencing starts a fencing action, lets it succeed, and starts the CIB write that
	// precedes the action's confirmation.
	fireFencing := func(d *Controller, a *graph.Action) {
		fire(d, a)
		confirm := d.transitions.confirmFencingLater(fencing.Event{Target: "node3", Action: "reboot"})
		d.writer.eraseHistory("3", confirm)
	}
	for name, tc := range map[string]struct {
		action graph.Action
		fire   func(*Controller, *graph.Action)
	}{
		"clearing a fail count": {
			graph.Action{Kind: graph.CrmEvent, Operation: "clear_failcount", OnNode: "node2", OnNodeUUID: "2", Primitive: web},
			fire,
		},
		"ending a shutdown lock": {
			graph.Action{Kind: graph.CrmEvent, Operation: "lrm_delete", OnNode: "node2", OnNodeUUID: "2", Primitive: web},
			fire,
		},
		"fencing": {fence, fireFencing},
	} {
		t.Run(name, func(t *testing.T) {
			d := controllerWith(t, "")
			document.Set(d.Root, "dc-uuid", d.UUID())
			d.transitions.startTransition(graphOf(tc.action), pengine.Reply{}, nil)
			first := d.transitions.run
			tc.fire(d, first.actions[1])
			sent := d.Take()

			first.ledger.Show(d.Root)
			other := graph.Action{Kind: graph.CrmEvent, Operation: "stonith", OnNode: "node1", OnNodeUUID: "1"}
			d.transitions.startTransition(graphOf(other, tc.action), pengine.Reply{}, first)
			for _, w := range actionsOf[step.Write](sent) {
				d.WriteDone(w.Token, cib.Version{}, nil)
			}
			for _, w := range actionsOf[step.Attr](sent) {
				d.WriteDone(w.Token, cib.Version{}, nil)
			}

			got := actionsOf[step.Confirm](d.Take())
			if len(got) != 1 || got[0].Confirm.ActionID != 2 || got[0].Confirm.Failed {
				t.Errorf("got the confirmations %+v, want one success of action 2", got)
			}
		})
	}
}
