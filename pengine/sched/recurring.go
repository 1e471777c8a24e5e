// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// recurringOp is a configured recurring operation.
type recurringOp struct {
	name     string
	key      string
	role     status.Role
	interval uint
}

// parseRecurringOp parses a configured operation. If the operation is not recurring or is
// invalid, ok is false.
func (r *rsc) parseRecurringOp(e *etree.Element) (op recurringOp, ok bool) {
	op.interval = status.IntervalMS(e)
	if op.interval == 0 {
		return op, false
	}
	id := document.ID(e)
	op.name = document.Get(e, "name")
	switch op.name {
	case taskStop, taskStart, taskDemote, taskPromote, taskReload, taskMigrateTo, taskMigrateFrom:
		r.s.errorf("ignoring " + id + " because " + op.name + " action cannot be recurring")
		return op, false
	}
	first := ""
	for _, o := range r.Operations() {
		if document.Get(o, "name") != op.name || status.IntervalMS(o) != op.interval || document.ID(o) == "" {
			continue
		}
		if first != "" {
			r.s.errorf("operation " + document.ID(o) + " is duplicate of " + first +
				" (do not use same name and interval combination more than once per resource)")
			return op, false
		}
		first = document.ID(o)
	}
	if role, has := document.Lookup(e, "role"); has {
		op.role = status.ParseRole(role)
		if op.role == status.RoleUnknown {
			r.s.errorf("ignoring " + id + " role because " + role + " is not a valid role")
			return op, false
		}
	}
	op.key = r.opKey(op.name, op.interval)
	return op, id != "" && r.Operation(op.name, op.interval, false) != nil
}

// createRecurringActions creates the recurring actions of the resource. It skips an unmanaged resource whose probe
// is still pending. An administrator might have moved that resource by hand, and a monitor on the old node would
// then record a failure.
func (r *rsc) createRecurringActions() {
	if r.Any(status.Blocked|status.InMaintenance) || r.hasUnknownDefinition() || r.Is(status.ProbePending) && !r.Is(status.Managed) {
		return
	}
	var start *action
	if r.assigned != nil && !r.node().Maintenance && (r.NextRole != status.RoleStopped || !r.Is(status.Managed)) {
		start = r.taskAction(taskStart, r.node(), true)
	}
	for _, e := range r.Operations() {
		op, ok := r.parseRecurringOp(e)
		if !ok {
			continue
		}
		if start != nil {
			r.recurActive(start, r.node(), op)
		}
		r.recurInactive(r.node(), op)
	}
}

// isRecurringOpActive reports whether the recurring operation is already active on the node
// and does not need to be rescheduled.
func (r *rsc) isRecurringOpActive(n *node, key string, start *action) bool {
	if n == nil || !r.v.actionFlags(start, nil).is(optional) {
		return false
	}
	list := r.findExact(key, n)
	for _, a := range list {
		if a.is(reschedule) {
			return false
		}
	}
	return len(list) > 0
}

// isLeftBehind reports whether the action is an existing monitor on a node that the resource
// is leaving, because the resource moves or stops. An ordering must not restart such a
// monitor, because the monitor would then fail. The result is always false for a CIB that
// comes from Pacemaker.
func (a *action) isLeftBehind() bool {
	if !a.is(optional) || a.task == taskCancel || a.intervalMS() == 0 || !a.rsc.s.c.IsRunByQuorate() {
		return false
	}
	expected, _ := a.meta.lookup("op_target_rc")
	return expected != "7" && a.rsc.Is(status.Managed) && a.rsc.node() != a.node
}

// monitoredRole returns the role that the resource will have when its recurring operations run. That is
// normally its next role. A promoted instance that is unmanaged stays promoted, even if the scheduler
// chose another role.
func (r *rsc) monitoredRole() status.Role {
	if r.Role == status.RolePromoted && !r.Is(status.Managed) && r.s.c.IsRunByQuorate() {
		return r.Role
	}
	return r.NextRole
}

func (r *rsc) recurActive(start *action, n *node, op recurringOp) {
	if op.role == status.RoleStopped {
		return
	}
	already := r.isRecurringOpActive(n, op.key, start)
	s, role := r.s, r.monitoredRole()
	match := role == op.role
	if op.role == status.RoleUnknown {
		match = role != status.RolePromoted
	}
	if !match {
		if already {
			r.cancelForRole(n, op)
		} else if s.c.IsRunByQuorate() {
			// The operation is configured for another role and would fail. Mark it as unrunnable, so
			// that no ordering can start it again.
			for _, old := range r.findExact(op.key, n) {
				if old.task != taskCancel {
					old.clear(runnable)
				}
			}
		}
		return
	}
	m := s.opAction(r, op.key, op.name, n, already)
	if !start.is(runnable) || n == nil || !n.Online || n.Unclean {
		m.clear(runnable)
	}
	if role == status.RolePromoted {
		m.meta.set("op_target_rc", "8")
	}
	if n != nil && !r.Is(status.Managed) {
		return
	}
	rel := relFirstImpliesThen | relUnrunnableFirstBlocks
	s.addOrdering(ordering{first: r, firstKey: r.key(taskStart), thenKey: m.key, thenAction: m, rel: rel})
	s.addOrdering(ordering{first: r, firstKey: r.key(taskReload), thenKey: m.key, thenAction: m, rel: rel})
	if r.NextRole == status.RolePromoted {
		afterPromotion := relOrdered | relUnrunnableFirstBlocks
		if s.c.IsRunByQuorate() {
			afterPromotion |= relFirstImpliesThen // a repeated promotion cancels the monitors, so restart them
		}
		s.addOrdering(ordering{
			first:      r,
			firstKey:   r.key(taskPromote),
			then:       r,
			thenAction: m,
			rel:        afterPromotion,
		})
	} else if r.Role == status.RolePromoted {
		s.addOrdering(ordering{
			first:      r,
			firstKey:   r.key(taskDemote),
			then:       r,
			thenAction: m,
			rel:        relOrdered | relUnrunnableFirstBlocks,
		})
	}
}

