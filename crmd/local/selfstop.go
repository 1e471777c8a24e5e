// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// A selfStop is the progress of a node that stops its resources on its own. It runs the
// scheduler's graph, and then stops whatever that has left, the last started first. A failure
// holds nothing back, because the other nodes are about to start these resources.
type selfStop struct {
	waiting []*graph.Synapse       // not fired yet
	open    map[int]bool           // IDs of the actions that have not ended
	running map[string]runningStep // by transition key
	tried   map[string]bool        // resources whose stop was ordered
}

type runningStep struct {
	id       int // 0 outside the graph
	resource string
	until    time.Duration
}

// stopAll begins to stop what runs here.
func (l *Node) stopAll() {
	l.readStays()
	s := &l.selfStop
	if s.running == nil {
		s.running = map[string]runningStep{}
	}
	s.tried = map[string]bool{}
	if len(s.running) == 0 {
		l.planStops()
	}
	l.stopNext()
}

// planStops asks the scheduler how to stop the resources that may be active.
func (l *Node) planStops() {
	s := &l.selfStop
	s.waiting, s.open = nil, map[int]bool{}
	var active []selfstop.Resource
	for _, r := range l.mayRun() {
		active = append(active, selfstop.Resource{ID: r.ID, Agent: r.Agent, Promoted: history.MayBePromoted(r.Last())})
	}
	if l.Root == nil || len(active) == 0 {
		return
	}
	g, err := selfstop.Plan(l.Root, l.uuid, l.name, active, l.Now.Wall)
	if err != nil {
		l.Log(step.Error, "stopping resources in the reverse order of their starts", "error", err.Error())
		return
	}
	s.waiting = g.Synapses
	for _, synapse := range g.Synapses {
		for _, a := range synapse.Actions {
			s.open[a.ID] = true
		}
	}
}

// mayRun lists the resources that are active here, and those that were active when a refresh
// or a restart of the executor erased their history and that no probe has settled since.
func (l *machine) mayRun() []*history.Resource {
	var list []*history.Resource
	for _, r := range l.history.Resources() {
		if r.Active() {
			list = append(list, r)
		}
	}
	for _, r := range l.history.Unconfirmed() {
		if now := l.history.Resource(r.ID); now == nil || !now.Active() {
			list = append(list, r)
		}
	}
	return list
}

// stopNext fires what has become possible. When nothing is left, a node that is to shut down
// leaves; one that is only cut off waits for the others.
func (l *Node) stopNext() {
	s := &l.selfStop
	for _, key := range slices.Sorted(maps.Keys(s.running)) {
		if r := s.running[key]; l.Now.Mono >= r.until {
			l.Log(step.Error, "no result of an action in time", "resource", r.resource, "key", key)
			delete(s.open, r.id)
			delete(s.running, key)
		}
	}
	for l.fireReady() {
	}
	failed := false
	if len(s.running) == 0 {
		failed = l.stopRemaining()
	}
	switch {
	case len(s.running) > 0:
		l.watchStops()
	case l.fenced && failed:
		l.outlive("a resource cannot be stopped")
	case l.fenced:
		l.leaveFenced()
	case !l.alone || !l.draining():
		l.shedding = false
	case failed:
		l.giveUpDrain("a resource cannot be stopped")
	default:
		l.leave("everything here was stopped without a dc")
	}
}

// fireReady fires the synapses whose inputs have ended, and reports whether there were any.
func (l *Node) fireReady() bool {
	s := &l.selfStop
	var ready, waiting []*graph.Synapse
	for _, synapse := range s.waiting {
		if slices.ContainsFunc(synapse.Inputs, func(in graph.Input) bool { return s.open[in.ActionID] }) {
			waiting = append(waiting, synapse)
		} else {
			ready = append(ready, synapse)
		}
	}
	s.waiting = waiting
	for _, synapse := range ready {
		for _, a := range synapse.Actions {
			if l.isNeeded(a) {
				l.runOwn(a.ID, history.Operation(a, ""))
			} else {
				delete(s.open, a.ID)
			}
		}
	}
	return len(ready) > 0
}

