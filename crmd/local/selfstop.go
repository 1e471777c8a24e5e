// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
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

// A selfStop tracks the progress of a node that stops its resources without a DC. The node first executes a transition
// graph from the scheduler. It then stops any remaining resources in reverse start order. After a failed stop or
// demotion, the node runs the scheduler again. The new graph omits or delays the stops that would violate a mandatory
// ordering constraint. The node also runs the scheduler again if it finds a resource to stop or demote that the current
// graph does not cover.
type selfStop struct {
	waiting      []*graph.Synapse        // synapses that have not been fired
	open         map[int]bool            // IDs of the unfinished actions and of the failed stops and demotions
	running      map[string]runningStep  // by transition key
	tried        map[string]bool         // resources whose stop was ordered
	failed       map[string]bool         // resources whose stop failed
	failedGuests map[string]bool         // guest nodes in which a stop failed
	held         map[string]bool         // resources whose stop the scheduler has blocked; only a graph may stop them
	notDemoted   map[placedResource]bool // instances whose demotion failed
	outdated     bool                    // a stop or demotion has failed or was canceled since the graph was computed
	// The prerequisites map has the operation keys of the actions that other stops must wait for. These actions run
	// even if their resources need no quorum.
	prerequisites map[string]bool
	covered       map[duty]bool // the stops and demotions that were already known when a graph was computed
	// ignoresUnmanaged is set once only unmanaged resources block the remaining stops, and those stops must happen
	// anyway. From then on, the graphs are computed as if the unmanaged resources were stopped.
	ignoresUnmanaged bool
}

// A duty is a stop or demotion that one of this node's resources needs.
type duty struct{ action, resource string }

// A placedResource is a resource on this node or on one of its guests.
type placedResource struct{ node, resource string }

type runningStep struct {
	id       int // the action ID, or 0 if the operation is not in the graph
	machine  *machine
	resource string
	action   string
	deadline time.Duration // the deadline of the first attempt
}

// stopAll begins to stop this node's resources. It first cancels the starts, promotions and migrations that have not
// begun, because another node may take over their resources.
func (l *Node) stopAll() {
	l.cancelAllQueued(activations...)
	l.findExemptions()
	s := &l.selfStop
	s.tried, s.covered = map[string]bool{}, map[duty]bool{}
	if len(s.running) == 0 {
		s.running = map[string]runningStep{}
		s.failed, s.failedGuests, s.held = map[string]bool{}, map[string]bool{}, map[string]bool{}
		s.notDemoted = map[placedResource]bool{}
		s.waiting, s.outdated, s.ignoresUnmanaged = nil, false, false
	}
	l.stopNext()
}

// endStep notes that a running step has ended.
func (l *Node) endStep(key string, ok bool) {
	s := &l.selfStop
	r := s.running[key]
	delete(s.running, key)
	switch {
	case ok || r.action == "notify":
		delete(s.open, r.id)
	case r.action == "demote":
		s.notDemoted[placedResource{r.machine.name, r.resource}], s.outdated = true, true
	case r.machine == l.machine:
		s.failed[r.resource], s.outdated = true, true
	default:
		s.failedGuests[r.machine.name], s.outdated = true, true
	}
}

// failOverdueSteps marks a running operation as failed if its deadline has passed.
func (l *Node) failOverdueSteps() {
	running := l.selfStop.running
	for _, key := range slices.Sorted(maps.Keys(running)) {
		if r := running[key]; l.Now.Mono >= r.deadline {
			l.Log(step.Error, "timed out waiting for the result of an action", "resource", r.resource, "key", key)
			l.endStep(key, false)
		}
	}
}

// replanStops computes a new transition graph for the remaining stops. Some stops in the old graph might still be
// waiting for their prerequisites. The method marks the resources of those stops as "held", which means that only
// a later graph may stop them. The mark prevents [Node.stopRemaining] from stopping those resources out of order.
func (l *Node) replanStops() {
	s := &l.selfStop
	for _, id := range l.waitingStops() {
		s.held[id] = true
	}
	for key, r := range s.running { // any order: the steps are independent
		r.id = 0
		s.running[key] = r
	}
	l.findExemptions()
	for _, d := range l.duties() {
		s.covered[d] = true
	}
	l.planStops()
}

// duties returns the stops and demotions that this node's resources need.
func (l *Node) duties() []duty {
	var list []duty
	for _, id := range l.unprobedResources() {
		list = append(list, duty{"stop", id})
	}
	for _, r := range l.possiblyActive() {
		list = append(list, duty{"stop", r.ID})
		if r.MayBePromoted() {
			list = append(list, duty{"demote", r.ID})
		}
	}
	return slices.DeleteFunc(list, func(d duty) bool { return !l.mustStop(d.resource) })
}

