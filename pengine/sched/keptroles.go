// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// monitorKeptRoles keeps an instance monitored if its promotion or demotion cannot run. The scheduler has created
// the recurring actions for the role that the instance was meant to get. Without this step, the monitor for the
// current role would be canceled, and the monitor for the new role would never start. Pacemaker leaves such an
// instance unmonitored, and so does this scheduler for a CIB that comes from Pacemaker.
func (s *scheduler) monitorKeptRoles() {
	if !s.c.IsRunByQuorate() {
		return
	}
	// The loop body appends to s.actions. The loop does not visit the appended actions.
	for _, change := range s.actions {
		r, n := change.rsc, change.node
		if change.task != taskPromote && change.task != taskDemote || !r.isVariant(status.Primitive) || n == nil {
			continue
		}
		if change.is(optional) || change.belongsInGraph() || !r.Is(status.Managed) {
			continue
		}
		switch last := cmp.Or(r.plannedAction(taskStart, n), r.plannedAction(taskStop, n), r.plannedAction(taskDemote, n)); {
		case last != nil:
			// This action cancels the resource's monitors. Run the scheduler again after the action, so that the
			// scheduler can see the resource's resulting role and start the matching monitors.
			last.meta.set("replan", "true")
		case r.Any(status.Failed|status.Blocked|status.InMaintenance) || !r.activeOn(n):
		case n.Remote && !s.canProbeAtOnce(n): // The node has no working connection.
		case r.Role == status.RolePromoted:
			r.monitorAs(status.RolePromoted, n)
		default:
			r.monitorAs(status.RoleUnpromoted, n)
		}
	}
}

// monitorAs makes sure that the resource's recurring operations for the given role run on a node. It keeps the active
// operations and starts the missing ones.
func (r *rsc) monitorAs(role status.Role, n *node) {
	for _, e := range r.Operations() {
		op, ok := r.parseRecurringOp(e)
		if !ok || op.role != role && (op.role != status.RoleUnknown || role == status.RolePromoted) {
			continue
		}
		switch known := r.findOldestAction(op.key, n); {
		case known != nil && known.task == taskCancel:
			known.set(optional)
		case known == nil || known.is(reschedule):
			m := r.s.opAction(r, op.key, op.name, n, false)
			if role == status.RolePromoted {
				m.meta.set("op_target_rc", "8")
			}
			if reload := r.plannedAction(taskReload, n); reload != nil {
				order(reload, m, relOrdered)
			}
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

// retryFailedPromotions requests another scheduler run after an instance has recovered from a failed promotion.
// The recovery leaves the instance unpromoted, and there might be no later event to trigger the scheduler. No run
// is requested if the number of promoted instances will reach promoted-max anyway.
func (s *scheduler) retryFailedPromotions() {
	if !s.c.IsRunByQuorate() {
		return
	}
	for _, failure := range s.c.Failed {
		r, n := s.of[failure.Rsc], failure.Node
		if failure.Task != taskPromote || r == nil || !r.Is(status.Failed) {
			continue
		}
		promoted := 0
		for _, instance := range r.top().children {
			if slices.ContainsFunc(instance.primitives(), func(p *rsc) bool { return p.NextRole == status.RolePromoted }) {
				promoted++
			}
		}
		if last := cmp.Or(r.plannedAction(taskStart, n), r.plannedAction(taskDemote, n)); last != nil && promoted < r.top().PromotedMax {
			last.meta.set("replan", "true")
		}
	}
}
