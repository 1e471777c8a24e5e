// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
	"github.com/quorate/quorate/transition/machine"
)

// A simulatedDC executes transitions like a DC that replans while actions are running. It uses a
// [walk] to check the invariants before each action and to track where each resource is
// active.
type simulatedDC struct {
	t interface {
		Fatal(args ...any)
		Fatalf(format string, args ...any)
	}
	root     *etree.Element
	number   int // ID of the current transition
	ledger   *replan.Ledger
	m        *machine.Machine
	w        *walk
	inFlight map[int]*graph.Action
	keys     map[int]graph.Key
	fired    []string // actions fired since the last plan
	held     []string
	again    bool
}

// replan computes a new plan and starts it, taking running actions into account.
func (d *simulatedDC) replan() { d.begin(d.runScheduler()) }

// runScheduler runs the scheduler on the current CIB and returns the result.
func (d *simulatedDC) runScheduler() *sched.Result {
	shown := d.root
	if d.ledger != nil {
		shown = d.ledger.Show(d.root)
	}
	return schedule(d.t, document.Clone(shown))
}

func (d *simulatedDC) begin(res *sched.Result) {
	w := newWalk(d.root, unpack(d.t, d.root), res)
	opts := transition.Options{MigrationLimit: -1}
	g := res.Graph
	d.fired, d.again, d.held = nil, false, nil
	d.number++
	if d.ledger == nil {
		d.ledger, d.inFlight, d.keys = replan.NewLedger(g), map[int]*graph.Action{}, map[int]graph.Key{}
	} else {
		plan := d.ledger.Next(d.root, g)
		g, d.ledger, d.again, d.held = plan.Graph, plan.Ledger, plan.Again, plan.Held
		flight, keys := map[int]*graph.Action{}, map[int]graph.Key{}
		for _, r := range plan.Running {
			if d.inFlight[r.Former] == nil {
				d.t.Fatalf("the plan lists action %d as running, but it is not", r.Former)
			}
			flight[r.ID], keys[r.ID] = d.inFlight[r.Former], d.keys[r.Former]
			opts.Running = append(opts.Running, transition.Running{ActionID: r.ID})
		}
		for id, a := range d.inFlight {
			if !slices.ContainsFunc(plan.Running, func(r replan.Moved) bool { return r.Former == id }) {
				d.t.Fatalf("the plan omits %s on %s (%d), which is running: %v %v %v\n%s\n%s", a.OperationKey, a.OnNode,
					id, plan.Held, plan.Again, plan.Running, graph.Marshal(res.Graph), strings.Join(d.trace(), "\n"))
			}
		}
		d.inFlight, d.keys = flight, keys
		w.g = g
		d.copyRunningState(w)
	}
	if len(d.inFlight) == 0 {
		// No action is running, so the plan consists only of the scheduler's own decisions. Other tests check
		// those decisions, so check only the basic invariants here.
		w.invariants = []invariant{{"once", checkOnce}, {"role", checkRole}, {"managed", checkManaged}}
	}
	d.w = w
	if os.Getenv("PLAN_SHOW") != "" {
		d.w.trace = append(d.w.trace, fmt.Sprintf("   held %v, again %v", d.held, d.again))
		for k, gg := range []*graph.Graph{res.Graph, g} {
			for _, s := range gg.Synapses {
				line := ""
				for _, a := range s.Actions {
					line += fmt.Sprintf("   %s %d %s@%s", []string{"new", "merged"}[k], a.ID, a.OperationKey, a.OnNode)
				}
				line += " <-"
				for _, i := range s.Inputs {
					line += fmt.Sprintf(" %d", i.ActionID)
				}
				d.w.trace = append(d.w.trace, line)
			}
		}
	}
	m, err := machine.New(g, opts)
	if err != nil {
		d.t.Fatalf("%v\n%s", err, graph.Marshal(g))
	}
	d.m = m
	d.fireActions(m.Start(0))
}

// copyRunningState copies the state of each resource that has a running action. The source is the model of the
// previous transition, and the destination is w, the model of the new transition. The copy is needed because the
// CIB does not show the effect of a running action yet.
func (d *simulatedDC) copyRunningState(w *walk) {
	busy := map[string]bool{}
	for _, a := range d.inFlight {
		if r := d.w.resource(a); r != nil {
			busy[historyName(r)] = true
		}
	}
	for p, role := range d.w.roles {
		if _, shown := w.roles[p]; busy[p.rsc] && !shown {
			w.roles[p] = role
		}
		if busy[p.rsc] && d.w.unsure[p] {
			w.unsure[p] = true
		}
	}
	w.first = maps.Clone(w.roles)
	for n := range d.w.gone {
		on := w.before.FindNode(n)
		w.gone[n] = on == nil || !on.Online
	}
	w.joined, w.trace = d.w.joined, append(d.w.trace, "-- planned again")
}

