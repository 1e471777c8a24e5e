// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// cloneMin returns the clone-min of a clone, or 0 if it has none.
func (r *rsc) cloneMin() int {
	if r.Variant != status.Clone {
		return 0
	}
	n, _ := status.ParseScore(r.Meta["clone-min"], 0)
	return max(0, int(n))
}

// restartBelowMinimum enforces an ordering with clone-min or require-all=false. If too few prerequisites stay
// available during the transition, it restarts the dependent resources by marking the ordering's pseudo action as
// required. It does nothing unless the receiver is that pseudo action.
func (a *action) restartBelowMinimum() {
	if a.minRunnable == 0 || !a.is(runnable) || a.isFutile() || !a.fallsBelowMinimum() {
		return
	}
	a.delayMigrations()
	if a.is(optional) {
		a.require()
	}
}

// demoteBelowMinimum enforces an ordering with clone-min or require-all=false whose "then" action is a promotion. If
// too few prerequisites stay available, even temporarily, it demotes the dependent instances. It does nothing unless
// the receiver is the ordering's pseudo action.
func (a *action) demoteBelowMinimum() {
	if a.minRunnable == 0 || a.isFutile() {
		return
	}
	if isBelow, _ := a.checkMinimum(); !isBelow {
		return
	}
	for _, out := range a.after {
		if out.rel.is(relFirstImpliesThen) && out.action.task == taskPromote {
			out.action.rsc.requireDemotions(a, func(*rsc) bool { return true })
		}
	}
}

// fallsBelowMinimum reports whether too few prerequisites stay started or promoted during the transition to satisfy an
// ordering. The receiver is the pseudo action of an ordering with clone-min or require-all=false.
func (a *action) fallsBelowMinimum() bool {
	isBelow, changes := a.checkMinimum()
	return isBelow && changes
}

// checkMinimum examines the prerequisites of an ordering with clone-min or require-all=false. The first result is
// true if the number of prerequisites that keep their role is below the required minimum. The second result is
// true if any prerequisite loses or regains its role in this transition.
func (a *action) checkMinimum() (isBelow, changes bool) {
	var prerequisites []*rsc
	var task string
	keeping := 0
	for _, in := range a.before {
		r := in.action.rsc
		if !in.rel.is(relMinRunnable) || slices.Contains(prerequisites, r) {
			continue
		}
		switch instanceTask(in.action) {
		case taskStart, taskStarted:
			task = taskStop
		case taskPromote, taskPromoted:
			task = taskDemote
		default:
			return false, false
		}
		prerequisites = append(prerequisites, r)
		changes = changes || r.losesRole(task) || r.regainsLostRole(task)
		if r.keepsRole(task) {
			keeping++
		}
	}
	return len(prerequisites) > 0 && keeping < a.minRunnable, changes
}

// delayMigrations extends this action's orderings to live migrations: if a resource's start waits for the action, the
// resource's migration must wait too. If the extra wait creates a cycle, the migration is later replaced with a stop
// and a start.
func (a *action) delayMigrations() {
	for _, out := range a.after {
		if !out.rel.is(relFirstImpliesThen) || out.action.task != taskStart {
			continue
		}
		for _, p := range out.action.rsc.primitives() {
			for _, m := range append(p.findTask(taskMigrateTo, nil, false), p.findTask(taskMigrateFrom, nil, false)...) {
				order(a, m, relOrdered)
			}
		}
	}
}

// keepsRole reports whether at least one instance of the resource keeps its role throughout
// the transition. The role is Started if the task is a stop, and Promoted if the task is a
// demotion. All primitives of the instance must keep the role. An instance is ignored if
// its start or promotion is still pending.
func (r *rsc) keepsRole(task string) bool {
	isPending := func(p *rsc) bool {
		// The StartPending flag usually means that a start is in progress. The flag is also set if a resource needs a
		// restart because its agent has changed. The cluster does not restart an unmanaged resource for that reason, so
		// ignore the flag in that case.
		return p.Is(status.StartPending) && !p.hasUnknownDefinition() || task == taskDemote && p.Is(status.PromotePending)
	}
	return slices.ContainsFunc(r.roleHolders(), func(instance *rsc) bool {
		keeps, _ := instance.roleChange(task)
		return keeps && !slices.ContainsFunc(instance.primitives(), isPending)
	})
}
