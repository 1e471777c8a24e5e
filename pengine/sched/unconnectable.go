// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"sync"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps further resources away from a remote or guest node that cannot be connected, for example because a
// prerequisite of its connection or container cannot start. A guest counts as online once its container has been placed.
// So does an untracked remote node, and one that still runs resources, so that they stay assigned to it. Whether the connection
// can start is known only when the graph is finished.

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
	unconnectable := slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return !s.isUnconnectable(n) })
	needs := sync.OnceValue(s.startRequirements)
	for _, a := range s.actions {
		if a.task != taskStart || a.is(optional) || !a.rsc.isVariant(status.Primitive) || !slices.Contains(unconnectable, a.node) {
			continue
		}
		// The start of a migrating resource is a pseudo action, which stays in the graph even if the migration cannot begin.
		if a.is(inGraph) && (!a.is(pseudo) || a.rsc.MigrationTarget != nil) {
			continue
		}
		// A stopped resource waits for the next plan, so that it does not start twice. An active one is not stopped for that.
		if len(a.rsc.ActiveOn) == 0 && s.isGuestOrUntracked(a.node) && len(s.startsBeforePromotion(a.node, needs())) > 0 {
			continue
		}
		switch _, known := s.withheld[a.placedKey()]; {
		case known:
		case a.rsc.top().canAvoid(a.node):
			s.withheld[a.placedKey()] = unconnectableWarning(a.node)
		case s.isUntrackedRemote(a.node) && !a.rsc.InBundle():
			s.warnOfBlock(s.hiddenWarning(a.node))
		}
	}
	return len(s.withheld) > before
}

// isUnconnectable reports whether the connection of n should start, but does not start in the finished graph. The node
// must be a guest, an untracked remote node, or a disconnected remote node with resources.
func (s *scheduler) isUnconnectable(n *node) bool {
	if n.Connection == nil {
		return false
	}
	start := s.of[n.Connection].latestAction("", taskStart, nil)
	if start == nil || start.is(inGraph) {
		return false
	}
	if n.IsGuest() || s.isUntrackedRemote(n) {
		return !start.is(optional) && s.isGuestOrUntracked(n)
	}
	return len(n.Connection.ActiveOn) == 0 && len(n.Running) > 0
}

// isUntrackedRemote reports whether n is a remote node that is new, or has not been connected since the status section was lost.
func (s *scheduler) isUntrackedRemote(n *node) bool {
	return n.IsRemote() && n.Connection != nil && len(n.Connection.ActiveOn) == 0 && s.c.IsUntracked(n)
}

// isGuestOrUntracked reports whether n is a guest outside a bundle, or an untracked remote node. Such a node gets resources in the plan
// that connects it.
func (s *scheduler) isGuestOrUntracked(n *node) bool {
	return n.IsGuest() && !n.Connection.InBundle() || s.isUntrackedRemote(n)
}

// startsBeforePromotion returns the planned starts of promotable instances that a connection needs. Agents usually set their
// promotion score when they start, so its node may be blocked only until the next plan. That is not expected if an instance
// is promoted already, or from one that has failed on its node.
func (s *scheduler) startsBeforePromotion(n *node, needs requirements) (starts []*action) {
	for _, r := range needs.of(s.of[n.Connection]) {
		if !r.isVariant(status.Primitive) || !r.top().Is(status.Promotable) || r.node() == nil || r.promotedInstances() > 0 {
			continue
		}
		failures, _ := s.c.FailCount(r.node(), r.Resource, status.FailEffective, nil)
		if start := r.plannedAction(taskStart, r.node()); start != nil && failures == 0 {
			starts = append(starts, start)
		}
	}
	return starts
}

// replanForBlockedConnections requests another plan for each guest or untracked remote node that cannot be connected, because this
// plan may have assigned resources to it. The next plan can place them elsewhere once a guest has stopped, or once it is clear
// that the connection's prerequisites cannot be promoted.
func (s *scheduler) replanForBlockedConnections() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	needs := sync.OnceValue(s.startRequirements)
	for _, n := range s.nodes {
		if !s.isGuestOrUntracked(n) {
			continue
		}
		conn := s.of[n.Connection]
		if start := conn.latestAction("", taskStart, nil); start != nil && !start.is(optional) && !start.belongsInGraph() {
			causes := s.startsBeforePromotion(n, needs())
			if n.IsGuest() {
				causes = append(causes, conn.launcher.findTask(taskStop, nil, false)...)
			}
			for _, a := range causes {
				a.meta.set("replan", "true")
			}
		}
	}
}

// canAvoid reports whether a top-level resource may be banned from a disconnected node. A resource that is partly active
// there could not move away. One that may be active there must not be banned either, because the ban would count as
// evidence that it is stopped. The parts of a bundle are placed by their own rules.
func (r *rsc) canAvoid(n *node) bool {
	parts := r.primitives()
	switch {
	case r.Variant == status.BundleVariant || slices.ContainsFunc(parts, func(p *rsc) bool { return p.activeOn(n) }):
		return false
	case n.HistoryLost(r.s.c):
		// Anything may run there. Even the ban of a resource that runs elsewhere could reach others through colocations.
		return false
	case r.s.isUntrackedRemote(n), n.IsGuest() && len(n.Connection.Launcher.ActiveOn) == 0:
		return true // The node is new or switched off.
	}
	return !slices.ContainsFunc(parts, func(p *rsc) bool { return p.mayBeActiveOn(n) })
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
