// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// A resource that moves to a remote or guest node keeps running until that node is connected; see
// [scheduler.orderRemoteConnections]. Pacemaker stops the resource's dependents at once, so they stay down for as long
// as a guest takes to boot. This file makes them wait too if such a move is the sole cause of their stop, and ends
// the wait if another stop is urgent.

// markOwnCauses marks the actions that are required before the orderings have implied any others.
func (s *scheduler) markOwnCauses() {
	for _, a := range s.actions {
		if !a.is(optional) {
			a.set(hasOwnCause)
		}
	}
}

// keepDependentsUntilConnected orders the restarts that a waiting move implies after the start of the connection. It
// does nothing while a node is unclean, because a dependent may have lost another prerequisite there.
func (s *scheduler) keepDependentsUntilConnected() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() || slices.ContainsFunc(s.nodes, func(n *node) bool { return n.Unclean }) {
		return
	}
	var inputs, outputs actionLinks
	for _, stop := range s.actions {
		connect := stop.awaitedConnection()
		if connect == nil {
			continue
		}
		if inputs == nil {
			inputs, outputs = s.requiredLinks()
		}
		m := waitingMove{connect, outputs.reachableFrom(connect), inputs, outputs}
		for _, a := range inputs.reachableFrom(stop) {
			if !slices.Contains(m.waiting, a) && m.mayDelay(a) {
				order(connect, a, relOrdered)
				inputs[a], outputs[connect] = append(inputs[a], connect), append(outputs[connect], a)
			}
		}
	}
}

// releaseUrgentStops lets a moving resource stop without waiting for the connection if it cannot start afterward, or if
// its stop is urgent or holds up an urgent one. In Pacemaker, a resource that has lost its ticket can keep running
// until a dependent's guest has booted.
func (s *scheduler) releaseUrgentStops() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	var outputs actionLinks
	for _, stop := range s.actions {
		wait := stop.waitForConnection()
		if wait == nil {
			continue
		}
		if outputs == nil {
			_, outputs = s.requiredLinks()
		}
		canStart := slices.ContainsFunc(stop.rsc.actions, func(a *action) bool { return a.undoes(stop) && a.belongsInGraph() })
		if !canStart || stop.isUrgent() || slices.ContainsFunc(outputs.reachableFrom(stop), (*action).isUrgent) {
			wait.rel = 0
		}
	}
}

// isUrgent reports whether an action stops or demotes a primitive that has lost its ticket or runs twice. The recovery
// from a failure is not urgent enough, because it would keep a healthy resource down until the guest has booted.
func (a *action) isUrgent() bool {
	return endsRole(a.task) && !a.is(pseudo) && a.rsc.isVariant(status.Primitive) &&
		(a.followsTicketLoss() || len(a.rsc.ActiveOn) > 1 && a.rsc.MigrationTarget == nil)
}

// undoes reports whether an action is the start that follows a stop, or the promotion that follows a demotion.
func (a *action) undoes(earlier *action) bool {
	return earlier.task == taskStop && a.task == taskStart || earlier.task == taskDemote && a.task == taskPromote
}

// waitForConnection returns the ordering that makes the stop of a moving resource wait for its target's connection, or nil.
func (a *action) waitForConnection() *orderingEdge {
	if a.task != taskStop || a.rsc == nil || a.is(pseudo) || !a.belongsInGraph() || a.rsc.assigned == nil {
		return nil
	}
	for _, in := range a.before {
		start := in.action
		if in.rel == relOrdered && start.task == taskStart && start.rsc != nil && start.belongsInGraph() &&
			start.rsc.Resource == a.rsc.assigned.node.Connection {
			return in
		}
	}
	return nil
}

// awaitedConnection returns the start of the connection for which the stop of a healthy, moving resource waits, or nil.
func (a *action) awaitedConnection() *action {
	if wait := a.waitForConnection(); wait != nil && !a.rsc.Is(status.Failed) {
		return wait.action
	}
	return nil
}

// A waitingMove describes the part of a transition that waits for the start of one connection.
type waitingMove struct {
	connect         *action
	waiting         []*action // the actions that are ordered after connect
	inputs, outputs actionLinks
}

// mayDelay reports whether a stop or demotion may wait for the connection. The moves must be its only cause, and it
// must hold up nothing that could otherwise run earlier.
func (m waitingMove) mayDelay(stop *action) bool {
	start := m.startAfter(stop)
	if start == nil {
		return false
	}
	followers := m.outputs.reachableFrom(stop)
	couldRunEarlier := func(a *action) bool { return !a.is(pseudo) && !slices.Contains(m.waiting, a) && m.startAfter(a) == nil }
	return !slices.ContainsFunc(followers, couldRunEarlier) &&
		!slices.ContainsFunc(slices.Concat(followers, m.inputs.reachableFrom(start)), m.isOtherCause)
}

// startAfter returns the waiting start or promotion that undoes a stop or demotion which only orderings require. It
// returns nil for any other action.
func (m waitingMove) startAfter(stop *action) *action {
	if stop.rsc == nil || stop.is(pseudo) || stop.is(hasOwnCause) {
		return nil
	}
	for _, a := range stop.rsc.actions {
		if a.undoes(stop) && slices.Contains(m.waiting, a) {
			return a
		}
	}
	return nil
}

// isOtherCause reports whether an action changes the state of a primitive for a reason that has nothing to do with the
// connection or the moves that wait for it.
func (m waitingMove) isOtherCause(a *action) bool {
	changesState := slices.Contains([]string{taskStart, taskStop, taskPromote, taskDemote}, a.task)
	if !changesState || !a.is(hasOwnCause) || !a.rsc.isVariant(status.Primitive) || a.rsc == m.connect.rsc || a.rsc == m.connect.rsc.launcher {
		return false
	}
	return a.task == taskDemote ||
		!slices.ContainsFunc(a.rsc.actions, func(stop *action) bool { return stop.awaitedConnection() == m.connect })
}

// An actionLinks map holds the direct predecessors, or the direct successors, of each action.
type actionLinks map[*action][]*action

// requiredLinks returns the orderings that the transition graph will contain, in both directions.
func (s *scheduler) requiredLinks() (inputs, outputs actionLinks) {
	inputs, outputs = actionLinks{}, actionLinks{}
	for _, a := range s.actions {
		if !a.belongsInGraph() {
			continue
		}
		for _, in := range a.before {
			if input := *in; s.isRequiredInput(a, &input) { // isRequiredInput may clear the relation
				inputs[a], outputs[in.action] = append(inputs[a], in.action), append(outputs[in.action], a)
			}
		}
	}
	return inputs, outputs
}

// reachableFrom returns the actions that are linked to the given one, directly or indirectly, in a deterministic order.
func (l actionLinks) reachableFrom(first *action) []*action {
	found, seen := []*action{first}, map[*action]bool{first: true}
	for i := 0; i < len(found); i++ {
		for _, a := range l[found[i]] {
			if !seen[a] {
				found, seen[a] = append(found, a), true
			}
		}
	}
	return found[1:]
}
