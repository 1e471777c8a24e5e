// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// internalConstraints creates the implicit constraints of all resources.
func (s *scheduler) internalConstraints() {
	for _, r := range s.rscs {
		r.v.internalConstraints()
	}
	s.banPrerequisites()
	s.warnOfOrdersAroundGuests()
}

// checkHistory compares the operation history with the configuration to detect changed resources.
func (s *scheduler) checkHistory() {
	for _, n := range s.nodes {
		if s.c.IsReaddressed(n) {
			// The address of this remote node has changed. Stop the node's resources through
			// the old connection, and then disconnect. The next transition connects to the new
			// address.
			n.Connection.SetNextRole(status.RoleStopped, "a change of its address")
		}
		canRunResources := n.Maintenance || isAvailable(n)
		if !canRunResources && (!n.Online && !n.Remote || n.Unclean) {
			continue
		}
		state := document.ChildWith(document.Child(s.c.Root, "status"), "node_state", "uname", n.Name)
		for e := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			if document.Child(e, "") == nil {
				continue
			}
			for _, l := range slices.Backward(s.c.Named(document.ID(e))) {
				if l.Variant != status.Primitive {
					continue
				}
				r := s.of[l]
				isChecked := canRunResources || r.staysUnmanagedOn(n)
				if isChecked {
					r.checkHistory(e, n)
				}
				if (n.Online || n.Maintenance) && (!isChecked || !r.activeOn(n)) {
					r.cancelForMaintenance(e, n)
				}
			}
		}
	}
}

// staysUnmanagedOn reports whether the resource is unmanaged and active on node n. Such a resource keeps running
// even if n is in standby or disconnected. The result is false if the resource is blocked, is in maintenance or
// has been removed from the configuration. It is always false for a CIB that comes from Pacemaker.
func (r *rsc) staysUnmanagedOn(n *node) bool {
	return !r.Any(status.Managed|status.Blocked|status.InMaintenance|status.Removed) && r.activeOn(n) && r.s.c.IsRunByQuorate()
}

// cancelForMaintenance cancels two kinds of recurring operation for a resource that is in maintenance: operations
// on a standby node, and monitors for the Stopped role. [rsc.checkHistory] cancels all other kinds. For a CIB that
// comes from Pacemaker, cancelForMaintenance does nothing, because Pacemaker leaves these two kinds of operation
// running.
func (r *rsc) cancelForMaintenance(e *etree.Element, n *node) {
	isMonitored := r.activeOn(n) || r.Is(status.Unique) // Anonymous clones have no monitors for the Stopped role.
	if !r.Is(status.InMaintenance) && !n.Maintenance || !isMonitored || r.Is(status.Removed) || !r.s.c.IsRunByQuorate() {
		return
	}
	ops, start, stop := status.SortedHistory(e)
	for _, op := range ops[max(start, stop, 0):] {
		if interval := status.HistoryInterval(op); interval > 0 && !status.IsCanceled(op) {
			r.scheduleCancel(op, document.Get(op, "operation"), interval, n)
		}
	}
}

// hasOtherAgent reports whether the resource's class, provider or type differs from the one in its history entry.
func (r *rsc) hasOtherAgent(e *etree.Element) bool {
	return slices.ContainsFunc([]string{"type", "class", "provider"}, func(name string) bool {
		a, okA := document.Lookup(r.XML, name)
		b, okB := document.Lookup(e, name)
		return a != b || okA != okB
	})
}

// agentChanged reports whether the resource's class, provider or type differs from the one
// in its history entry. If the agent has changed and the resource is active, a restart is
// scheduled.
func (r *rsc) agentChanged(e *etree.Element, n *node, active bool) bool {
	if !r.hasOtherAgent(e) {
		return false
	}
	r.s.unfence(r, n, "Device definition changed")
	if active {
		r.taskAction(taskStop, n, false)
		r.Set(status.StartPending)
		r.mark(redefined)
	}
	return true
}

