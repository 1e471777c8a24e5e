// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles failed and half-migrated resources that the transition does not recover. For compatibility, none of this
// handling applies to a CIB that comes from Pacemaker.

// withholdDependentsOfUnrecovered blocks the starts and promotions that depend on a failed, unmanaged resource. It
// reports whether it has blocked any new action, in which case the scheduler must run another round.
//
// The function handles a failed start, probe, promotion, demotion or migration, and a monitor that has unexpectedly
// found the resource unpromoted. It also handles a migration that was left unfinished. In all these cases, the
// scheduler assumes that the resource is started or promoted, in order to prevent a second copy. The resource might not
// really have that role, so its dependents must not rely on it.
func (s *scheduler) withholdDependentsOfUnrecovered() bool {
	if !s.c.IsRunByQuorate() {
		return false
	}
	before := len(s.withheld)
	for _, failure := range s.c.Failed {
		r := s.of[failure.Rsc]
		if r == nil || !r.isUnrecovered() || r.Is(status.Blocked) {
			continue
		}
		if role, ok := r.roleInDoubt(failure); ok {
			s.withholdDependentsOf(r, role, failure.Task+" has failed; repair and clean up the resource, or", failure.Node)
		}
	}
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if len(r.UnfinishedOn) > 0 && !r.Any(status.Managed|status.IsConnection) {
				s.withholdDependentsOf(r, status.RoleStarted, "live migration is unfinished;", r.UnfinishedOn...)
			}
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
	isMigration := (failure.Task == taskMigrateTo || failure.Task == taskMigrateFrom) && !r.Is(status.IsConnection)
	return status.RoleStarted, failure.Task == taskStart || isProbe || isMigration
}

// hasStandIns reports whether enough other instances of the clone will have the given role. If so, an order constraint
// can be satisfied without the failed instance r.
func (r *rsc) hasStandIns(role status.Role) bool {
	standIns := 0
	for _, k := range r.top().primitives() {
		if k != r && k.XMLID() == r.XMLID() && !k.isUnrecovered() && k.NextRole >= role && k.canStart() {
			standIns++
		}
	}
	return standIns >= max(1, r.top().cloneMin())
}

// withholdDependentsOf blocks the starts and promotions that are ordered after the unmanaged resource r, which may not
// have the given role on the given nodes. If other instances of the same clone can satisfy the orderings, the function
// blocks only the actions on those nodes. The argument "problem" becomes part of the warning.
func (s *scheduler) withholdDependentsOf(r *rsc, role status.Role, problem string, nodes ...*node) {
	warning := "resources that depend on " + r.PrintableID() + " are not started or promoted, " +
		"because that resource is unmanaged and its " + problem + " let the cluster manage it again"
	hasStandIns := r.hasStandIns(role)
	needs := s.startRequirements()
	for _, a := range s.actions {
		if a.task != taskStart && a.task != taskPromote || !a.is(inGraph) || !a.rsc.isVariant(status.Primitive) {
			continue
		}
		if (!hasStandIns || slices.Contains(nodes, a.node)) && slices.Contains(needs.of(a.rsc), r) {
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
