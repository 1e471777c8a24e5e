// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/machine"
)

// ownCIB builds a CIB from terse notation and adds sequence numbers to the history entries, as
// Quorate does.
func ownCIB(t *testing.T, text string) *etree.Element {
	t.Helper()
	root, err := terse.CIB(text)
	if err != nil {
		t.Fatal(err)
	}
	for op := range document.All(root, "lrm_rsc_op") {
		document.Set(op, "op-sequence", document.Get(op, "call-id"))
	}
	return root
}

func graphOf(t *testing.T, root *etree.Element) *graph.Graph {
	t.Helper()
	res, err := sched.Schedule(sched.Input{CIB: document.Clone(root), Now: time.Unix(1_800_000_000, 0)})
	if err != nil {
		t.Fatal(err)
	}
	return res.Graph
}

// firstActions returns the actions that the transition engine fires before any result arrives.
func firstActions(t *testing.T, g *graph.Graph, running []replan.Moved) []*graph.Action {
	t.Helper()
	var opts transition.Options
	for _, m := range running {
		opts.Running = append(opts.Running, transition.Running{ActionID: m.ID})
	}
	m, err := machine.New(g, opts)
	if err != nil {
		t.Fatal(err)
	}
	return m.Start(time.Second).Fire
}

func namesOf(actions []*graph.Action) []string {
	var names []string
	for _, a := range actions {
		names = append(names, a.Operation+" "+a.OperationKey+" on "+a.OnNode)
	}
	return names
}

// planTwice begins a transition, and replaces it with a second transition before any action has finished. It
// returns the names of the actions that each of the two transitions fires at its beginning.
func planTwice(t *testing.T, root *etree.Element) (first, second []string) {
	t.Helper()
	g := graphOf(t, root)
	ledger := replan.NewLedger(g)
	fired := firstActions(t, g, nil)
	for _, a := range fired {
		ledger.Fired(a.ID, graph.Key{ActionID: a.ID, TransitionID: 2, UUID: "11111111-2222-3333-4444-555555555555"}, root)
	}
	plan := ledger.Next(root, graphOf(t, ledger.Show(root)))
	return namesOf(fired), namesOf(firstActions(t, plan.Graph, plan.Running))
}

func anyHas(names []string, part string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, part) })
}

func TestDependentWaitsForPrerequisiteAfterReplanning(t *testing.T) {
	const (
		nodes = "option fencing-enabled=false\nnode n1\nnode n2\nprimitive app\n"
		clone = "\n  primitive db\n"
		plain = "primitive db\nprimitive db2\n"
	)
	set := func(all string) string {
		return `xml constraints <rsc_order id="o"><resource_set id="s1" sequential="false" require-all="` + all +
			`"><resource_ref id="db"/><resource_ref id="db2"/></resource_set>` +
			`<resource_set id="s2"><resource_ref id="app"/></resource_set></rsc_order>` +
			"\nran n1 db2 monitor rc=7\nran n2 db2 monitor rc=7"
	}
	for _, tc := range []struct{ name, config string }{
		{"control with a whole clone", "clone dbs" + clone + "order o dbs app"},
		{"control with a whole set", plain + set("true")},
		{"clone-min", "clone dbs meta.clone-min=2" + clone + "order o dbs app"},
		{"set with require-all=false", plain + set("false")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			first, second := planTwice(t, ownCIB(t, nodes+tc.config+`
ran n1 db monitor rc=7
ran n2 db monitor rc=7
ran n1 app monitor rc=7
ran n2 app monitor rc=7`))
			if !anyHas(first, "start db") || anyHas(first, "start app") {
				t.Fatalf("the first transition fires %q, want only the starts of the databases", first)
			}
			if anyHas(second, "start app") {
				t.Errorf("the second transition fires %q while %q are still running", second, first)
			}
		})
	}
}

// This test checks that a promotion waits until a remote node has been probed. The promotion must wait even if the
// connection to the remote node is moving to another host.
//
// The remote node "far" is in maintenance mode and runs the promoted instance of the resource "db". A refresh has
// just erased the history of "db" on "far", so the scheduler does not know about that instance. If the scheduler
// promoted "db" on node n2 before probing "far", two instances could be promoted at once.
func TestPromotionWaitsForProbeOnRemoteNode(t *testing.T) {
	for _, tc := range []struct{ name, holder string }{
		{"control with a connection that stays", "attr.standby=false"},
		{"connection moves", "attr.standby=true"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root := ownCIB(t, "node n1 "+tc.holder+`
node n2 transient.master-db=5
defaults resource-stickiness=100
primitive switch stonith:fence_x
primitive far ocf:pacemaker:remote
clone dbs meta.promotable=true
  primitive db
location off dbs n1 -INFINITY
xml nodes <node id="far" uname="far" type="remote"><instance_attributes id="a"><nvpair id="m" name="maintenance" value="true"/></instance_attributes></node>
xml status <node_state id="far" uname="far" remote_node="true" absent="false"><lrm id="far"><lrm_resources/></lrm></node_state>
ran n1 switch monitor rc=7
ran n2 switch start
ran n1 far start
ran n2 far monitor rc=7
ran n1 db monitor rc=7
ran n2 db start`)
			if fired := namesOf(firstActions(t, graphOf(t, root), nil)); anyHas(fired, "promote db") {
				t.Errorf("the transition fires %q before db has been probed on far", fired)
			}
		})
	}
}

// This test checks that replanning does not stop a failed resource a second time. The first plan is recovering the
// resource: the stop has finished, and the start is in progress. The entry for the pending start has replaced the
// entry for the stop in the operation history. The scheduler therefore sees the failure but not the stop. The new
// plan must nevertheless begin with the start.
func TestReplanningDoesNotStopFailedResourceTwice(t *testing.T) {
	for _, failure := range []string{"monitor interval=10s rc=1", "start rc=1 last-rc-change=1700000000"} {
		root := ownCIB(t, `option fencing-enabled=false start-failure-is-fatal=false
node n1
primitive a
ran n1 a `+failure+`
ran n1 a stop`)
		g := graphOf(t, root)
		ledger := replan.NewLedger(g)
		start := firstActions(t, g, nil)[0]
		ledger.Fired(start.ID, graph.Key{ActionID: start.ID, TransitionID: 2, UUID: "11111111-2222-3333-4444-555555555555"}, root)
		got := namesOf(firstActions(t, graphOf(t, ledger.Show(root)), nil))
		if want := []string{"start a_start_0 on n1"}; !slices.Equal(got, want) {
			t.Errorf("after %q, the second plan begins with %q, want %q", failure, got, want)
		}
	}
}
