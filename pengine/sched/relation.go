// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// relation is a set of flags that define the effect of an ordering between two actions.
type relation uint32

const (
	relOrdered relation = 1 << iota
	relIfFirstUnmigratable
	relThenImpliesFirst
	relFirstImpliesThen
	relPromotedThenImpliesFirst
	relUnmigratableThenBlocks
	relUnrunnableFirstBlocks
	relFirstElseThen
	relFirstImpliesSameNodeThen
	relNestedRemoteProbe
	relIntermediateStop
	relSerialize
	relIfOnSameNode
	relThenImpliesFirstGraphed
	relFirstImpliesThenGraphed
	relAsymmetric
	relIfOnSameNodeOrTarget
	relMinRunnable
	relIfRequiredOnSameNode
	relGuestAllowed
	relThenCancelsFirst
	relThenDemotesFirst // a demotion ("first") becomes required if its prerequisite ("then") is stopped or demoted
	relWaitsOnly        // "then" waits even for an unrunnable "first", but neither action changes the other's flags
)

// relMandatory contains the flags that distinguish mandatory orders from optional ones.
const relMandatory = relFirstImpliesThen | relThenImpliesFirst | relUnrunnableFirstBlocks | relAsymmetric |
	relThenDemotesFirst | relWaitsOnly

func (r relation) is(o relation) bool { return r&o == o }

// The strengthens method reports whether r is a mandatory ordering that is stricter than the existing relation. It
// returns false for the implicit orderings of group members, which lack the relOrdered flag. If the result were true
// for those implicit orderings, restarting one member of an unordered group would restart all other members.
func (r relation) strengthens(existing relation) bool {
	return r.is(relOrdered) && !existing.is(r&relMandatory)
}

// An ordering says that one action must run before another. It is applied after all actions have been created. Each
// side of the ordering is given either as a specific action, or as a resource and an action key.
type ordering struct {
	first, then             *rsc
	firstKey, thenKey       string
	firstAction, thenAction *action
	rel                     relation
}

func (s *scheduler) addOrdering(o ordering) {
	if o.first == nil && o.firstAction != nil {
		o.first = o.firstAction.rsc
	}
	if o.then == nil && o.thenAction != nil {
		o.then = o.thenAction.rsc
	}
	if o.firstKey == "" && o.firstAction != nil {
		o.firstKey = o.firstAction.key
	}
	if o.thenKey == "" && o.thenAction != nil {
		o.thenKey = o.thenAction.key
	}
	if len(s.orderingSlab) == 0 {
		s.orderingSlab = make([]ordering, slabSize)
	}
	p := &s.orderingSlab[0]
	s.orderingSlab = s.orderingSlab[1:]
	*p = o
	s.orderings = append(s.orderings, p)
	s.orderMigrations(p)
}

// orderTasks orders a task of one resource before a task of another resource.
func orderTasks(first *rsc, firstTask string, then *rsc, thenTask string, rel relation) {
	if first == then && firstTask == thenTask && first.s.c.IsRunByQuorate() {
		return // the constraint names two members of one cloned group, so both IDs resolve to the same clone
	}
	first.s.addOrdering(ordering{
		first: first, firstKey: first.key(firstTask), then: then, thenKey: then.key(thenTask), rel: rel,
	})
}

// applyOrderings links the actions that the ordering constraints refer to. It then propagates
// action flags along those links until nothing changes.
func (s *scheduler) applyOrderings() {
	for _, o := range s.orderings {
		switch {
		case o.first != nil:
			s.orderFirst(o)
		case o.then != nil:
			s.orderAfter(o.firstAction, o.then, o)
		default:
			order(o.firstAction, o.thenAction, o.rel)
		}
	}
	for _, v := range slices.Backward(s.actions) {
		s.blockDependents(v)
	}
	s.orderProbes()
	for _, v := range slices.Backward(s.actions) {
		s.update(v)
	}
	s.settleCollectiveOrders()
	s.keepPrerequisitesOfBlocked()
	s.dropInvalidOrderings()
	s.breakConnectionCycles()
	s.connectBeforeProbing()
	s.breakUnfencingCycles()
}

