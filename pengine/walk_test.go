// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// A placement is a pair of a resource and a node. The resource is identified by the ID that it has
// in the operation history.
type placement struct{ rsc, node string }

// A walk executes a graph one synapse at a time, in any order that the graph allows, and checks the
// invariants before each action. It maintains a model of where each resource is active. The model
// is independent of the scheduler: it starts from the input state and is changed only by actions.
type walk struct {
	g          *graph.Graph
	root       *etree.Element  // the CIB, updated with each action's result
	c          *status.Cluster // the cluster after scheduling
	before     *status.Cluster // the cluster before scheduling
	choose     func(n int) int // selects one of n ready synapses; a negative result stops the walk
	fails      func(*graph.Action) bool
	invariants []invariant
	plan       *constraintModel
	roles      map[placement]status.Role
	first      map[placement]status.Role // the initial roles
	unsure     map[placement]bool        // an operation failed, so the resource may or may not be active
	gone       map[string]bool           // nodes that were fenced or shut down
	done       map[int]bool
	failed     map[int]bool
	joined     map[string]bool // remote nodes that were connected during the walk
	aborted    bool
	trace      []string
	byName     map[string]*status.Resource
	byHist     map[string][]*status.Resource
}

// An invariant must hold before every action in every legal execution.
type invariant struct {
	name  string
	check func(w *walk, a *graph.Action, r *status.Resource) string
}

// maxSteps limits the length of a walk.
const maxSteps = 10000

func newWalk(root *etree.Element, before *status.Cluster, res *sched.Result) *walk {
	w := &walk{
		g: res.Graph, root: root, c: res.Cluster, before: before, roles: map[placement]status.Role{}, first: map[placement]status.Role{},
		unsure: map[placement]bool{}, gone: map[string]bool{}, joined: map[string]bool{}, done: map[int]bool{}, failed: map[int]bool{},
		byName: map[string]*status.Resource{}, byHist: map[string][]*status.Resource{}, invariants: invariants,
		choose: func(int) int { return 0 }, fails: func(*graph.Action) bool { return false },
	}
	for _, r := range primitives(w.c) {
		w.byName[r.ID] = r
		w.byHist[historyName(r)] = append(w.byHist[historyName(r)], r)
	}
	for _, r := range primitives(before) {
		for _, n := range r.ActiveOn {
			if !n.Online && !n.Unclean && !n.Remote {
				continue // the node was fenced or shut down cleanly
			}
			w.roles[placement{historyName(r), n.Name}] = r.Role
			w.first[placement{historyName(r), n.Name}] = r.Role
			if r.Any(status.Failed|status.Blocked|status.StartPending) || len(r.ActiveOn) > 1 || len(r.DanglingMigrations) > 0 {
				w.unsure[placement{historyName(r), n.Name}] = true
			}
		}
	}
	w.plan = readConstraints(w)
	return w
}

// run executes synapses until none is ready. It returns the first invariant violation.
func (w *walk) run() error {
	for range maxSteps {
		var ready []*graph.Synapse
		for _, s := range w.g.Synapses {
			if !w.done[-s.ID-1] && w.ready(s) && !w.blocked(s) {
				ready = append(ready, s)
			}
		}
		if len(ready) == 0 {
			return w.checkLiveness()
		}
		i := w.choose(len(ready))
		if i < 0 {
			return nil
		}
		w.done[-ready[i].ID-1] = true
		for _, a := range ready[i].Actions {
			if err := w.step(a); err != nil {
				return err
			}
			w.done[a.ID] = true
		}
	}
	return fmt.Errorf("the graph did not finish within the step limit")
}

