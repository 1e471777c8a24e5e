// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps further resources away from a remote or guest node that cannot be connected, for example because a
// prerequisite of its connection or container cannot start. A guest counts as online once its container has been placed.
// So does a remote node that still runs resources, so that they stay assigned to it. Whether the connection can start is
// known only when the graph is finished.

func unconnectableWarning(n *node) string {
	return "the connection to " + n.Name + " cannot start, so no further resources are placed on that node"
}

// withholdStartsOnUnconnectableNodes records the starts that wait for a remote connection whose own start is blocked.
// It reports whether it has recorded any new start, in which case the scheduler must run another round.
func (s *scheduler) withholdStartsOnUnconnectableNodes() bool {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return false
	}
	before := len(s.withheld)
	for _, a := range s.actions {
		if a.task != taskStart || a.is(optional) || a.is(inGraph) || !a.rsc.isVariant(status.Primitive) || !s.isUnconnectable(a.node) {
			continue
		}
		if _, known := s.withheld[a.placedKey()]; !known && a.rsc.top().canAvoid(a.node) {
			s.withheld[a.placedKey()] = unconnectableWarning(a.node)
		}
	}
	return len(s.withheld) > before
}

// isUnconnectable reports whether the connection of n should start, but does not start in the finished graph. The node
// must be a guest, or a disconnected remote node with resources.
func (s *scheduler) isUnconnectable(n *node) bool {
	if n == nil || n.Connection == nil {
		return false
	}
	start := s.of[n.Connection].latestAction("", taskStart, nil)
	if start == nil || start.is(inGraph) {
		return false
	}
	if n.IsGuest() {
		return !start.is(optional) && !n.Connection.InBundle()
	}
	return len(n.Connection.ActiveOn) == 0 && len(n.Running) > 0
}

// replanAfterBlockedGuestRestarts requests another plan after the stop of a guest that cannot start again. This plan has
// assigned the guest's resources to it, and the next one can move them elsewhere.
func (s *scheduler) replanAfterBlockedGuestRestarts() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	for _, n := range s.nodes {
		if !n.IsGuest() || n.Connection == nil || n.Connection.InBundle() || len(n.Running) == 0 {
			continue
		}
		conn := s.of[n.Connection]
		if start := conn.latestAction("", taskStart, nil); start != nil && !start.is(optional) && !start.belongsInGraph() {
			for _, stop := range conn.launcher.findTask(taskStop, nil, false) {
				stop.meta.set("replan", "true")
			}
		}
	}
}

// canAvoid reports whether a top-level resource may be banned from a disconnected node. A resource that is partly active
// there could not move away. One that may be active there must not be banned either, because the ban would count as
// evidence that it is stopped. The parts of a bundle are placed by their own rules.
func (r *rsc) canAvoid(n *node) bool {
	isEmpty := n.IsGuest() && len(n.Connection.Launcher.ActiveOn) == 0
	return r.Variant != status.BundleVariant &&
		!slices.ContainsFunc(r.primitives(), func(p *rsc) bool { return p.activeOn(n) || !isEmpty && p.mayBeActiveOn(n) })
}

// avoidUnconnectableNodes bans the resources that [scheduler.withholdStartsOnUnconnectableNodes] has recorded in an
// earlier round from their nodes, so that they can run elsewhere.
func (s *scheduler) avoidUnconnectableNodes() {
	for _, n := range s.nodes {
		if len(s.withheld) == 0 || !n.Remote {
			continue
		}
		warning := unconnectableWarning(n)
		isWithheld := func(r *rsc) bool { return s.withheld[placedKey{r.key(taskStart), n.Name}] == warning }
		for _, top := range s.rscs {
			if slices.ContainsFunc(top.primitives(), isWithheld) {
				top.adjustScore(n, -infinity, s.cause(CauseHistory, warning, nil))
			}
		}
	}
}