// keepHistoryUntilStopped prevents the deletion of an active resource's history while the resource's stop is blocked.
// Deleting the history would cause two problems. First, the cluster would forget a clone instance that was removed from
// the configuration but is still running. Second, a resource whose agent has changed would be probed with the new
// agent, and the node would lose its record of the old agent.
func (r *rsc) keepHistoryUntilStopped(n *node) {
	if !r.activeOn(n) || !r.s.c.IsRunByQuorate() {
		return
	}
	for _, deletion := range r.findTask(taskDelete, n, true) {
		order(r.taskAction(taskStop, n, false), deletion, relUnrunnableFirstBlocks)
	}
}

func (r *rsc) checkHistory(e *etree.Element, n *node) {
	s := r.s
	if r.Is(status.Removed) {
		if !r.top().isAnonymousClone() {
			r.cleanUp(n, false)
		}
		if r.Parent != nil {
			r.keepHistoryUntilStopped(n)
		}
		return
	}
	active := r.activeOn(n)
	if r.agentChanged(e, n, active) {
		r.cleanUp(n, false)
		r.keepHistoryUntilStopped(n)
	}
	if !active {
		return
	}
	ops, start, stop := status.SortedHistory(e)
	if start < stop {
		return
	}
	for i, op := range ops {
		if i < start {
			continue
		}
		hasDigests := func(later *etree.Element) bool { return status.StartedWith(later) != nil }
		if status.HistoryInterval(op) == 0 && slices.ContainsFunc(ops[i+1:], hasDigests) {
			// Skip this history entry, because it may be outdated. A later entry holds the parameter digests of a start
			// that may be more recent.
			continue
		}
		if started := status.StartedWith(op); started != nil {
			op = started // compare with the start, because a promotion or demotion does not apply new parameters
		}
		task, interval := document.Get(op, "operation"), status.HistoryInterval(op)
		if interval > 0 && (r.Is(status.InMaintenance) || n.Maintenance || r.hasUnknownDefinition()) {
			if !status.IsCanceled(op) {
				r.scheduleCancel(op, task, interval, n)
			}
			continue
		}
		if interval > 0 && r.Operation(task, interval, false) != nil && status.CanceledByRoleChange(op, ops) {
			s.opAction(r, r.opKey(task, interval), task, n, true).set(reschedule)
		}
		switch {
		case interval > 0, task == taskMonitor, task == taskStart, task == taskPromote, task == taskMigrateFrom:
			if s.c.NeedsRemoteName(r.Resource) {
				s.c.ParamChecks = append([]status.ParamCheck{{Op: op, Rsc: r.Resource, Node: n}}, s.c.ParamChecks...)
			} else if r.checkConfig(n, op) {
				if count, _ := s.c.FailCount(n, r.Resource, status.FailEffective, nil); count != 0 {
					s.clearFailCount(r, n)
				}
			}
		}
	}
}

// hasUnknownDefinition reports whether the resource is unmanaged and its definition has changed after it started.
// The service might be running with the old or the new definition, depending on whether the administrator has
// restarted it by hand. A monitor that used the wrong definition would report a failure, so monitoring is
// suspended until the resource becomes managed or is probed again.
//
// The result is false for a remote connection, whose monitor has to keep running to detect the loss of the node.
// For compatibility, the result is always false for a CIB that comes from Pacemaker.
func (r *rsc) hasUnknownDefinition() bool {
	return r.has(redefined) && !r.Any(status.Managed|status.Blocked|status.IsConnection) && r.s.c.IsRunByQuorate()
}

// scheduleCancel schedules the cancellation of a recurring operation.
func (r *rsc) scheduleCancel(op *etree.Element, task string, interval uint, n *node) {
	c := r.cancelAction(task, interval, n)
	if id, has := document.Lookup(op, "call-id"); has {
		c.meta.set("call-id", id)
	}
	r.s.addOrdering(ordering{first: r, firstKey: r.key(taskStop), then: r, thenAction: c, rel: relOrdered})
}

