// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// monitorKeptRoles keeps an instance monitored if its promotion or demotion cannot run. The recurring actions were
// created for the next role, so the instance would lose the monitor of its present role and get no other. Pacemaker
// leaves such an instance unmonitored, and so does this scheduler for a CIB that comes from Pacemaker.
func (s *scheduler) monitorKeptRoles() {
	if !s.c.IsRunByQuorate() {
		return
	}
	for _, change := range s.actions { // The loop does not visit the actions that it creates.
		r, n := change.rsc, change.node
		if change.task != taskPromote && change.task != taskDemote || !r.isVariant(status.Primitive) || n == nil {
			continue
		}
		if change.is(optional) || change.belongsInGraph() || !r.Is(status.Managed) || r.Is(status.Failed) {
			continue
		}
		switch {
		case change.task == taskPromote && r.Role != status.RolePromoted:
			r.monitorAs(status.RoleUnpromoted, n)
		case change.task == taskDemote && r.Role == status.RolePromoted:
			r.monitorAs(status.RolePromoted, n)
		}
	}
}

// monitorAs keeps or starts the recurring operations of a role, if the resource will be active on the node.
func (r *rsc) monitorAs(role status.Role, n *node) {
	start, stop := r.plannedAction(taskStart, n), r.plannedAction(taskStop, n)
	if start == nil && (stop != nil || !r.activeOn(n)) || n.Maintenance || r.Any(status.Blocked|status.InMaintenance) {
		return
	}
	for _, e := range r.Operations() {
		op, ok := r.parseRecurringOp(e)
		if !ok || op.role != role && (op.role != status.RoleUnknown || role == status.RolePromoted) {
			continue
		}
		switch known := r.findOldestAction(op.key, n); {
		case known == nil:
		case known.task == taskCancel:
			known.set(optional)
			continue
		case start == nil && !known.is(reschedule):
			continue
		}
		m := r.s.opAction(r, op.key, op.name, n, false)
		if role == status.RolePromoted {
			m.meta.set("op_target_rc", "8")
		}
		m.set(runnable)
		if start != nil {
			order(start, m, relOrdered)
		}
	}
}

// plannedAction returns the resource's action for a task on a node if it is going to run, and nil otherwise.
func (r *rsc) plannedAction(task string, n *node) *action {
	for _, a := range r.findTask(task, n, true) {
		if a.belongsInGraph() {
			return a
		}
	}
	return nil
}
