// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// actionFlags is a set of boolean properties of an action.
type actionFlags uint

const (
	pseudo actionFlags = 1 << iota
	runnable
	optional
	alwaysInGraph
	attrsEvaluated
	migratable
	inGraph
	migrationAbort
	reschedule
	detectLoop
	deduplicated
	onDC
	beforeReconnect // a probe that runs before its remote or guest node is reconnected
	hasOwnCause     // see [scheduler.markOwnCauses]
)

// Task names of actions.
const (
	taskStart       = "start"
	taskStarted     = "running"
	taskStop        = "stop"
	taskStopped     = "stopped"
	taskPromote     = "promote"
	taskPromoted    = "promoted"
	taskDemote      = "demote"
	taskDemoted     = "demoted"
	taskMonitor     = "monitor"
	taskNotify      = "notify"
	taskNotified    = "notified"
	taskCancel      = "cancel"
	taskDelete      = "delete"
	taskLRMDelete   = "lrm_delete"
	taskReload      = "reload-agent"
	taskMigrateTo   = "migrate_to"
	taskMigrateFrom = "migrate_from"
	taskFence       = "stonith"
	taskShutdown    = "do_shutdown"
	taskClear       = "clear_failcount"
	taskMaintenance = "maintenance_nodes"
)

// action is an operation, a cluster event or a pseudo action that the transition may include.
type action struct {
	id         int
	s          *scheduler
	rsc        *rsc
	node       *node
	router     *node // forwards the action to a remote node whose connection stops, restarts or moves
	task       string
	cancelTask string
	key        string
	reason     string
	flags      actionFlags
	meta       metaAttrs
	extra      map[string]string // instance attributes of the operation
	needs      status.Requires
	priority   score
	config     *etree.Element
	blockedBy  *action         // the action, if known, that made this action unrunnable
	before     []*orderingEdge // in the order of creation
	after      []*orderingEdge
	// runnableBefore counts this action's runnable predecessors. If minRunnable is not zero, the
	// action needs at least that many runnable predecessors to be runnable itself.
	runnableBefore, minRunnable int
	walk                        int  // number of the last graph traversal that visited this action
	restartsNothing             bool // see [orderProbeBeforeRestarts]
}

// orderingEdge links an action to another action that is ordered before or after it.
type orderingEdge struct {
	action *action
	rel    relation
	graph  bool // the ordering was added to the graph as an input
}

func (a *action) is(f actionFlags) bool     { return a.flags&f == f }
func (a *action) set(f actionFlags)         { a.setFlags(a.flags | f) }
func (a *action) clear(f actionFlags)       { a.setFlags(a.flags &^ f) }
func (f actionFlags) is(o actionFlags) bool { return f&o == o }

func (a *action) setFlags(flags actionFlags) {
	if a.flags != flags {
		a.flags = flags
		a.noteChange()
	}
}

// setReason records why the action is scheduled. It replaces an existing reason only if force is
// true.
func (a *action) setReason(why string, force bool) {
	if a.reason == "" || force {
		a.reason = why
	}
}

// describeAsCause returns a phrase, such as "unrunnable db start", that names this action as the cause of a change
// to another action. The argument f is the flag that was cleared on the other action.
func (a *action) describeAsCause(f actionFlags) string {
	word := "required"
	switch f {
	case runnable:
		word = "unrunnable"
	case migratable:
		word = "unmigrateable"
	}
	if a.rsc != nil {
		word += " " + a.rsc.ID
	}
	return word + " " + a.task
}

// clearFlagDueTo clears a flag of this action. It also records the other action that caused the
// change.
func (a *action) clearFlagDueTo(f actionFlags, cause *action) {
	if a.is(f) {
		a.clear(f)
		if f == runnable {
			a.blockedBy = cause
		}
		if a.s.in.Trace {
			a.s.recordClearedFlag(a, clearedFlag{flag: f, cause: cause})
		}
		if a.rsc != cause.rsc {
			a.setReason(cause.describeAsCause(f), false)
		}
	}
}

