// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This test compares two actions that differ only in the list of the resource's prerequisites. They must count as the
// same action. That list can change when a constraint on another resource is edited. If the actions counted as
// different, the new plan could not take over the running action, and all related resources would have to wait for it.
func TestActionsAreEqualIfOnlyTheirPrerequisitesDiffer(t *testing.T) {
	start := func(name, value string) *graph.Action {
		return &graph.Action{Operation: "start", Attributes: []graph.Attr{{Name: name, Value: value}}}
	}
	for name, want := range map[string]bool{status.PrerequisitesParam: true, "ip": false} {
		if got := haveSameParams(start(name, "a"), start(name, "a b")); got != want {
			t.Errorf("haveSameParams with different values of %s = %t, want %t", name, got, want)
		}
	}
}

// This test checks that the scheduler's input records the prerequisites of a resource whose
// start is still running. The resource can be deleted from the configuration before its node
// has written a history entry for the start. The pending entry that [Ledger.Show] adds is then
// the only record of the prerequisites.
func TestPrerequisitesAreRecordedForPendingStart(t *testing.T) {
	cib, err := document.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
<resources/></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	start := &graph.Action{
		ID: 1, Kind: graph.RscOp, Operation: "start", OperationKey: "db_start_0", OnNode: "n1",
		Primitive:  &graph.Primitive{ID: "db", Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
		Attributes: []graph.Attr{{Name: status.PrerequisitesParam, Value: "stop/fs/stop"}},
	}
	l := NewLedger(&graph.Graph{Synapses: []*graph.Synapse{{Actions: []*graph.Action{start}}}})
	l.Fired(1, graph.Key{ActionID: 1, UUID: "dc"}, cib)
	c, err := status.Unpack(document.Clone(l.Show(cib)), status.Settings{Now: time.Unix(1, 0)})
	if err != nil {
		t.Fatal(err)
	}
	last := c.LastOperation(c.FindResource("db", status.MatchExact), c.FindNode("n1"))
	if got := status.Prerequisites(last); !slices.Equal(got, []string{"stop/fs/stop"}) {
		t.Errorf("the recorded prerequisites are %q, want the stop of fs", got)
	}
}
