// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles failures that the plan does not repair by starting the resource again. For compatibility, it
// changes nothing for a CIB that comes from Pacemaker.

// withholdDependentsOfUnrecovered blocks the starts and promotions that depend on an unmanaged resource whose start,
// promotion or demotion has failed. The scheduler assumes that such a resource is started or promoted, which prevents a
// second copy, but the resource may not really be in that role. The method reports whether it has blocked a new action,
// in which case the scheduler must run another round.
func (s *scheduler) withholdDependentsOfUnrecovered() bool {
	before := len(s.withheld)
	for _, failure := range s.c.Failed {
		r := s.of[failure.Rsc]
		if r == nil || !r.Is(status.Failed) || r.Any(status.Managed|status.Blocked) || !s.c.IsRunByQuorate() {
			continue
		}
		role := status.RoleStarted
		switch {
		case failure.Task == taskStart:
		case (failure.Task == taskPromote || failure.Task == taskDemote) && r.isNeededPromoted():
			role = status.RolePromoted
		default:
			continue
		}
		standsIn := func(k *rsc) bool {
			return k.XMLID() == r.XMLID() && (k.Is(status.Managed) || !k.Is(status.Failed)) && k.NextRole >= role && k.canStart()
		}
		s.withholdDependentsOf(r, failure, slices.ContainsFunc(r.top().primitives(), standsIn))
	}
	return len(s.withheld) > before
}

// withholdDependentsOf blocks the starts and promotions that are ordered after a failed resource. If another instance
// can stand in for that resource, only those on the node of the failure are blocked.
func (s *scheduler) withholdDependentsOf(r *rsc, failure *status.FailedOp, hasStandIn bool) {
	warning := "resources that depend on " + r.PrintableID() + " are not started or promoted, because its " + failure.Task +
		" has failed and it is unmanaged; repair it and clean it up, or manage it again"
	needs := s.startRequirements()
	for _, a := range s.actions {
		if a.task != taskStart && a.task != taskPromote || !a.is(inGraph) || !a.rsc.isVariant(status.Primitive) {
			continue
		}
		if (!hasStandIn || a.node == failure.Node) && slices.Contains(needs.of(a.rsc), r) {
			s.withhold([]*action{a}, warning)
		}
	}
}

// replanAfterStopOfFailed requests another scheduler run after the stop of a failed resource that the plan does not
// restart. If the failure is cleared meanwhile, the stop's result replaces the last record of the failure, and the next
// run can start the resource.
func (s *scheduler) replanAfterStopOfFailed() {
	for _, failure := range s.c.Failed {
		r := s.of[failure.Rsc]
		if r == nil || !r.Is(status.Failed) || r.assigned != nil || !s.c.IsRunByQuorate() {
			continue
		}
		if stop := r.plannedAction(taskStop, failure.Node); stop != nil {
			stop.meta.set("replan", "true")
		}
	}
}
