// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "slices"

// With multiple-active=stop_unexpected, the copy on the assigned node gets no stop, and its start is a pseudo action.
// That is safe only if the copy can really keep running. This file finds the other cases, in which the resource is
// stopped everywhere and started again. Pacemaker does not make this distinction.

// mayKeepExpectedCopy reports whether the resource runs on its assigned node and does not have to stop there.
func (r *rsc) mayKeepExpectedCopy() bool {
	if !r.s.c.IsRunByQuorate() {
		return true
	}
	mustStop := slices.ContainsFunc(r.findTask(taskStop, r.node(), true), func(a *action) bool { return !a.is(optional) })
	return r.activeOn(r.node()) && !mustStop && !slices.Contains(r.s.noMigration, r.ID)
}

// interruptedCopies returns the IDs of the resources that stop_unexpected wrongly leaves running in the finished
// graph. Each of them has to stop, because a resource that it depends on stops or restarts.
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

// followsRealStart reports whether a mandatory ordering makes the resource, or one of its ancestors, restart on node
// n because another resource starts or is promoted. It ignores the pseudo start of a resource that stop_unexpected
// keeps running.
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