// cancelForRole cancels a recurring operation that is configured for a different role.
func (r *rsc) cancelForRole(n *node, op recurringOp) {
	c := r.cancelAction(op.name, op.interval, n)
	after := ""
	switch r.Role {
	case status.RoleUnpromoted, status.RoleStarted:
		switch r.NextRole {
		case status.RolePromoted:
			after = taskPromote
		case status.RoleStopped:
			after = taskStop
		}
	case status.RolePromoted:
		after = taskDemote
	}
	if after != "" {
		r.s.addOrdering(ordering{
			first: r, firstAction: c, then: r, thenKey: r.key(after), rel: relUnrunnableFirstBlocks,
		})
	}
}

func (r *rsc) recurInactive(n *node, op recurringOp) {
	if op.role != status.RoleStopped || !r.Is(status.Unique) {
		return
	}
	for _, o := range r.s.nodes {
		if n != nil && strings.EqualFold(o.Name, n.Name) {
			if len(r.findExact(op.key, n)) > 0 {
				c := r.cancelAction(op.name, op.interval, n)
				if r.NextRole == status.RoleStarted || r.NextRole == status.RoleUnpromoted {
					r.s.addOrdering(ordering{
						first:       r,
						firstAction: c,
						then:        r,
						thenKey:     r.key(taskStart),
						rel:         relUnrunnableFirstBlocks,
					})
				}
			}
			continue
		}
		if r.mayLackSoftwareOn(o) || r.isLeftMigratingTo(o) {
			continue
		}
		m := r.s.opAction(r, op.key, op.name, o, len(r.findExact(op.key, o)) > 0)
		m.meta.set("op_target_rc", "7")
		// Make the monitor for the Stopped role wait for the probe, because the probe may find the resource running.
		if r.Is(status.Managed) || r.s.c.IsRunByQuorate() {
			for _, p := range r.findTask(taskMonitor, o, false) {
				order(p, m, relUnrunnableFirstBlocks)
			}
		}
		r.afterStops(o, m)
		if !o.Online || o.Unclean {
			m.clear(runnable)
		}
	}
}

// isLeftMigratingTo reports whether an unmanaged resource has an unfinished migration to node
// n. If so, a monitor for the Stopped role must not run on n, because it would find the
// resource running and fail. The result is always false for a CIB that comes from Pacemaker.
func (r *rsc) isLeftMigratingTo(n *node) bool {
	return !r.Is(status.Managed) && r.s.c.IsRunByQuorate() && r.s.c.MayHaveMigratedTo(r.Resource, n)
}

// mayLackSoftwareOn reports whether the resource's software might be missing on a node. That is the case if a probe has
// shown that the resource cannot run there, or if a constraint forbids probes there. A monitor for the Stopped role
// would fail on such a node. The cluster would try to recover by stopping the resource, and that stop would fail too.
// Pacemaker runs the monitor anyway, so the result is always false for a CIB that comes from Pacemaker.
func (r *rsc) mayLackSoftwareOn(n *node) bool {
	if !r.s.c.IsRunByQuorate() {
		return false
	}
	a := r.allowed.get(n)
	isExclusive := r.Is(status.ExclusiveProbes) || r.top().Is(status.ExclusiveProbes)
	isNeverProbed := a != nil && a.probe == status.ProbeNever || isExclusive && (a == nil || a.probe != status.ProbeExclusive)
	return isNeverProbed || r.s.c.FailedProbe(r.Resource, n.Name) != nil
}

func (r *rsc) afterStops(n *node, a *action) {
	for _, stop := range r.findTask(taskStop, n, true) {
		if !stop.is(optional) && !a.is(optional) && !r.Is(status.Managed) {
			a.set(optional)
		}
		if !stop.is(runnable) {
			a.clear(runnable)
		}
		if r.Is(status.Managed) {
			r.s.addOrdering(ordering{
				first:       r,
				firstKey:    r.key(taskStop),
				firstAction: stop,
				thenAction:  a,
				rel:         relFirstImpliesThen | relUnrunnableFirstBlocks,
			})
		}
	}
}

func (r *rsc) cancelAction(task string, interval uint, n *node) *action {
	a := r.s.opAction(r, r.opKey(task, interval), taskCancel, n, false)
	a.task, a.cancelTask = taskCancel, task
	a.noteChange()
	a.meta.set("operation", task)
	a.meta.set("interval", strconv.FormatUint(uint64(interval), 10))
	return a
}