// isNeeded reports whether an action of the graph is to run. A DC may have been faster.
func (l *Node) isNeeded(a *graph.Action) bool {
	if a.Kind != graph.RscOp || a.OnNode != l.name || a.Primitive == nil ||
		!slices.Contains([]string{"stop", "demote", "notify"}, a.Operation) {
		return false
	}
	return slices.ContainsFunc(l.mayRun(), func(r *history.Resource) bool {
		stopping := document.Get(r.Last(), "operation") == "stop"
		return r.ID == a.Primitive.ID && l.isLeft(r) && (a.Operation == "stop" || !stopping)
	})
}

// stopRemaining stops the newest resource that the graph did not stop. It reports whether a
// resource is still active after its stop.
func (l *Node) stopRemaining() (failed bool) {
	var last *history.Resource
	newest := -1
	for _, r := range l.mayRun() {
		call, _ := strconv.Atoi(document.Get(r.Last(), "call-id"))
		if call < 0 { // pending, so the latest
			call = math.MaxInt
		}
		switch {
		case !l.isLeft(r):
		case l.selfStop.tried[r.ID]:
			failed = true
		case call > newest:
			newest, last = call, r
		}
	}
	if last == nil {
		return failed
	}
	op := lrmd.Op{Resource: last.ID, Agent: last.Agent, Timeout: l.stopTimeout(last.ID), Params: history.InstanceParams(last.Given)}
	op.Params["CRM_meta_timeout"] = strconv.FormatInt(op.Timeout.Milliseconds(), 10)
	op.Params["crm_feature_set"] = history.FeatureSet
	if history.MayBePromoted(last.Last()) {
		op.Action = "demote"
		l.runOwn(0, op)
	}
	op.Action = "stop"
	l.runOwn(0, op)
	return failed
}

// runOwn runs an operation that no DC has ordered.
func (l *Node) runOwn(id int, op lrmd.Op) {
	s := &l.selfStop
	if op.Action == "stop" {
		s.tried[op.Resource] = true
		l.letGo(op.Resource, "this node stops its resources")
		if r := l.history.Resource(op.Resource); r != nil && l.primitive(r.ID) == nil {
			op.Params = stopParams(op.Params, history.InstanceParams(r.Given)) // it is no longer configured
		}
	}
	op.UserData = graph.Key{ActionID: -1, TransitionID: -1, UUID: l.Cfg.NewID()}.String()
	// At worst the operation is queued behind everything else that the executor has.
	wait := op.Timeout + time.Second
	for _, other := range l.ahead {
		wait += other.Timeout
	}
	s.running[op.UserData] = runningStep{id: id, resource: op.Resource, until: l.Now.Mono + wait}
	l.invokeOp(op)
}

// watchStops sets the timer for the first result that may be late. Beside a DC, that one does.
func (l *Node) watchStops() {
	if l.alone {
		first := slices.MinFunc(slices.Collect(maps.Values(l.selfStop.running)), func(a, b runningStep) int {
			return cmp.Compare(a.until, b.until)
		})
		l.Emit(step.SetTimer{Name: timerAlone, At: first.until})
	}
}

// stopTimeout is how long the stop of a resource may take if the scheduler did not say.
func (l *Node) stopTimeout(rsc string) time.Duration {
	timeout := aloneStop
	for op := range document.Children(document.Child(l.primitive(rsc), "operations"), "op") {
		if t, ok := value.Duration(document.Get(op, "timeout")); ok && document.Get(op, "name") == "stop" {
			timeout = max(timeout, t)
		}
	}
	return timeout
}

// stoppedAlone goes on after a result.
func (l *Node) stoppedAlone(res lrmd.Result) {
	s := &l.selfStop
	r, own := s.running[res.Op.UserData]
	delete(s.running, res.Op.UserData)
	if own {
		delete(s.open, r.id)
	}
	if l.shedding && l.Quorum.Quorate {
		l.shedding = false
	}
	if (l.alone || l.shedding) && !l.leaving && s.running != nil && (own || res.Op.Interval == 0) {
		l.stopNext()
	}
}

// conflicts reports whether an action of the DC would undo or repeat this node's own stops.
func (l *Node) conflicts(a *graph.Action) bool {
	if a.Primitive == nil || a.RouterNode != "" && a.RouterNode != a.OnNode || a.Operation != "demote" {
		return false
	}
	return l.shedding && l.stays[a.Primitive.ID] == goes || l.selfStop.tried[a.Primitive.ID] && !l.isActive(a.Primitive.ID)
}

func (l *machine) isActive(rsc string) bool {
	r := l.history.Resource(rsc)
	return r != nil && r.Active()
}