// stopNext submits the stop operations whose prerequisites have finished. What happens after the last stop depends
// on why the node is stopping its resources. If the node is shutting down, it leaves the cluster. If it has only
// lost contact with the other nodes, it waits until it can reach them again.
func (l *Node) stopNext() {
	s := &l.selfStop
	l.failOverdueSteps()
	l.dropResolvedFailures()
	if slices.ContainsFunc(l.duties(), func(d duty) bool { return !s.covered[d] }) {
		l.replanStops()
	}
	for l.fireReady() {
	}
	if len(s.running) == 0 && s.outdated {
		l.replanAndFire()
	}
	if len(s.running) == 0 && !s.ignoresUnmanaged && l.isRecoveredWithoutFencing() {
		s.ignoresUnmanaged = true
		if next, _ := l.nextUnplanned(); next != nil {
			l.replanAndFire()
		}
	}
	failed := false
	if len(s.running) == 0 {
		failed = l.stopRemaining()
	}
	switch {
	case len(s.running) > 0:
		l.setStopTimer()
	case l.IsFenced && failed:
		l.resetAfterFencing("a resource cannot be stopped")
	case l.IsFenced:
		l.exitAfterFencing()
	case !l.alone || !l.isShuttingDown():
		l.stoppingAfterQuorumLoss = false
	case failed:
		l.abandonShutdown("a resource cannot be stopped")
	default:
		l.leave("this node has stopped all its resources without a DC")
	}
}

func (l *Node) replanAndFire() {
	l.replanStops()
	for l.fireReady() {
	}
}

// dropResolvedFailures forgets a resource's failed stop if the resource has stopped after all. For example, the stop's
// result might have arrived after the deadline. If the failure has blocked other stops, those stops are then planned
// again.
func (l *Node) dropResolvedFailures() {
	s := &l.selfStop
	for id := range s.failed { // any order: the resources are independent
		if !slices.ContainsFunc(l.heldResources(), func(r selfstop.Resource) bool { return r.ID == id }) {
			delete(s.failed, id)
			s.outdated = true
		}
	}
}

// fireReady starts each synapse of the transition graph whose prerequisite actions have ended. It
// reports whether it started any synapse.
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
			switch m := l.machineFor(a); {
			case m == nil:
				delete(s.open, a.ID)
			case l.adoptStep(m, a):
			case m != l.machine || a.Operation != "stop" || !s.failed[a.Primitive.ID]:
				l.runUnordered(m, a.ID, history.Operation(a, ""))
			}
		}
	}
	return len(ready) > 0
}

// adoptStep reports whether an earlier transition graph has already started the given stop or demotion, and the
// operation is still running. If so, the running operation is assigned to the action, and its result will complete the
// action in the current graph.
func (l *Node) adoptStep(m *machine, a *graph.Action) bool {
	s := &l.selfStop
	for _, key := range slices.Sorted(maps.Keys(s.running)) {
		r := s.running[key]
		if r.id == 0 && r.machine == m && r.resource == a.Primitive.ID && r.action == a.Operation && r.action != "notify" {
			r.id = a.ID
			s.running[key] = r
			s.tried[r.resource] = s.tried[r.resource] || m == l.machine && r.action == "stop"
			return true
		}
	}
	return false
}

// machineFor returns the machine that has to run an action of the graph. It returns nil if the
// action is not needed, for example because a DC has already stopped the resource.
func (l *Node) machineFor(a *graph.Action) *machine {
	if a.Kind != graph.RscOp || a.Primitive == nil || !slices.Contains([]string{"stop", "demote", "notify"}, a.Operation) {
		return nil
	}
	m, id := l.machine, a.Primitive.ID
	switch {
	case a.OnNode != l.name:
		m = l.guestToStop(a.OnNode)
	case !l.mustStop(id) && (l.exemptions[id] == exemptUnmanaged || !l.selfStop.prerequisites[a.OperationKey]):
		return nil
	case slices.Contains(l.unprobedResources(), id):
		return m
	}
	needed := m != nil && slices.ContainsFunc(m.possiblyActive(), func(r *history.Resource) bool {
		stopping := r.HasIncompleteStop()
		return r.ID == id && (a.Operation == "stop" || !stopping)
	})
	if !needed {
		return nil
	}
	return m
}

// nextUnplanned returns the next resource to stop without a transition graph, or nil. A resource qualifies if it must
// stop and no graph has stopped or blocked it. Of those resources, the method picks the one that started last. The
// second result is true if some active resource cannot be stopped.
func (l *Node) nextUnplanned() (last *history.Resource, failed bool) {
	l.findExemptions() // The configuration may have changed since the stops began.

	failed = slices.ContainsFunc(l.unprobedResources(), l.mustStop) // only a graph can stop an unprobed resource
	newest := -1
	for _, r := range l.possiblyActive() {
		call, _ := strconv.Atoi(document.Get(r.Last(), "call-id"))
		if call < 0 { // a pending operation is the most recent one
			call = math.MaxInt
		}
		switch {
		case !l.mustStop(r.ID):
		case l.selfStop.tried[r.ID], l.selfStop.held[r.ID]:
			failed = true
		case call > newest:
			newest, last = call, r
		}
	}
	return last, failed
}

