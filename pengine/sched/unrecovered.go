// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles failed resources that the transition does not restart. For compatibility, none of this
// handling applies to a CIB that comes from Pacemaker.

// withholdDependentsOfUnrecovered blocks the starts and promotions that depend on a failed, unmanaged resource. It
// reports whether it has blocked any new action, in which case the scheduler must run another round.
//
// The function handles two kinds of failure. One is a failed start, probe, promotion or demotion. The other is a
// monitor that has unexpectedly found the resource unpromoted. After such a failure, the scheduler assumes that the
// resource is started or promoted, in order to prevent a second copy. The resource might not really have that role, so
// its dependents must not rely on it.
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

// roleInDoubt checks whether the dependents of r can still rely on r after the given failure. The first result is the
// role (Started or Promoted) in which the dependents need r. The second result is true if r might not have that role
// because of the failure.
func (r *rsc) roleInDoubt(failure *status.FailedOp) (status.Role, bool) {
	isProbe := status.IsProbe(failure.Task, failure.IntervalMS)
	changesRole := failure.Task == taskPromote || failure.Task == taskDemote
	wasFoundDemoted := failure.IntervalMS > 0 && failure.Exit.ShowsUnpromoted()
	if (changesRole || (isProbe || wasFoundDemoted) && r.Role == status.RolePromoted) && r.isNeededPromoted() {
		return status.RolePromoted, true
	}
	return status.RoleStarted, failure.Task == taskStart || isProbe
}

// hasStandIns reports whether enough other instances of the clone will have the given role. If so, an order constraint
// can be satisfied without the failed instance r.
func (r *rsc) hasStandIns(role status.Role) bool {
	standIns := 0
	for _, k := range r.top().primitives() {
		if k.XMLID() == r.XMLID() && !k.isUnrecovered() && k.NextRole >= role && k.canStart() {
			standIns++
		}
	}
	return standIns >= max(1, r.top().cloneMin())
}

// withholdDependentsOf blocks the starts and promotions that are ordered after the failed resource r. The argument
// hasStandIns is true if other instances of the same clone can satisfy the orderings. In that case, the function
// blocks only the actions on the node where r failed.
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

// replanAfterStopOfFailed handles failed resources that the transition stops but does not start again. It requests
// another scheduler run after each such stop. The reason is that the failure might be cleared while the transition is
// running. The stop's result then overwrites the last record of the failure, so the resource is allowed to start again.
// The extra scheduler run plans that start.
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
