// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// keepDependentsUntilConnected delays the restart of dependents while a resource waits to move to a remote or guest node.
// The moving resource keeps running until the node is connected; see [scheduler.orderRemoteConnections]. Pacemaker stops its
// dependents at once, so they stay down for as long as a guest takes to boot.
//
// A stop is not delayed if that would hold up an action that does not wait for the connection anyway. Nothing is
// delayed while a node is unclean, because a dependent may have lost another prerequisite there.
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
		waiting := outputs.reachableFrom(connect)
		isRestart := func(a *action) bool {
			return a.isOrderlyStop() && slices.ContainsFunc(a.rsc.actions, func(b *action) bool {
				return slices.Contains(waiting, b) && (b.task == taskStart || b.task == taskPromote)
			})
		}
		cannotWait := func(a *action) bool { return !a.is(pseudo) && !slices.Contains(waiting, a) && !isRestart(a) }
		for _, a := range inputs.reachableFrom(stop) {
			if isRestart(a) && !slices.Contains(waiting, a) && !slices.ContainsFunc(outputs.reachableFrom(a), cannotWait) {
				order(connect, a, relOrdered)
				inputs[a], outputs[connect] = append(inputs[a], connect), append(outputs[connect], a)
			}
		}
	}
}

// isOrderlyStop reports whether an action stops or demotes a resource that is running and has not failed.
func (a *action) isOrderlyStop() bool {
	return (a.task == taskStop || a.task == taskDemote) && a.rsc != nil && !a.is(pseudo) && !a.rsc.Is(status.Failed) &&
		a.belongsInGraph()
}

// awaitedConnection returns the start of the connection for which the stop of a moving resource waits, or nil.
func (a *action) awaitedConnection() *action {
	if a.task != taskStop || !a.isOrderlyStop() || a.rsc.assigned == nil {
		return nil
	}
	for _, in := range a.before {
		start := in.action
		if in.rel == relOrdered && start.task == taskStart && start.rsc != nil && start.belongsInGraph() &&
			start.rsc.Resource == a.rsc.assigned.node.Connection {
			return start
		}
	}
	return nil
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