func (a *action) intervalMS() uint {
	v, has := a.meta.lookup("interval")
	if !has {
		return 0
	}
	n, err := strconv.ParseUint(v, 10, 32)
	if err != nil {
		return 0
	}
	return uint(n)
}

// opAction finds or creates an action of a resource. The node may be nil.
func (s *scheduler) opAction(r *rsc, key, task string, on *node, isOptional bool) *action {
	a := r.findOldestAction(key, on)
	if a == nil {
		a = s.newAction(key, task, r, on, isOptional)
	}
	_, recurring := a.meta.lookup("interval")
	if a.node != nil && !a.is(pseudo) && !r.Is(status.Managed) && !recurring {
		a.set(optional)
	} else if !isOptional {
		a.clear(optional)
	}
	if a.node != nil && a.config != nil && !a.is(attrsEvaluated) {
		a.extra = s.c.OpParams(a.config, a.node)
		a.set(attrsEvaluated)
	}
	s.updateRunnable(a)
	return a
}

// plainAction finds or creates an action that has no resource, such as a fencing action.
func (s *scheduler) plainAction(key, task string, on *node, isOptional bool) *action {
	a := s.singletons[key]
	if a == nil {
		a = s.newAction(key, task, nil, on, isOptional)
	}
	if !isOptional {
		a.clear(optional)
	}
	return a
}

// pseudoAction finds or creates a named pseudo action that has no resource. A pseudo action
// executes nothing and exists only to order other actions.
func (s *scheduler) pseudoAction(name string) *action {
	a := s.singletons[name]
	if a == nil {
		a = s.plainAction(name, name, nil, true)
		a.set(pseudo | runnable)
	}
	return a
}

func (s *scheduler) newAction(key, task string, r *rsc, on *node, isOptional bool) *action {
	if len(s.actionSlab) == 0 {
		s.actionSlab = make([]action, slabSize)
	}
	a := &s.actionSlab[0]
	s.actionSlab = s.actionSlab[1:]
	*a = action{id: len(s.actions) + 1, s: s, rsc: r, node: on, task: task, key: key, flags: runnable}
	if task == taskLRMDelete {
		a.set(onDC)
	}
	if isOptional {
		a.set(optional)
	}
	s.actions = append(s.actions, a)
	if r == nil {
		s.singletons[key] = a
		return a
	}
	var interval uint
	if key != r.key(task) {
		_, _, interval, _ = graph.ParseOpKey(key)
	}
	a.config = r.Operation(task, interval, true)
	if a.config == nil && strings.Contains(key, "_notify_") {
		a.config = r.Operation(taskNotify, 0, true)
	}
	a.meta.base = s.opMeta(r, on, task, interval, a.config)
	a.needs = r.ActionRequires(task)
	r.actions = append(r.actions, a)
	a.noteChange()
	return a
}

// findOldestAction returns the resource's oldest action that matches a key and a node. An action
// that has no node yet matches too, and is assigned to the node as a side effect.
func (r *rsc) findOldestAction(key string, on *node) *action {
	var oldest *action
	for _, a := range r.actions {
		if equalIgnoringCase(a.key, key) && a.bind(on) && oldest == nil {
			oldest = a
		}
	}
	return oldest
}

// bind assigns the action to a node, unless the action already has one. It reports whether the
// action is now on that node. If the node is nil, bind changes nothing and returns true.
func (a *action) bind(on *node) bool {
	if on != nil && a.node == nil {
		a.node = on
		a.noteChange()
	}
	return on == nil || a.node == on
}

// equalIgnoringCase compares two action keys or task names, ignoring case.
func equalIgnoringCase(a, b string) bool {
	return len(a) == len(b) && (a == b || strings.EqualFold(a, b))
}

// find returns the resource's actions that match a key and a node, oldest first. A nil node matches
// every action. An action that has no node yet matches too, and is assigned to the node as a side
// effect.
func (r *rsc) find(key string, on *node) []*action {
	var out []*action
	for _, a := range r.actions {
		if equalIgnoringCase(a.key, key) && a.bind(on) {
			out = append(out, a)
		}
	}
	return out
}