// failLostActions fails the actions that were running on nodes that have left.
func (d *simulatedDC) failLostActions() {
	c := unpack(d.t, d.root)
	for _, id := range d.runningIDs() {
		a := d.inFlight[id]
		n := c.FindNode(a.OnNode)
		if n != nil && (n.Online || n.Remote) || a.Operation == "stonith" {
			continue
		}
		delete(d.inFlight, id)
		d.w.trace = append(d.w.trace, "lost: "+a.OperationKey+" "+a.OnNode)
		d.again = d.ledger.Ended(id, true) || d.again
		out, err := d.m.Confirm(0, transition.Confirm{ActionID: id, Failed: true})
		if err != nil {
			d.t.Fatal(err)
		}
		d.fireActions(out)
	}
}

func (d *simulatedDC) trace() []string { return d.w.trace }

// fireActions fires the actions that the transition state machine has declared ready.
func (d *simulatedDC) fireActions(out machine.Output) {
	for _, a := range out.Fire {
		for _, o := range d.inFlight {
			if o.Primitive != nil && a.Primitive != nil && o.Primitive.ID == a.Primitive.ID && o.OnNode == a.OnNode && isStateChange(o) && isStateChange(a) {
				d.t.Fatalf("%s begins while %s runs on %s\n%s", a.OperationKey, o.OperationKey, a.OnNode, strings.Join(d.trace(), "\n"))
			}
		}
		if err := d.w.check(a); err != nil {
			d.t.Fatalf("%v", err)
		}
		targetRC, _ := strconv.Atoi(a.Attr("CRM_meta_op_target_rc"))
		key := graph.Key{ActionID: a.ID, TransitionID: d.number, TargetRC: targetRC, UUID: "dc"}
		d.ledger.Fired(a.ID, key, d.root)
		d.inFlight[a.ID], d.keys[a.ID] = a, key
		d.fired = append(d.fired, a.OperationKey+"@"+a.OnNode)
		writePendingEntry(d.root, a, key)
		if r := d.w.resource(a); r != nil && isActivation(a) {
			// Once the action has been fired, the resource may be active on its node.
			p := placement{historyName(r), a.OnNode}
			d.w.roles[p], d.w.unsure[p] = max(d.w.roles[p], status.RoleStarted), true
		}
	}
}

// isStateChange reports whether an action is a non-recurring operation that changes or probes
// a resource.
func isStateChange(a *graph.Action) bool {
	return a.Kind == graph.RscOp && a.Operation != "notify" && a.Operation != "cancel" && a.Attr("CRM_meta_interval") == ""
}

// completeAction completes a running action. The action fails if the argument bad is true.
func (d *simulatedDC) completeAction(id int, bad bool) {
	a := d.inFlight[id]
	if found, ok := d.ledger.Find(d.keys[id]); !ok || found != id {
		d.t.Fatalf("the ledger finds action %d for the key of %d", found, id)
	}
	delete(d.inFlight, id)
	bad = bad && a.Kind == graph.RscOp && a.Attr("CRM_meta_op_target_rc") != "7"
	d.w.execute(a, bad)
	if r := d.w.resource(a); r != nil && a.Attr("CRM_meta_op_target_rc") == "7" {
		// The probe found the resource stopped. That result is authoritative, even if a
		// random event started the resource while the probe was running.
		delete(d.w.roles, placement{historyName(r), a.OnNode})
	}
	if d.ledger.Ended(id, bad) {
		d.again = true
	}
	out, err := d.m.Confirm(0, transition.Confirm{ActionID: id, Failed: bad})
	if err != nil {
		d.t.Fatal(err)
	}
	d.fireActions(out)
}

// runningIDs returns the IDs of the running actions.
func (d *simulatedDC) runningIDs() []int { return slices.Sorted(maps.Keys(d.inFlight)) }

// writePendingEntry writes the pending history entry that a node records when an operation starts.
func writePendingEntry(root *etree.Element, a *graph.Action, key graph.Key) {
	if a.Kind != graph.RscOp || slices.Contains([]string{"notify", "cancel", "delete", "lrm_delete"}, a.Operation) {
		return
	}
	down := func(e *etree.Element, tag, id string) *etree.Element {
		if c := document.ChildWith(e, tag, "id", id); c != nil {
			return c
		}
		return document.Add(e, tag, "id", id)
	}
	state := document.ChildWith(document.Child(root, "status"), "node_state", "uname", a.OnNode)
	if state == nil {
		return
	}
	lrm := down(state, "lrm", document.ID(state))
	if document.Child(lrm, "lrm_resources") == nil {
		document.Add(lrm, "lrm_resources")
	}
	h := down(document.Child(lrm, "lrm_resources"), "lrm_resource", a.Primitive.ID)
	for _, kv := range [][2]string{{"class", a.Primitive.Class}, {"provider", a.Primitive.Provider}, {"type", a.Primitive.Type}} {
		if kv[1] != "" {
			document.Set(h, kv[0], kv[1])
		}
	}
	id, task, interval := a.Primitive.ID+"_last_0", a.Operation, a.Attr("CRM_meta_interval")
	if interval == "" {
		interval = "0"
	}
	switch {
	case strings.HasPrefix(task, "migrate"), interval != "0":
		id = a.Primitive.ID + "_" + a.Operation + "_" + interval
	case strings.HasPrefix(task, "reload"):
		task = "monitor"
	}
	e := down(h, "lrm_rsc_op", id)
	e.Attr = nil
	for _, kv := range [][2]string{
		{"id", id},
		{"operation_key", a.Primitive.ID + "_" + task + "_" + interval},
		{"operation", task},
		{"transition-key", key.String()},
		{"transition-magic", graph.Magic{OpStatus: -1, RC: 193, Key: key}.String()},
		{"on_node", a.OnNode},
		{"call-id", "-1"},
		{"rc-code", "193"},
		{"op-status", "-1"},
		{"interval", interval},
		{"op-digest", opdigest.All(a.Parameters())},
		{"last-rc-change", strconv.FormatInt(testTime.Unix(), 10)},
		{"migrate_source", a.Attr("CRM_meta_migrate_source")},
		{"migrate_target", a.Attr("CRM_meta_migrate_target")},
	} {
		if kv[1] != "" {
			document.Set(e, kv[0], kv[1])
		}
	}
}

