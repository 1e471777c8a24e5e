// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// This test checks that the DC does not record a timeout while a stalled ring may still be holding up the result.
func TestActionTimesOutOnlyAfterRingCouldHaveFormedAgain(t *testing.T) {
	cloud := step.RingTimeouts{Token: 30 * time.Second, Consensus: 36 * time.Second}
	for name, c := range map[string]struct {
		ring     step.RingTimeouts
		after    time.Duration
		timesOut bool
	}{
		"default ring timeouts":     {step.RingTimeouts{}, 80 * time.Second, true},
		"during a possible stall":   {cloud, 80 * time.Second, false},
		"after any stall would end": {cloud, 160 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := controllerWith(t, `<node_state id="2" uname="node2"/>`)
			n := d.Peers.Get(2)
			n.Name, n.Ring, n.Member, d.Timeouts = "node2", true, messaging.MemberID{Node: 2}, c.ring
			g := graphOf(graph.Action{
				Kind: graph.RscOp, Operation: "stop", OperationKey: "web_stop_0", OnNode: "node2", OnNodeUUID: "2",
				Primitive: &graph.Primitive{ID: "web"}, Attributes: []graph.Attr{{Name: "CRM_meta_timeout", Value: "20000"}},
			})
			d.transitions.startTransition(g, pengine.Reply{}, nil)
			stop := g.Synapses[0].Actions[0]
			d.Step(&transition.Fire{Action: stop})
			d.Now.Mono += c.after
			d.Step(&transition.Timeout{Action: stop})
			if got := strings.Contains(writesOf(d.Take()), "no result within the time allowed"); got != c.timesOut {
				t.Errorf("a timeout was recorded: %t, want %t", got, c.timesOut)
			}
		})
	}
}

func TestTimeoutThatCrossesConfirmationIsNoError(t *testing.T) {
	d := controllerWith(t, `<node_state id="2" uname="node2"/>`)
	n := d.Peers.Get(2)
	n.Name, n.Ring, n.Member = "node2", true, messaging.MemberID{Node: 2}
	g := graphOf(graph.Action{
		Kind: graph.RscOp, Operation: "stop", OperationKey: "web_stop_0", OnNode: "node2", OnNodeUUID: "2",
		Primitive: &graph.Primitive{ID: "web"},
	})
	d.transitions.startTransition(g, pengine.Reply{}, nil)
	stop := g.Synapses[0].Actions[0]
	d.Step(&transition.Fire{Action: stop})
	d.transitions.confirm(stop.ID, false, false, false)
	d.Take()
	d.Step(&transition.Timeout{Action: stop})
	for _, a := range d.Take() {
		if log, ok := a.(step.Log); ok && log.Level == step.Error {
			t.Errorf("the DC logged %q for a successful action", log.Msg)
		}
	}
	if !d.transitions.pending {
		t.Error("the DC does not plan again, although the transition engine has aborted the graph")
	}
}