// findByTask returns the resource's actions that have the same task and interval as an action key.
// For example, the key "other_start_0" finds this resource's start actions.
func (r *rsc) findByTask(key string) []*action {
	if list := r.find(key, nil); len(list) > 0 {
		return list
	}
	_, task, interval, err := graph.ParseOpKey(key)
	if err != nil {
		return nil
	}
	own := r.opKey(task, interval)
	if own == key {
		return nil // the key already refers to this resource
	}
	return r.find(own, nil)
}

func (s *scheduler) orderFirst(o *ordering) {
	var firsts []*action
	if o.firstAction != nil {
		firsts = []*action{o.firstAction}
	} else {
		firsts = o.first.findByTask(o.firstKey)
	}
	if len(firsts) == 0 && o.first != o.then {
		_, task, interval, _ := graph.ParseOpKey(o.firstKey)
		if !o.first.hasNothingToEnd(task) {
			firsts = []*action{s.opAction(o.first, o.first.opKey(task, interval), task, nil, true)}
		}
	}
	then := o.then
	if then == nil {
		if o.thenAction == nil {
			return
		}
		then = o.thenAction.rsc
	}
	for _, a := range firsts {
		if then == nil {
			if o.rel.is(relMinRunnable) && s.c.IsRunByQuorate() {
				a = a.completionAction()
			}
			order(a, o.thenAction, o.rel)
		} else {
			s.orderAfter(a, then, o)
		}
	}
}

// hasNothingToEnd reports whether the task is a stop of a stopped resource, or a demotion of a resource that is not
// promoted. An ordering must not create a placeholder action for such a task, because a placeholder is unrunnable. For
// example, an unrunnable placeholder for one group member's demotion makes the whole group's demotion unrunnable. Some
// other members might really be demoted, but the actions after the group's demotion would no longer wait for them.
func (r *rsc) hasNothingToEnd(task string) bool {
	role := r.State(true)
	if task == taskDemote && r.parent.isVariant(status.Group) && r.s.c.IsRunByQuorate() {
		return role != status.RolePromoted
	}
	return role == status.RoleStopped && task == taskStop || role == status.RoleUnpromoted && task == taskDemote
}

func (s *scheduler) orderAfter(first *action, then *rsc, o *ordering) {
	var thens []*action
	if o.thenAction != nil {
		thens = []*action{o.thenAction}
	} else {
		thens = then.findByTask(o.thenKey)
	}
	rel := o.rel
	if first != nil && first.rsc == then && first.is(migrationAbort) {
		rel &^= relFirstImpliesThen
	}
	if first == nil && !rel.is(relFirstImpliesThen) {
		return
	}
	for _, a := range thens {
		if first != nil {
			order(first, a, a.relationAfter(first, rel))
		} else {
			a.clear(runnable)
		}
	}
}

// dropInvalidOrderings removes two kinds of ordering. The first kind would create a loop. The
// second would make a guest node's launcher wait for an action inside that guest.
func (s *scheduler) dropInvalidOrderings() {
	for _, a := range slices.Backward(s.actions) {
		for _, in := range slices.Backward(a.before) {

			guest := !in.rel.is(relGuestAllowed) && in.action.rsc != nil && a.rsc.launchesGuest(in.action.node)
			loop := in.rel == relIfOnSameNodeOrTarget && a.rsc != nil && a.task == taskMigrateTo && s.hasLoop(a, a, in)
			if guest || loop {
				in.rel = 0
			}
		}
	}
}

// launchesGuest reports whether n is a guest node that the resource launches.
func (r *rsc) launchesGuest(n *node) bool {
	return r != nil && len(r.launched) > 0 && n != nil && n.Connection != nil && n.Connection.Launcher == r.Resource
}

// changedActions records which of two ordered actions had its flags changed: the earlier one, the
// later one or both.
type changedActions uint

const (
	changedFirst changedActions = 1 << iota
	changedThen
)

// flagsFor returns the action flags to use when an ordering is evaluated on node n. The node
// matters only for the actions of a clone.
func (a *action) flagsFor(n *node) actionFlags {
	if a.rsc == nil {
		return a.flags
	}
	f := a.rsc.v.actionFlags(a, nil)
	if n == nil || !a.rsc.isVariant(status.Clone) {
		return f
	}
	g := a.rsc.v.actionFlags(a, n)
	if f.is(runnable) {
		g |= runnable
	}
	return g
}