func TestReplanningKeepsInvariants(t *testing.T) {
	setMinChecks(t, 300)
	rapid.Check(t, func(t *rapid.T) {
		root := drawCluster(t)
		first := string(document.Format(root))
		d := &simulatedDC{t: t, root: root}
		d.replan()
		defer func() {
			if t.Failed() {
				t.Logf("%s", first)
			}
		}()
		for range rapid.IntRange(0, 30).Draw(t, "steps") {
			if len(d.inFlight) > 0 && !oneIn(t, 4, "event") {
				d.completeAction(rapid.SampledFrom(d.runningIDs()).Draw(t, "ends"), oneIn(t, 12, "fails"))
				continue
			}
			if oneIn(t, 2, "trouble") {
				d.w.trace = append(d.w.trace, "-- "+randomEvent(t, d.root))
				d.failLostActions()
			}
			res := d.runScheduler()
			for range rapid.IntRange(0, 2).Draw(t, "meanwhile") {
				if len(d.inFlight) > 0 {
					d.completeAction(rapid.SampledFrom(d.runningIDs()).Draw(t, "ends"), oneIn(t, 12, "fails"))
				}
			}
			d.begin(res)
		}
		for i := 0; ; i++ {
			for len(d.inFlight) > 0 {
				d.completeAction(rapid.SampledFrom(d.runningIDs()).Draw(t, "ends"), false)
			}
			if i == 5 {
				break
			}
			d.replan()
		}
	})
}

// activeResources returns the active resources and their roles, but not their nodes. Nodes are not
// comparable between runs, because ties between equal scores depend on the order in which resources
// are assigned.
func (d *simulatedDC) activeResources() string {
	var list []string
	for p, role := range d.w.roles {
		list = append(list, fmt.Sprint(p.rsc, " ", role))
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// This test checks that replanning does not change the end result. If no other events occur, the same resources
// must end up active whether or not the DC replans. Like TestClusterBecomesStable, this test skips clusters that
// might never become stable.
func TestReplanningKeepsSameResourcesActive(t *testing.T) {
	setMinChecks(t, 300)
	rapid.Check(t, func(t *rapid.T) {
		root := drawCluster(t)
		for e := range document.All(root, "rsc_colocation") {
			if strings.HasPrefix(document.Get(e, "score"), "-") {
				t.Skip("the cluster has an anti-colocation")
			}
		}
		setPair(document.At(root, "configuration", "rsc_defaults"), "meta_attributes", "defaults", "resource-stickiness", "1000")
		text := document.Format(root)
		straight, often := &simulatedDC{t: t, root: root}, &simulatedDC{t: t, root: parse(t, string(text))}
		if !straight.runUntilStable(func() bool { return false }) {
			t.Skip("the cluster does not become stable even without replanning")
		}
		if !often.runUntilStable(func() bool { return oneIn(t, 3, "again") }) {
			t.Fatalf("the cluster does not become stable with replanning\n%s\n%s", strings.Join(often.trace(), "\n"), text)
		}
		if got, want := often.activeResources(), straight.activeResources(); got != want {
			t.Fatalf("ends with %s, not %s\n%s\n-- without planning again:\n%s\n%s", got, want,
				strings.Join(often.trace(), "\n"), strings.Join(straight.trace(), "\n"), text)
		}
	})
}

// runUntilStable executes transitions until one is empty, and reports whether that
// happened. After each action result, the callback decides whether to replan.
func (d *simulatedDC) runUntilStable(again func() bool) bool {
	for range 6 {
		d.replan()
		if len(d.inFlight) == 0 {
			return true
		}
		for len(d.inFlight) > 0 {
			d.completeAction(d.runningIDs()[0], false)
			if again() {
				d.replan()
			}
		}
	}
	return false
}
