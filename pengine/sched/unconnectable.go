// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps further resources away from a remote node that still runs resources but cannot be connected, for
// example because a prerequisite of its connection cannot start. Such a node counts as online, so that its resources
// stay assigned to it. Whether the connection can start is known only when the graph is finished.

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

// isUnconnectable reports whether n is a disconnected remote node with resources whose connection should start, but
// does not start in the finished graph.
func (s *scheduler) isUnconnectable(n *node) bool {
	if n == nil || !n.IsRemote() || n.Connection == nil || len(n.Connection.ActiveOn) > 0 || len(n.Running) == 0 {
		return false
	}
	start := s.of[n.Connection].latestAction("", taskStart, nil)
	return start != nil && !start.is(inGraph)
}

// canAvoid reports whether a top-level resource may be banned from a disconnected node. A resource that is partly active
// there could not move away. The parts of a bundle are placed by their own rules.
func (r *rsc) canAvoid(n *node) bool {
	return r.Variant != status.BundleVariant &&
		!slices.ContainsFunc(r.primitives(), func(p *rsc) bool { return p.activeOn(n) || p.mayBeActiveOn(n) })
}

// avoidUnconnectableNodes bans the resources that [scheduler.withholdStartsOnUnconnectableNodes] has recorded in an
// earlier round from their nodes, so that they can run elsewhere.
func (s *scheduler) avoidUnconnectableNodes() {
	for _, n := range s.nodes {
		if len(s.withheld) == 0 || !n.IsRemote() {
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