// findExact returns the resource's actions that match a key and a node. Unlike [rsc.find], it skips
// actions that have no node yet.
func (r *rsc) findExact(key string, on *node) []*action {
	var out []*action
	for _, a := range r.actions {
		if on != nil && a.node == on && equalIgnoringCase(a.key, key) {
			out = append(out, a)
		}
	}
	return out
}

// findTask returns the resource's non-recurring actions for the given task.
func (r *rsc) findTask(task string, on *node, exact bool) []*action {
	if exact {
		return r.findExact(r.key(task), on)
	}
	return r.find(r.key(task), on)
}

// latestAction returns the newest action with the given key, task and node. An empty key, an
// empty task or a nil node matches any value.
func (r *rsc) latestAction(key, task string, on *node) *action {
	r.s.steps++
	for _, a := range slices.Backward(r.actions) {
		if (on == nil || a.node == on) && (task == "" || equalIgnoringCase(a.task, task)) &&
			(key == "" || equalIgnoringCase(a.key, key)) {
			return a
		}
	}
	return nil
}

// key returns the action key for a non-recurring task of the resource, such as "db_start_0".
func (r *rsc) key(task string) string {
	for i := range r.keys {
		if r.keys[i].task == task {
			return r.keys[i].key
		}
	}
	key := graph.OpKey(r.ID, task, 0)
	r.keys = append(r.keys, taskKey{task, key})
	return key
}

// opKey returns the action key for a task and an interval.
func (r *rsc) opKey(task string, intervalMS uint) string {
	if intervalMS == 0 {
		return r.key(task)
	}
	return graph.OpKey(r.ID, task, intervalMS)
}

// taskKey caches the action key of a task.
type taskKey struct{ task, key string }

func (r *rsc) taskAction(task string, on *node, isOptional bool) *action {
	return r.s.opAction(r, r.key(task), task, on, isOptional)
}

// pseudoOp finds or creates a pseudo action that belongs to the resource, such as the "running"
// action of a group.
func (r *rsc) pseudoOp(task string, isOptional, isRunnable bool) *action {
	a := r.taskAction(task, nil, isOptional)
	a.set(pseudo)
	if isRunnable {
		a.set(runnable)
	}
	return a
}

// quorumPolicy returns the no-quorum policy that currently applies to the resource.
func (s *scheduler) quorumPolicy(r *rsc) status.NoQuorumPolicy {
	p := s.c.Options.NoQuorum
	switch {
	case s.c.Quorate:
		return status.NoQuorumIgnore
	case p != status.NoQuorumDemote:
		return p
	case r.Role == status.RolePromoted || r.Role == status.RoleUnpromoted:
		if r.NextRole > status.RoleUnpromoted {
			r.SetNextRole(status.RoleUnpromoted, "no-quorum-policy=demote")
		}
		return status.NoQuorumIgnore
	}
	return status.NoQuorumStop
}

// updateRunnable sets or clears the action's runnable flag, depending on its node and on quorum.
func (s *scheduler) updateRunnable(a *action) {
	r, n := a.rsc, a.node
	switch {
	case a.is(pseudo):
	case n == nil:
		a.clear(runnable)
	case !a.is(onDC) && !n.Online && (!n.IsGuest() || n.RemoteReset) && !a.keepsRoleUnattended():
		a.clear(runnable)
		if r.Is(status.Managed) && a.task == taskStop && !n.Unclean {
			s.fenceNode(n, "stop is unrunnable", false)
		}
	case !a.is(onDC) && n.Pending:
		a.clear(runnable)
	case a.needs == status.RequiresNothing:
		a.reason = ""
		if n.IsGuest() && !s.c.CanFence(n) {
			a.clear(runnable)
		} else {
			a.set(runnable)
		}
	default:
		switch s.quorumPolicy(r) {
		// With no-quorum-policy=fence, a node that is exempt from fencing behaves as with "stop".
		case status.NoQuorumStop, status.NoQuorumFence:
			a.clear(runnable)
			a.setReason("no quorum", true)
		case status.NoQuorumFreeze:
			if !r.Active(true) || r.NextRole > r.Role {
				a.clear(runnable)
				a.setReason("quorum freeze", true)
			}
		default:
			a.set(runnable)
		}
	}
}