// isPartOf reports whether r is a descendant of the given resource, or a container that has been removed from it.
func (r *rsc) isPartOf(whole *rsc) bool {
	return r.hasAncestor(whole) || whole.bundle != nil && slices.Contains(whole.Bundle.RemovedContainers, r.Resource)
}

// completionAction maps an action of a group, clone or bundle to the pseudo action
// that marks its completion. For example, "start" maps to "running". Other actions are
// returned unchanged.
func (a *action) completionAction() *action {
	r := a.rsc
	if r == nil || r.Variant == status.Primitive || strings.Contains(a.key, taskNotify) {
		return a
	}
	id, task, interval, err := graph.ParseOpKey(a.key)
	if err != nil || interval > 0 {
		return a
	}
	done := map[string]string{
		taskStop: taskStopped, taskStopped: taskStopped, taskStart: taskStarted, taskStarted: taskStarted,
		taskNotified: taskNotified, taskPromote: taskPromoted, taskPromoted: taskPromoted,
		taskDemote: taskDemoted, taskDemoted: taskDemoted,
	}[task]
	if done == "" {
		return a
	}
	key := graph.OpKey(id, done, 0)
	// A bundle has no notification actions, because they belong to the clone inside the bundle.
	// Pacemaker looks for them on the bundle anyway and finds none. As a result, Pacemaker does not
	// wait for the bundle's action to complete.
	hasNotifications := r.Variant == status.Clone || r.InBundle() || r.bundle != nil && !r.s.c.IsRunByQuorate()
	if r.Is(status.Notify) && hasNotifications {
		key = graph.NotifyKey(id, "confirmed-post", done)
	}
	if b := r.latestAction(key, "", nil); b != nil {
		return b
	}
	return a
}

// maxUpdates limits the number of flag updates in one scheduler run.
const maxUpdates = 50_000_000

// update recomputes an action's flags from the flags of its predecessors. It then propagates any change to the action's
// successors.
func (s *scheduler) update(then *action) {
	s.updates++
	if s.updates > maxUpdates {
		return
	}
	var ch changedActions
	last := then.flags
	if then.minRunnable > 0 {
		then.runnableBefore = 0
		then.clear(runnable)
	}
	settled := then.isSettledCompletion()
	for _, v := range slices.Backward(then.before) {
		if !settled || !then.followsRunnableMember(v) {
			s.updateFrom(then, v, &ch)
			settled = then.isSettledCompletion()
		}
	}
	if then.minRunnable > 0 {
		if last == then.flags {
			ch &^= changedThen
		} else {
			ch |= changedThen
		}
	}
	if ch&changedThen != 0 {
		if last.is(runnable) && !then.is(runnable) {
			s.blockDependents(then)
		}
		s.update(then)
		for _, v := range slices.Backward(then.after) {
			s.update(v.action)
		}
	}
}

// groupNode returns the node on which the action runs. A group's start action has no node, so groupNode returns the
// group's assigned node instead.
func (a *action) groupNode() *node {
	if a.rsc.isVariant(status.Group) && a.task == taskStart {
		return a.rsc.groupHome()
	}
	return a.node
}

func (s *scheduler) updateFrom(then *action, in *orderingEdge, ch *changedActions) {
	s.steps++
	first := in.action
	firstNode, thenNode := first.groupNode(), then.groupNode()
	if in.rel.is(relIfOnSameNode) && firstNode != nil && thenNode != nil && firstNode != thenNode {
		in.rel = 0
		return
	}
	*ch &^= changedFirst
	if first.rsc != nil && in.rel.is(relThenCancelsFirst) && !then.is(optional) {
		first.set(optional)
		if first.task == taskReload {
			first.rsc.unmark(reloading)
		}
	}
	if first.rsc != nil && then.rsc != nil && first.rsc != then.rsc && !then.rsc.isPartOf(first.rsc) {
		first = first.completionAction()
	}
	if first == in.action {
		if in.rel.is(relFirstImpliesThen) && first.restoresRoleFor(then) {
			thenNode = nil // restart the dependent resource, whichever node it runs on
		}
		flags := first.flagsFor(thenNode)
		if in.rel.is(relFirstImpliesThen) && first.restartsInReplicaFor(then, thenNode) {
			flags &^= optional
		}
		if in.rel.is(relFirstImpliesThen) && first.isSpareFor(then) {
			flags |= optional
		}
		*ch |= s.updatePair(first, then, flags, then.flagsFor(firstNode), in)
	} else if order(first, then, in.rel) {
		*ch |= changedThen
		in.rel = 0
	}
	if *ch&changedFirst != 0 {
		for _, v := range slices.Backward(first.after) {
			s.update(v.action)
		}
		s.update(first)
	}
}

