// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles failures that the plan does not repair by starting the resource again. For compatibility, it
// changes nothing for a CIB that comes from Pacemaker.

// withholdDependentsOfUnrecovered blocks the starts and promotions that depend on a failed unmanaged resource. Two
// kinds of failure count: a failed start, probe, promotion or demotion, and a monitor that has found the resource
// demoted. To prevent a second copy, the scheduler assumes that such a resource is started or promoted, but the
// resource might not really have that role. The result is true if any action was newly blocked, in which case the
// scheduler must run another round.
func (s *scheduler) withholdDependentsOfUnrecovered() bool {
	before := len(s.withheld)
	for _, failure := range s.c.Failed {
		r := s.of[failure.Rsc]
		if r == nil || !r.isUnrecovered() || r.Is(status.Blocked) || !s.c.IsRunByQuorate() {
			continue
		}
		if role, ok := r.roleInDoubt(failure); ok {
			s.withholdDependentsOf(r, failure, r.hasStandIns(role))
		}
	}
	return len(s.withheld) > before
}

func (r *rsc) isUnrecovered() bool { return r.Is(status.Failed) && !r.Is(status.Managed) }

// roleInDoubt determines whether a failure makes it uncertain that r has the role that its dependents need. If so,
// it returns that role and true.
func (r *rsc) roleInDoubt(failure *status.FailedOp) (status.Role, bool) {
	isProbe := status.IsProbe(failure.Task, failure.IntervalMS)
	changesRole := failure.Task == taskPromote || failure.Task == taskDemote
	wasFoundDemoted := failure.IntervalMS > 0 && failure.Exit.ShowsUnpromoted()
	if (changesRole || (isProbe || wasFoundDemoted) && r.Role == status.RolePromoted) && r.isNeededPromoted() {
		return status.RolePromoted, true
	}
	return status.RoleStarted, failure.Task == taskStart || isProbe
}

// hasStandIns reports whether an order constraint can be satisfied without the failed instance r, because enough
// other instances of the same clone will have the given role.
func (r *rsc) hasStandIns(role status.Role) bool {
	standIns := 0
	for _, k := range r.top().primitives() {
		if k.XMLID() == r.XMLID() && !k.isUnrecovered() && k.NextRole >= role && k.canStart() {
			standIns++
		}
	}
	return standIns >= max(1, r.top().cloneMin())
}

// withholdDependentsOf blocks the starts and promotions that are ordered after a failed resource. If other instances
// can stand in for that resource, only the actions on the node of the failure are blocked.
func (s *scheduler) withholdDependentsOf(r *rsc, failure *status.FailedOp, hasStandIns bool) {
	warning := "resources that depend on " + r.PrintableID() + " are not started or promoted, " +
		"because that resource is unmanaged and its " + failure.Task + " has failed; repair and clean up the resource, " +
		"or let the cluster manage it again"
	needs := s.startRequirements()
	for _, a := range s.actions {
		if a.task != taskStart && a.task != taskPromote || !a.is(inGraph) || !a.rsc.isVariant(status.Primitive) {
			continue
		}
		if (!hasStandIns || a.node == failure.Node) && slices.Contains(needs.of(a.rsc), r) {
			s.withhold([]*action{a}, warning)
		}
	}
}

// replanAfterStopOfFailed requests another scheduler run after a failed resource has stopped, if the transition
// does not start the resource again. The failure might be cleared while the transition runs. In that case, the
// result of the stop overwrites the last record of the failure, and the next scheduler run can start the resource.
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
