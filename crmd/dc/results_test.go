// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"testing"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/transition/graph"
)

// This test checks that a probe with an unexpected result counts as failed, even with on-fail=ignore. While a
// probe runs, the scheduler plans as if the resource were stopped. If the probe found the resource running and
// still counted as successful, the next graph would start a second copy of the resource.
func TestUnexpectedProbeResultIsNeverIgnored(t *testing.T) {
	for op, want := range map[string]replan.State{"monitor": replan.Failed, "start": replan.Done} {
		d := controllerWith(t, "")
		d.transitions.startTransition(graphOf(graph.Action{
			Kind: graph.RscOp, Operation: op, OnNode: "node2", Primitive: &graph.Primitive{ID: "web"},
			Attributes: []graph.Attr{{Name: "CRM_meta_on_fail", Value: "ignore"}},
		}), pengine.Reply{}, nil)
		r, key := d.transitions.run, graph.Key{ActionID: 1, TargetRC: 7}
		r.ledger.Fired(1, key, d.Root)
		d.transitions.onActionResult(r, 1, event{uuid: "2", rsc: "web", op: op, interval: "0", key: key})
		if got := r.ledger.State(1); got != want {
			t.Errorf("%s: the ledger has state %v, want %v", op, got, want)
		}
	}
}

// Any change in the result of a recurring monitor needs a new plan, even a return to success.
func TestChangedMonitorResultRequestsAPlan(t *testing.T) {
	for _, rc := range []int{0, 7} {
		d := controllerWith(t, "")
		d.transitions.onUnexpectedResult("", event{uuid: "2", rsc: "web", op: "monitor", interval: "10000", rc: rc})
		if !d.transitions.pending {
			t.Errorf("the exit code %d did not request a scheduler run", rc)
		}
	}
}