// updatePair propagates flags such as "optional" and "runnable" between two ordered actions. The
// relation between the actions determines which flags are propagated.
func (s *scheduler) updatePair(first, then *action, ff, tf actionFlags, in *orderingEdge) changedActions {
	var ch changedActions
	n := then.node
	on := func(r *rsc, flags, filter actionFlags, rel relation) {
		ch |= r.v.updateOrdered(first, then, n, flags, filter, rel)
	}
	if in.rel.is(relFirstImpliesSameNodeThen) {
		in.rel = in.rel&^relFirstImpliesSameNodeThen | relFirstImpliesThen
		n = first.node
	}
	if in.rel.is(relFirstImpliesThen) {
		if then.rsc != nil {
			on(then.rsc, ff&optional, optional, relFirstImpliesThen)
		} else if !ff.is(optional) && then.is(optional) {
			then.clear(optional)
			ch |= changedThen
		}
	}
	if in.rel.is(relIntermediateStop) && then.rsc != nil {
		on(then.rsc, ff, optional|runnable, relIntermediateStop)
	}
	if in.rel.is(relThenImpliesFirst) {
		if first.rsc != nil {
			on(first.rsc, first.flagsBefore(then, ff), optional, relThenImpliesFirst)
		} else if !ff.is(optional) && first.is(runnable) {
			first.clear(runnable)
			ch |= changedFirst
		}
	}
	if in.rel.is(relThenDemotesFirst) {
		ch |= s.demoteBeforeStop(first, then)
	}
	if in.rel.is(relPromotedThenImpliesFirst) && then.rsc != nil {
		on(then.rsc, ff&optional, optional, relPromotedThenImpliesFirst)
	}
	if in.rel.is(relMinRunnable) {
		if then.rsc != nil {
			on(then.rsc, ff, runnable, relMinRunnable)
		} else if ff.is(runnable) {
			then.runnableBefore++
			if then.runnableBefore >= then.minRunnable && !then.is(runnable) {
				then.set(runnable)
				ch |= changedThen
			}
		}
	}
	if in.rel.is(relNestedRemoteProbe) && then.rsc != nil {
		if !ff.is(runnable) && first.rsc != nil && len(first.rsc.ActiveOn) > 0 {
			in.rel = 0
		} else {
			on(then.rsc, ff, runnable, relUnrunnableFirstBlocks)
		}
	}
	if in.rel.is(relUnrunnableFirstBlocks) {
		if then.rsc != nil {
			on(then.rsc, ff, runnable, relUnrunnableFirstBlocks)
		} else if !ff.is(runnable) && then.is(runnable) {
			then.clear(runnable)
			ch |= changedThen
		}
	}
	for _, m := range []struct {
		rel    relation
		filter actionFlags
	}{{relUnmigratableThenBlocks, optional}, {relFirstElseThen, optional}, {relOrdered, runnable}, {relAsymmetric, runnable}} {
		if in.rel.is(m.rel) && then.rsc != nil {
			on(then.rsc, ff, m.filter, m.rel)
		}
	}
	return ch | s.updateGraphed(first, then, ff, tf, in)
}

func (s *scheduler) updateGraphed(first, then *action, ff, tf actionFlags, in *orderingEdge) (ch changedActions) {
	if first.is(runnable) && in.rel.is(relFirstImpliesThenGraphed) && !ff.is(optional) {
		then.set(alwaysInGraph)
	}
	if in.rel.is(relThenImpliesFirstGraphed) && !tf.is(optional) {
		first.set(alwaysInGraph)
	}
	if in.rel&(relFirstImpliesThen|relThenImpliesFirst|relIntermediateStop) != 0 && first.rsc != nil &&
		!first.rsc.Is(status.Managed) && first.rsc.Is(status.Blocked) &&
		!first.is(runnable) &&
		first.task == taskStop &&
		then.is(runnable) {
		then.clear(runnable)
		then.blockedBy = first
		if s.in.Trace {
			s.recordClearedFlag(then, clearedFlag{flag: runnable, cause: first})
		}
		ch |= changedThen
	}
	return ch
}

