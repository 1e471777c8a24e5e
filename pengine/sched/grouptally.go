// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "slices"

// A group's action has an ordering with each member, and every evaluation of such an ordering asks for the state of
// all members. This file keeps running totals, so that the answer does not take a pass over the group each time.

// memberState classifies the action that a group member has for one task.
type memberState struct{ missing, required, unrunnable bool }

// A tally summarizes the actions that a group's members have for one task on one node.
type tally struct {
	states                        []memberState // indexed like the members
	missing, required, unrunnable int           // the number of states in which each field is true
	applied                       int           // the number of entries of [groupCache.changed] that the totals reflect
}

type tallyKey struct {
	task string
	node *node // nil matches any node
}

// A groupCache holds facts that are derived from a group's members.
type groupCache struct {
	tallies map[tallyKey]*tally
	changed []int // the positions of the members whose actions have changed since the first tally was created

	node        *node // the result of [rsc.groupHome]
	assignments int   // the value of [scheduler.assignments] when node was computed
}

// noteChange must be called whenever an action is created, or its task, node or flags change.
func (a *action) noteChange() {
	if r := a.rsc; r != nil && r.parent != nil && r.parent.cache.tallies != nil {
		r.parent.cache.changed = append(r.parent.cache.changed, r.position)
	}
}

// tally returns the current summary of the members' newest actions for a task on a node.
func (g group) tally(task string, n *node) *tally {
	t := g.cache.tallies[tallyKey{task, n}]
	if t == nil {
		if g.cache.tallies == nil {
			g.cache.tallies = map[tallyKey]*tally{}
		}
		t = &tally{states: make([]memberState, len(g.children)), applied: len(g.cache.changed)}
		g.cache.tallies[tallyKey{task, n}] = t
		for _, m := range g.children {
			t.refresh(m, task, n)
		}
	}
	for _, position := range g.cache.changed[t.applied:] {
		t.refresh(g.children[position], task, n)
	}
	t.applied = len(g.cache.changed)
	return t
}

// refresh replaces a member's contribution to the totals.
func (t *tally) refresh(m *rsc, task string, n *node) {
	state := memberState{missing: true}
	if a := m.latestAction("", task, n); a != nil {
		flags := m.v.actionFlags(a, n)
		state = memberState{required: !flags.is(optional), unrunnable: !flags.is(runnable)}
	}
	t.count(t.states[m.position], -1)
	t.count(state, 1)
	t.states[m.position] = state
}

func (t *tally) count(state memberState, amount int) {
	if state.missing {
		t.missing += amount
	}
	if state.required {
		t.required += amount
	}
	if state.unrunnable {
		t.unrunnable += amount
	}
}

// firstObstacle returns the state of the first member whose action is missing or unrunnable. Such a member must exist.
func (t *tally) firstObstacle() memberState {
	return t.states[slices.IndexFunc(t.states, func(s memberState) bool { return s.missing || s.unrunnable })]
}

// isSettledCompletion reports whether the action completes a group's start or stop, and already has every flag that
// runnable members can give it. Each member that restarts updates that action, so evaluating the orderings with all
// members again would take quadratic time.
func (a *action) isSettledCompletion() bool {
	if a.rsc == nil || a.is(optional) || !a.is(alwaysInGraph) || a.task != taskStarted && a.task != taskStopped {
		return false
	}
	g, ok := a.rsc.v.(group)
	return ok && g.tally(primitiveTask(g.children[0], a.task), nil).unrunnable == 0 &&
		g.tally(a.task, a.node).missing == len(g.children)
}

// followsRunnableMember reports whether an input of a group's action is the implicit ordering after a runnable action of
// a member. Such an input cannot change an action for which [action.isSettledCompletion] is true.
func (a *action) followsRunnableMember(in *orderingEdge) bool {
	const implicit = relFirstImpliesThen | relUnrunnableFirstBlocks | relFirstImpliesThenGraphed
	first := in.action
	return in.rel&^implicit == 0 && first.is(runnable) && first.rsc != nil && first.rsc.parent == a.rsc
}

// groupHome returns the node that a group's members are assigned to. It returns nil if they are assigned to no node or
// to several.
func (r *rsc) groupHome() *node {
	if r.cache.assignments != r.s.assignments {
		r.cache.node, r.cache.assignments = r.assignedTo().on(), r.s.assignments
	}
	return r.cache.node
}