func (w *walk) checkLiveness() error {
	if w.aborted {
		return nil
	}
	// Check that there is no dependency cycle among the unfired synapses. As in Pacemaker, a synapse is allowed to wait
	// for an unrunnable action that is not in the graph. Cycles that involve a guest node or a live migration are
	// tolerated, because Pacemaker's graphs have such cycles too. For example, a cycle arises if a resource runs inside
	// a guest and is ordered before the guest's own container.
	left := w.unfiredSynapses()
	for more := true; more; {
		more = false
		for id, s := range left {
			waits := slices.ContainsFunc(s.Inputs, func(in graph.Input) bool { return left[in.ActionID] != nil })
			needed := false
			for _, o := range left {
				needed = needed || slices.ContainsFunc(o.Inputs, func(in graph.Input) bool { return in.ActionID == id })
			}
			if !waits || !needed {
				delete(left, id)
				more = true
			}
		}
	}
	var loop []string
	for _, s := range left {
		for _, a := range s.Actions {
			r := w.resource(a)
			if w.c.FindNode(a.OnNode).IsGuest() || r != nil && r.Is(status.IsConnection) && r.Launcher != nil || a.Operation == "migrate_to" {
				return nil
			}
			loop = append(loop, a.OperationKey)
		}
	}
	if len(loop) > 0 {
		slices.Sort(loop)
		return fmt.Errorf("invariant liveness: these actions wait for each other: %s", strings.Join(loop, " "))
	}
	return nil
}

// unfiredSynapses returns the synapses that have not fired, by action ID.
func (w *walk) unfiredSynapses() map[int]*graph.Synapse {
	left := map[int]*graph.Synapse{}
	for _, s := range w.g.Synapses {
		for _, a := range s.Actions {
			if !w.done[-s.ID-1] {
				left[a.ID] = s
			}
		}
	}
	return left
}

func (w *walk) ready(s *graph.Synapse) bool {
	for _, in := range s.Inputs {
		if !w.done[in.ActionID] || w.failed[in.ActionID] && s.Priority < int(status.Infinity) {
			return false
		}
	}
	return true
}

func (w *walk) blocked(s *graph.Synapse) bool {
	return w.aborted && s.Priority < int(status.Infinity) && slices.ContainsFunc(s.Actions, func(a *graph.Action) bool { return a.Kind != graph.PseudoEvent })
}

// resource returns the resource of an action, or nil if it has none.
func (w *walk) resource(a *graph.Action) *status.Resource {
	if a.Primitive == nil {
		return nil
	}
	if r := w.byName[a.Primitive.LongID]; r != nil {
		return r
	}
	if r := w.byName[a.Primitive.ID]; r != nil {
		return r
	}
	if list := w.byHist[a.Primitive.ID]; len(list) > 0 {
		return list[0]
	}
	return nil
}

// step checks the invariants and then executes one action.
func (w *walk) step(a *graph.Action) error {
	if err := w.check(a); err != nil {
		return err
	}
	w.execute(a, a.Kind == graph.RscOp && a.Attr("CRM_meta_op_target_rc") != "7" && w.fails(a))
	return nil
}

// check checks the invariants before an action.
func (w *walk) check(a *graph.Action) error {
	w.trace = append(w.trace, strings.TrimSpace(fmt.Sprintf("%s %s %s", a.Kind, a.OperationKey, a.OnNode)))
	r := w.resource(a)
	for _, l := range w.invariants {
		if why := l.check(w, a, r); why != "" {
			return fmt.Errorf("invariant %s: %s\nsteps:\n%s", l.name, why, strings.Join(w.trace, "\n"))
		}
	}
	return nil
}

// execute executes an action. The action fails if the argument bad is true.
func (w *walk) execute(a *graph.Action, bad bool) {
	run := simulate.Run{
		CIB:     w.root,
		Cluster: w.c,
		Now:     testTime,
		Graph:   &graph.Graph{Attributes: w.g.Attributes, Synapses: []*graph.Synapse{{Actions: []*graph.Action{a}}}},
	}
	if bad {
		interval, _ := strconv.ParseUint(a.Attr("CRM_meta_interval"), 10, 32)
		run.Failures = []string{graph.OpKey(a.Primitive.ID, a.Operation, uint(interval)) + "@" + a.OnNode + "=1"}
		w.failed[a.ID], w.aborted = true, true
		w.trace[len(w.trace)-1] += " FAILS"
	}
	if a.Operation != "cancel" { // the simulator would record a cancellation, but a real node does not
		run.Execute()
	}
	w.apply(a, w.resource(a), bad)
}