// updateOrdered is the default way to propagate flags between two ordered actions. Primitives,
// groups, clones and bundles all use it.
func (s *scheduler) updateOrdered(first, then *action, flags, filter actionFlags, rel relation) changedActions {
	ff, tf := first.flags, then.flags
	if rel.is(relAsymmetric) {
		updateAsymmetric(first, then)
	}
	if rel.is(relThenImpliesFirst) && !tf.is(optional) {
		if filter.is(optional) && !flags.is(optional) && ff.is(optional) {
			first.clearFlagDueTo(optional, then)
		}
		if flags.is(migratable) && !then.is(migratable) {
			first.clearFlagDueTo(migratable, then)
		}
	}
	if rel.is(relPromotedThenImpliesFirst) && then.rsc != nil && then.rsc.Role == status.RolePromoted &&
		filter.is(optional) &&
		!then.is(optional) {
		first.clearFlagDueTo(optional, then)
		if first.is(migratable) && !then.is(migratable) {
			first.clearFlagDueTo(migratable, then)
		}
	}
	if rel.is(relUnmigratableThenBlocks) && filter.is(optional) {
		if !then.is(migratable | runnable) {
			first.clearFlagDueTo(runnable, then)
		}
		if !then.is(optional) {
			first.clearFlagDueTo(optional, then)
		}
	}
	if rel.is(relFirstElseThen) && filter.is(optional) && !first.is(runnable) {
		then.clearFlagDueTo(migratable, first)
		then.clear(pseudo)
	}
	if rel.is(relUnrunnableFirstBlocks) && filter.is(runnable) && then.is(runnable) && !flags.is(runnable) {
		then.clearFlagDueTo(runnable, first)
		then.clearFlagDueTo(migratable, first)
	}
	if rel.is(relFirstImpliesThen) && filter.is(optional) && then.is(optional) && !flags.is(optional) &&
		!first.is(migratable) {
		then.clearFlagDueTo(optional, first)
	}
	if rel.is(relIntermediateStop) {
		updateRestartStop(first, then, filter)
	}
	var ch changedActions
	if tf != then.flags {
		ch |= changedThen
		if then.rsc != nil && then.rsc.parent != nil {
			s.update(then)
		}
	}
	if ff != first.flags {
		ch |= changedFirst
	}
	return ch
}

func updateAsymmetric(first, then *action) {
	if then.rsc == nil || first.is(runnable) || first.isAlreadyEnded() {
		return
	}
	if then.is(optional) {
		role := then.rsc.State(true)
		if role == status.RoleStopped && then.task == taskStop {
			return
		}
		if (then.task == taskStop || then.task == taskDemote) && then.rsc.s.c.IsRunByQuorate() {
			// This stop or demotion is optional, so do not block it yet. If a later update makes the action required,
			// that update blocks it.
			return
		}
		on := then.rsc.ActiveOn
		if role >= status.RoleStarted && then.task == taskStart && len(on) == 1 && on[0] == then.node {
			return
		}
	}
	then.clearFlagDueTo(optional, first)
	then.clearFlagDueTo(runnable, first)
}

// updateRestartStop propagates flags between the stop (first argument) and the start (second
// argument) of a restarting resource. If the start is required, the stop becomes required too.
func updateRestartStop(first, then *action, filter actionFlags) {
	needed := filter.is(optional) && !then.is(optional)
	stop := filter.is(runnable) && !then.is(runnable) && then.rsc.Is(status.Managed) && first.rsc == then.rsc
	if !needed && !stop {
		return
	}
	if first.is(runnable) || !then.is(optional) {
		first.clearFlagDueTo(optional, then)
	}
	if !then.is(migratable) {
		first.clearFlagDueTo(migratable, then)
	}
	if !first.is(optional) && !first.is(runnable) {
		then.clearFlagDueTo(runnable, first)
	}
}
