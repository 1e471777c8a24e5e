// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "slices"

// restartBelowMinimum handles the pseudo action of an order with clone-min or require-all=false. If
// the transition leaves too few prerequisites in their role for a while, it requires the action, so
// that the dependent resources stop first and start again afterward. It ignores all other actions.
func (a *action) restartBelowMinimum() {
	if a.minRunnable == 0 || !a.is(runnable) || a.isFutile() || !a.fallsBelowMinimum() {
		return
	}
	a.delayMigrations()
	if a.is(optional) {
		a.require()
	}
}

// fallsBelowMinimum reports whether too few prerequisites of such a pseudo action keep their role.
func (a *action) fallsBelowMinimum() bool {
	var prerequisites []*rsc
	var task string
	keeping, ending := 0, false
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
			return false
		}
		prerequisites = append(prerequisites, r)
		ending = ending || r.losesRole(task)
		if r.keepsRole(task) {
			keeping++
		}
	}
	return ending && keeping < a.minRunnable
}

// delayMigrations makes the migrations of the resources that must start after an action wait for it
// too. If such a migration then waits for itself, it becomes a stop and a start.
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

// keepsRole reports whether a complete instance of the resource is left alone by the scheduled stops
// or demotions, depending on the task.
func (r *rsc) keepsRole(task string) bool {
	return slices.ContainsFunc(r.roleHolders(), func(instance *rsc) bool {
		keeps, _ := instance.roleChange(task)
		return keeps
	})
}
