// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "slices"

// With multiple-active=stop_unexpected, a resource that is active on several nodes keeps running on its assigned
// node and is stopped on all other nodes. This file detects the cases in which it is unsafe to keep even the copy
// on the assigned node. In those cases, the resource is stopped on every node and then started again. Pacemaker
// does not detect these cases.

// mayKeepExpectedCopy reports whether the resource runs on its assigned node and does not have to stop there.
func (r *rsc) mayKeepExpectedCopy() bool {
	if !r.s.c.IsRunByQuorate() {
		return true
	}
	if r.FailedTarget != nil {
		return false // After a failed migration, it is not known on which of the two nodes the resource runs.
	}
	if n := r.node(); n != nil && n.Shutdown {
		// The assigned node is shutting down. A blocked resource can be assigned to such a node, and the shutdown has
		// to wait until the resource has stopped there.
		return false
	}
	if n := r.node(); n != nil && r.mayBeCutOffOn(n) {
		return false // The copy may have lost its disks, and its node cannot be unfenced until it has stopped.
	}
	if conn := r.guestConnection(); conn != nil {
		if guest := r.s.findNode(conn.ID); guest != nil && guest.RemoteFenced {
			return false // The guest counts as fenced, but the remaining copy may still run its resources.
		}
	}
	mustStop := slices.ContainsFunc(r.findTask(taskStop, r.node(), true), func(a *action) bool { return !a.is(optional) })
	return r.activeOn(r.node()) && !mustStop && r.guestToReset() == nil && !slices.Contains(r.s.noMigration, r.ID)
}

// interruptedCopies returns the IDs of the resources that have to stop because a prerequisite stops or restarts. It
// considers only resources that multiple-active=stop_unexpected would otherwise leave running. Call it after the graph
// is finished.
func (s *scheduler) interruptedCopies() []string {
	var ids []string
	for _, a := range s.actions {
		if a.task != taskStart || a.rsc == nil || !a.rsc.has(stopUnexpected) || !s.c.IsRunByQuorate() {
			continue
		}
		if !a.is(runnable) || a.rsc.followsRealStart(a.rsc.node()) {
			ids = append(ids, a.rsc.ID)
		}
	}
	return ids
}

// followsRealStart reports whether the resource or one of its ancestors must restart on node n because a mandatory
// prerequisite is started or promoted. A prerequisite that keeps running under multiple-active=stop_unexpected does
// not count, because its start is only a pseudo action.
func (r *rsc) followsRealStart(n *node) bool {
	for _, start := range r.findTask(taskStart, nil, false) {
		if slices.ContainsFunc(start.before, func(in *orderingEdge) bool {
			first := in.action
			return in.rel.is(relFirstImpliesThen) && first.rsc != nil && first.rsc != r && !first.rsc.has(stopUnexpected) &&
				(!first.flagsFor(n).is(optional) || first.restoresRoleFor(start))
		}) {
			return true
		}
	}
	return r.parent != nil && r.parent.followsRealStart(n)
}