// apply updates the model with the result of an action.
func (w *walk) apply(a *graph.Action, r *status.Resource, bad bool) {
	switch {
	case a.Operation == "stonith" && a.Kind == graph.CrmEvent:
		if op := a.Attr("CRM_meta_stonith_action"); op != "on" {
			w.takeDown(a.OnNode)
		}
	case a.Operation == "stonith" && a.Kind == graph.PseudoEvent:
		// A guest node is down if its launcher is not active. The launcher may have
		// stopped in this transition or in an earlier one.
		if n := w.c.FindNode(a.OnNode); n.IsGuest() && len(w.activeNodes(n.Connection.Launcher)) == 0 {
			w.emptyNode(a.OnNode)
		}
	case a.Operation == "clear_failcount", a.Operation == "cancel", a.Operation == "delete", a.Operation == "lrm_delete":
		w.applyCleanup(a)
	case a.Operation == "do_shutdown":
		w.takeDown(a.OnNode)
		if err := injectEvents(w.root, simulate.Injections{Down: []string{a.OnNode}}); err != nil {
			panic(err)
		}
	case a.Kind == graph.RscOp && r != nil && a.Attr("CRM_meta_interval") == "":
		w.applyOperation(a, r, bad)
	case a.Kind == graph.RscOp && r != nil:
		// While a guest node restarts, the graph might start a monitor on that node for a
		// resource that has moved to another node. Pacemaker's graphs do the same. Mark the
		// resource's state on the guest node as uncertain.
		if _, here := w.roles[placement{historyName(r), a.OnNode}]; !here {
			w.unsure[placement{historyName(r), a.OnNode}] = true
		}
	}
}

// applyCleanup deletes records from the status section, as a real controller would for this action. The simulator does
// not delete those records itself.
func (w *walk) applyCleanup(a *graph.Action) {
	st := document.ChildWith(document.Child(w.root, "status"), "node_state", "uname", a.OnNode)
	rsc, _, _, err := graph.ParseOpKey(a.OperationKey)
	if err != nil || st == nil {
		return
	}
	if a.Primitive != nil {
		rsc = a.Primitive.ID
	}
	var drop []*etree.Element
	for e := range document.All(st, "") {
		id, name := document.ID(e), document.Get(e, "name")
		switch a.Operation {
		case "clear_failcount":
			if strings.HasPrefix(name, "fail-count-"+rsc+"#") || strings.HasPrefix(name, "last-failure-"+rsc+"#") || id == rsc+"_last_failure_0" {
				drop = append(drop, e)
			}
		case "cancel":
			interval, _ := strconv.ParseUint(a.Attr("CRM_meta_interval"), 10, 32)
			if id == graph.OpKey(rsc, a.Attr("CRM_meta_operation"), uint(interval)) {
				drop = append(drop, e)
			}
		default:
			if e.Tag == "lrm_resource" && id == rsc {
				drop = append(drop, e)
				delete(w.roles, placement{rsc, a.OnNode})
			}
		}
	}
	for _, e := range drop {
		e.Parent().RemoveChild(e)
	}
}