// checkConfig reports whether the configuration of an active operation has changed. If so, it
// schedules a restart or reload of the resource, or cancels the operation.
func (r *rsc) checkConfig(n *node, op *etree.Element) bool {
	s := r.s
	task, interval := document.Get(op, "operation"), status.HistoryInterval(op)
	if interval > 0 && r.Operation(task, interval, false) == nil {
		if s.c.Options.CancelRemovedActions {
			r.scheduleCancel(op, task, interval, n)
		}
		return true
	}
	if interval == 0 && (task == taskMonitor || task == taskMigrateFrom || task == taskPromote) {
		task = taskStart
	}
	d := s.c.CompareDigest(r.Resource, op, n)
	if s.c.Sanitized && d.Result != status.DigestSame {
		if secure, has := document.Lookup(op, "op-secure-digest"); has && d.Same(secure, d.Secure) {
			s.showNotes(r.privateParamsNote(task, interval, n, document.Get(op, "transition-magic")))
			return false
		}
	}
	switch d.Result {
	case status.DigestSame:
		return false
	case status.DigestRestart:
		r.forceRestart(task, interval, n)
		return true
	}
	_, reloads := s.c.RestartDigest(op)
	switch {
	case interval > 0:
		s.unfence(r, n, "Device parameters changed (reschedule)")
		s.opAction(r, r.opKey(task, interval), task, n, true).set(reschedule)
	case reloads:
		s.unfence(r, n, "Device parameters changed (reload)")
		r.reload(n)
	default:
		r.forceRestart(task, interval, n)
	}
	return true
}

func (r *rsc) forceRestart(task string, interval uint, n *node) {
	a := r.s.opAction(r, r.opKey(task, interval), task, nil, false)
	a.setReason("resource definition change", true)
	if interval == 0 {
		r.mark(redefined)
	}
	if r.s.in.Trace {
		r.s.recordClearedFlag(a, clearedFlag{flag: optional, with: r.ID})
	}
	r.s.unfence(r, n, "Device parameters changed")
}

// reload schedules an action that applies new parameters without restarting the resource.
func (r *rsc) reload(n *node) {
	if !r.Is(status.Managed) {
		r.mark(redefined)
		return
	}
	if r.Is(status.Failed) {
		// A failed resource is normally restarted, which applies the new parameters. If the on-fail policy asks
		// only for a demotion, force a restart. Pacemaker would leave the resource running with the old
		// parameters.
		if !r.Is(status.StopIfFailed) && r.s.c.IsRunByQuorate() {
			r.forceRestart(taskStart, 0, n)
		}
		return
	}
	if r.Is(status.StartPending) {
		r.taskAction(taskStop, n, false)
		return
	}
	r.mark(reloading)
	a := r.taskAction(taskReload, n, false)
	a.setReason("resource definition change", false)
	beforeStop := relOrdered | relThenCancelsFirst
	if r.s.c.IsRunByQuorate() {
		// Only a stop on the same node cancels the reload. After a migration, the cleanup stop on the source node does
		// not cancel the reload, because the resource keeps running on the target.
		beforeStop |= relIfOnSameNode
	}
	r.s.addOrdering(ordering{firstAction: a, then: r, thenKey: r.key(taskStop), rel: beforeStop})
	// For a CIB that comes from Pacemaker, behave like Pacemaker: a demotion cancels the
	// reload, and a promotion does not wait for the reload. A monitor or promotion can then
	// fail, because it gets the new parameters while the instance still runs with the old
	// ones. In a Quorate cluster, the reload therefore runs before the demotion or promotion.
	if !r.s.c.IsRunByQuorate() {
		r.s.addOrdering(ordering{firstAction: a, then: r, thenKey: r.key(taskDemote), rel: relOrdered | relThenCancelsFirst})
		return
	}
	for _, task := range []string{taskDemote, taskPromote} {
		r.s.addOrdering(ordering{firstAction: a, then: r, thenKey: r.key(task), rel: relOrdered})
	}
}

// checkParams runs the parameter checks that were deferred until resources were assigned.
func (s *scheduler) checkParams() {
	for _, c := range s.c.ParamChecks {
		r := s.of[c.Rsc]
		var mayClear bool
		if c.LastFailure {
			result := s.c.CompareDigest(c.Rsc, c.Op, c.Node).Result
			mayClear = result != status.DigestSame && result != status.DigestUnknown
		} else {
			count, _ := s.c.FailCount(c.Node, c.Rsc, status.FailEffective, nil)
			mayClear = r.checkConfig(c.Node, c.Op) && count != 0
		}
		if mayClear && !s.c.DiffersOnlyInHost(c.Rsc, c.Op, c.Node) {
			s.clearFailCount(r, c.Node)
		}
	}
	s.c.ParamChecks = nil
}
