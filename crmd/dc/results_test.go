// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/status"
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

// After a failed promotion, demotion or stop, it is uncertain whether the resource is promoted. The exception is a
// demotion or stop with on-fail=ignore.
func TestFailedRoleChangeLeavesRoleUncertain(t *testing.T) {
	for _, tc := range []struct {
		task, rc, onFail string
		open             bool
	}{
		{"promote", "0", "restart", false},
		{"promote", "1", "restart", true},
		{"demote", "1", "restart", true},
		{"demote", "1", "ignore", false},
		{"stop", "1", "block", true},
		{"stop", "1", "ignore", false},
	} {
		root := cibWith(t, `<node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">`+
			`<lrm><lrm_resources><lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="`+tc.task+`" rc-code="`+tc.rc+
			`" op-status="0" call-id="1" interval="0" transition-key="1:1:0:dc"/></lrm_resource></lrm_resources></lrm></node_state>`)
		db := document.Add(document.Section(root, "resources"), "primitive", "id", "db", "class", "ocf", "provider", "p", "type", "T")
		document.Add(document.Add(db, "operations"), "op", "id", "o", "name", tc.task, "interval", "0", "on-fail", tc.onFail)
		c, err := status.Unpack(root, status.Settings{})
		if err != nil {
			t.Fatal(err)
		}
		// Detach the record from its document. In a real DC, code cannot rely on a record's parent element.
		last := document.Clone(document.ByID(root, "lrm_rsc_op", "db_last_0"))
		if got := leavesRoleOpen(c, c.FindNode("node2"), "db", last); got != tc.open {
			t.Errorf("%+v: the role is open: %v", tc, got)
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