func (w *walk) applyOperation(a *graph.Action, r *status.Resource, bad bool) {
	p := placement{historyName(r), a.OnNode}
	if bad {
		w.unsure[p] = true
		switch a.Operation {
		case "start":
			w.roles[p] = status.RoleStarted
		case "promote":
			w.roles[p] = status.RolePromoted
		case "migrate_to", "migrate_from":
			w.roles[placement{p.rsc, a.Attr("CRM_meta_migrate_target")}] = status.RoleStarted
			w.unsure[placement{p.rsc, a.Attr("CRM_meta_migrate_target")}] = true
			w.unsure[placement{p.rsc, a.Attr("CRM_meta_migrate_source")}] = true
		}
		return
	}
	switch a.Operation {
	case "start":
		w.roles[p] = status.RoleStarted
		if r.Top(false).Is(status.Promotable) {
			w.roles[p] = status.RoleUnpromoted
		}
		delete(w.unsure, p)
		w.stopGuestsOf(r)
		if r.Is(status.IsConnection) {
			w.joined[p.rsc] = true
			delete(w.gone, p.rsc)
		}
	case "migrate_to": // until migrate_from, the resource may be active on both nodes
		w.unsure[p] = true
		w.unsure[placement{p.rsc, a.Attr("CRM_meta_migrate_target")}] = true
	case "migrate_from":
		delete(w.unsure, p)
		// The resource may be active on the migration's source node until it has been stopped there.
		w.unsure[placement{p.rsc, a.Attr("CRM_meta_migrate_source")}] = true
		w.roles[p] = status.RoleStarted
		delete(w.roles, placement{p.rsc, a.Attr("CRM_meta_migrate_source")})
	case "promote":
		w.roles[p] = status.RolePromoted
	case "demote":
		w.roles[p] = status.RoleUnpromoted
	case "stop":
		delete(w.roles, p)
		if !r.Is(status.IsConnection) { // a connection that failed on two nodes has a history on both
			delete(w.unsure, p)
		}
		if len(w.activeNodes(r)) == 0 {
			w.stopGuestsOf(r)
		}
	}
}

// stopGuestsOf simulates the stop of the guest nodes that run inside a resource.
func (w *walk) stopGuestsOf(r *status.Resource) {
	for _, n := range w.c.Nodes {
		if n.IsGuest() && n.Connection.Launcher == r {
			w.emptyNode(n.Name)
		}
	}
}

// takeDown stops a node and the guest nodes that run on it.
func (w *walk) takeDown(node string) {
	for _, p := range w.placesOn(node) {
		for _, r := range w.byHist[p.rsc] {
			w.stopGuestsOf(r)
		}
	}
	w.emptyNode(node)
	w.gone[node] = true
}

// emptyNode removes a node's resources from the model, and removes the node's history from the CIB.
// The real controller erases a remote node's history in the same way.
func (w *walk) emptyNode(node string) {
	for _, p := range w.placesOn(node) {
		delete(w.roles, p)
		delete(w.unsure, p)
	}
	st := document.ChildWith(document.Child(w.root, "status"), "node_state", "uname", node)
	for _, tag := range []string{"lrm", "transient_attributes"} {
		if e := document.Child(st, tag); e != nil {
			st.RemoveChild(e)
		}
	}
}

func (w *walk) placesOn(node string) []placement {
	var out []placement
	for p := range w.roles {
		if p.node == node {
			out = append(out, p)
		}
	}
	return out
}

// activeNodes returns the nodes on which a resource is active in the model.
func (w *walk) activeNodes(r *status.Resource) []string {
	var out []string
	for p := range w.roles {
		if p.rsc == historyName(r) {
			out = append(out, p.node)
		}
	}
	slices.Sort(out)
	return out
}

// compareWithCIB compares the model with the state in the CIB.
func (w *walk) compareWithCIB(after *status.Cluster) error {
	seen := map[placement]bool{}
	for _, r := range primitives(after) {
		for _, n := range r.ActiveOn {
			p := placement{historyName(r), n.Name}
			seen[p] = true
			if w.joined[n.Name] && n.IsRemote() {
				continue // once a remote node reconnects, the CIB shows its old history again
			}
			if _, has := w.roles[p]; !has && !w.unsure[p] && (n.Online || n.Unclean) {
				return fmt.Errorf("%s is active on %s in the CIB but not in the model\nsteps:\n%s", p.rsc, p.node, strings.Join(w.trace, "\n"))
			}
		}
	}
	for p := range w.roles {
		if n := w.c.FindNode(p.node); n.Remote && (n.Connection == nil || len(w.activeNodes(n.Connection)) == 0) {
			continue // the state of a disconnected remote node is unknown
		}
		if !seen[p] && !w.unsure[p] {
			return fmt.Errorf("%s is active on %s in the model but not in the CIB\nsteps:\n%s", p.rsc, p.node, strings.Join(w.trace, "\n"))
		}
	}
	return nil
}