// order makes the action "first" run before the action "then". It reports whether it added an ordering. It adds none
// if, for example, the ordering already exists.
//
// Pacemaker drops a new ordering if it shares any flag with an existing ordering between the same two actions. An
// existing optional ordering can thus cause a new mandatory ordering to be dropped. This function does the same for a
// CIB that comes from Pacemaker. For a CIB from a Quorate cluster, the mandatory ordering is added anyway.
func order(first, then *action, rel relation) bool {
	if rel == 0 || first == nil || then == nil {
		return false
	}
	var existing relation
	for _, o := range first.after {
		if o.action == then {
			existing |= o.rel
		}
	}
	s := first.s
	if existing&rel != 0 && !(rel.strengthens(existing) && s.c.IsRunByQuorate()) {
		return false
	}
	first.after = append(first.after, s.newEdge(then, rel))
	then.before = append(then.before, s.newEdge(first, rel))
	return true
}

// slabSize is the number of small objects that are allocated together in one slab.
const slabSize = 256

func (s *scheduler) newEdge(a *action, rel relation) *orderingEdge {
	if len(s.relatedSlab) == 0 {
		s.relatedSlab = make([]orderingEdge, slabSize)
	}
	r := &s.relatedSlab[0]
	s.relatedSlab = s.relatedSlab[1:]
	r.action, r.rel = a, rel
	return r
}

// processIntents creates the actions that the operation history calls for, such as a stop after a
// failure. Package status lists these actions as [status.Intent] values while it unpacks the
// history.
func (s *scheduler) processIntents() {
	list := s.c.Intents
	// Processing an intent can add new intents. Clear the list, so that a nested call of this method handles only the
	// new intents.
	s.c.Intents = nil
	for _, i := range list {
		r := s.of[i.Rsc]
		unmanaged := i.Managed && !r.Is(status.Managed)
		if unmanaged {
			r.Set(status.Managed) // temporarily restore the flag that the resource had when the intent was recorded
		}
		if a := s.processIntent(i, r); a != nil && i.Offline && !a.is(onDC) {
			a.clear(runnable)
		}
		if unmanaged {
			r.Clear(status.Managed)
		}
	}
}

// processIntent creates or updates the action that one [status.Intent] asks for. If it creates a
// resource action, it returns that action. Otherwise, it returns nil.
func (s *scheduler) processIntent(i status.Intent, r *rsc) *action {
	switch i.Kind {
	case status.IntentFence:
		s.fenceOp(i.Node, "", true, i.Reason, i.PriorityDelay)
	case status.IntentAction:
		return s.opAction(r, graph.OpKey(r.ID, i.Task, i.IntervalMS), i.Task, i.Node, true)
	case status.IntentStop:
		stop := r.taskAction(taskStop, i.Node, false)
		if i.AfterFencingOf != nil {
			s.targetStops = append(s.targetStops, targetStop{stop: stop, source: i.AfterFencingOf})
		}
		return stop
	case status.IntentDemote:
		return r.taskAction(taskDemote, i.Node, false)
	case status.IntentStopOptional:
		for _, a := range r.findTask(taskStop, i.Node, false) {
			a.set(optional)
		}
	case status.IntentClearFailCount:
		clear := s.clearFailCount(r, i.Node)
		if i.AfterRemoteFencing {
			if n := s.findNode(r.ID); n != nil {
				order(s.fenceOp(n, "", true, "", false), clear, relFirstImpliesThen)
			}
		}
		return clear
	case status.IntentDeleteHistory:
		return r.taskAction(taskLRMDelete, i.Node, false)
	}
	return nil
}

func (s *scheduler) clearFailCount(r *rsc, n *node) *action {
	a := r.taskAction(taskClear, n, false)
	a.meta.set("op_no_wait", "true")
	return a
}