// stopRemaining stops the next resource that the transition graphs have left running. It returns true if some active
// resource cannot be stopped.
func (l *Node) stopRemaining() (failed bool) {
	last, failed := l.nextUnplanned()
	if last == nil {
		return failed
	}
	op := lrmd.Op{Resource: last.ID, Agent: last.Agent, Timeout: l.stopTimeout(last.ID), Params: history.InstanceParams(last.Given)}
	copyIdentity(op.Params, last.Given)
	op.Params["CRM_meta_timeout"] = strconv.FormatInt(op.Timeout.Milliseconds(), 10)
	op.Params["crm_feature_set"] = history.FeatureSet
	if last.MayBePromoted() {
		op.Action = "demote"
		l.runUnordered(l.machine, 0, op)
	}
	op.Action = "stop"
	l.runUnordered(l.machine, 0, op)
	return failed
}

// runUnordered runs an operation on this node's own initiative, without a command from a DC.
func (l *Node) runUnordered(m *machine, id int, op lrmd.Op) {
	s := &l.selfStop
	if op.Action == "stop" && m == l.machine {
		s.tried[op.Resource] = true
		r := l.history.Resource(op.Resource) // nil if the resource is unprobed
		isGuest := op.Params["CRM_meta_container"] != "" || r != nil && r.Container() != ""
		if op.Agent.IsConnection() && !isGuest {
			// The remote node's resources keep running, and another node will take over the connection.
			op.Params["CRM_meta_reconnects"] = "true"
		}
		l.releaseRemote(op.Resource, "this node is stopping its resources")
		if r != nil && l.primitive(r.ID) == nil {
			// The resource is no longer configured.
			op = lrmd.Instance{Agent: op.Agent, Params: history.InstanceParams(r.Given)}.Apply(op)
		}
	}
	op.UserData = graph.Key{ActionID: -1, TransitionID: -1, UUID: l.Cfg.NewID()}.String()
	s.running[op.UserData] = runningStep{id: id, machine: m, resource: op.Resource, action: op.Action}
	l.extendDeadlines(m, op)
	m.invokeOp(op)
}

// stopTimeout returns the timeout of a stop that the scheduler did not plan.
func (l *Node) stopTimeout(rsc string) time.Duration {
	timeout := minStopTimeout
	for op := range document.Children(document.Child(l.primitive(rsc), "operations"), "op") {
		if t, ok := value.Duration(document.Get(op, "timeout")); ok && document.Get(op, "name") == "stop" {
			timeout = max(timeout, t)
		}
	}
	return timeout
}

// continueSelfStop starts the next stops if the node is stopping its resources without a DC. It is
// called after each operation result is recorded, and after a one-shot operation was canceled.
func (l *Node) continueSelfStop(res lrmd.Result) {
	s := &l.selfStop
	r, own := s.running[res.Op.UserData]
	switch {
	case own && res.Status == lrmd.StatusCancelled && r.action != "notify":
		// The operation did not run, because a refresh has canceled it. The next transition graph will include the
		// operation again.
		delete(s.running, res.Op.UserData)
		s.outdated = true
		if r.machine == l.machine {
			delete(s.tried, r.resource)
		}
	case own:
		l.endStep(res.Op.UserData, !history.Failed(res, 0))
	}
	if l.stoppingAfterQuorumLoss && l.Quorum.Quorate {
		l.stoppingAfterQuorumLoss = false
	}
	if (l.alone || l.stoppingAfterQuorumLoss) && !l.leaving && s.running != nil && (own || res.Op.Interval == 0) {
		l.stopNext()
	}
}

// conflictsWithSelfStop reports whether an action of the DC would undo or repeat the stops that this node runs without
// a DC.
func (l *Node) conflictsWithSelfStop(a *graph.Action) bool {
	for _, r := range l.selfStop.running {
		if a.OfConnection() && r.machine.name == a.Primitive.ID && l.Now.Mono < r.deadline {
			return true // ending the connection would fail the operation inside the guest
		}
	}
	if a.Primitive != nil && (isActivating(a.Operation) || a.Operation == "migrate_to" || lrmd.Op{Action: a.Operation}.IsReload()) {
		// The DC may have sent the action just before this node lost quorum. By now, this node may be stopping
		// resources that the action depends on.
		return !l.Quorum.Quorate && l.stopsWithoutQuorum() && (l.stoppingAfterQuorumLoss || l.needsQuorum(a.Primitive.ID))
	}
	if a.Primitive == nil || a.RouterNode != "" && a.RouterNode != a.OnNode || a.Operation != "demote" {
		return false
	}
	return l.stoppingAfterQuorumLoss && l.exemptions[a.Primitive.ID] == notExempt ||
		l.selfStop.tried[a.Primitive.ID] && !l.isActive(a.Primitive.ID)
}
