// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitDemotionsOnPendingNodes blocks a clone's promotions if one of its instances must be demoted on a
// node that has not joined yet. The usual ordering of promotions after demotions does not cover this
// case, because it ignores demotions that cannot run.
//
// Pacemaker promotes another instance without waiting for the demotion on the pending node. For compatibility, this
// step is skipped for a CIB that comes from Pacemaker.
func (s *scheduler) awaitDemotionsOnPendingNodes() {
	blocked := map[*status.Resource][]*action{}
	for _, a := range s.actions {
		if (a.task == taskDemote || a.replacesDemotion()) && !a.is(pseudo) && !a.is(optional) && dependsOnPendingNode(a.node) {
			blocked[a.rsc.Top(true)] = append(blocked[a.rsc.Top(true)], a)
		}
	}
	if len(blocked) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	for _, a := range s.actions {
		if a.task != taskPromote || a.is(pseudo) || a.is(optional) {
			continue
		}
		for _, demote := range blocked[a.rsc.Top(true)] {
			order(demote, a, relUnrunnableFirstBlocks)
		}
	}
}

// withholdForPendingNodes handles resources that might be running on a pending node, where they cannot be probed
// yet. It checks the finished graph, and blocks the promotions and stops that would be unsafe if such a resource
// were running on that node. Starts need no handling, because they already wait for the probe. The result is true
// if any action was newly blocked, in which case the scheduler must run another round.
func (s *scheduler) withholdForPendingNodes() bool {
	before := len(s.withheld)
	var needs requirements
	for _, probe := range s.actions {
		r, n := probe.rsc, probe.node
		if r == nil || n == nil || !n.Pending || n.Unclean || !probe.isProbe() || !s.c.IsRunByQuorate() {
			continue
		}
		warning := "resources that may be running on " + n.Name + " are blocked until that node has joined or is known to be down"
		if r.top().Is(status.Promotable) && r.promotedInstances() < r.top().PromotedMax {
			s.withhold(r.promotionsOfClone(), warning)
		}
		if !r.Is(status.Managed) || n.Maintenance || s.stopsForLackOfQuorum() {
			// Do not block the stops of r's prerequisites. In these cases, the prerequisites would stop even if r were
			// known to be active.
			continue
		}
		if needs == nil {
			needs = s.startRequirements()
		}
		if prerequisites := needs.of(r); !anyYieldsTicket(prerequisites) {
			s.withhold(r.stopsOfPrerequisites(prerequisites), warning)
		}
	}
	return len(s.withheld) > before
}

// promotedInstances returns the number of instances of a cloned primitive that are known to be promoted.
func (r *rsc) promotedInstances() (count int) {
	for _, p := range r.top().primitives() {
		if p.XMLID() == r.XMLID() && p.Role == status.RolePromoted {
			count++
		}
	}
	return count
}

// dependsOnPendingNode reports whether a cluster node is pending. For a remote or guest node, it checks the node that
// hosts the connection.
func dependsOnPendingNode(n *node) bool {
	if n != nil && n.Connection != nil {
		n = status.CurrentHost(n.Connection)
	}
	return n != nil && n.Pending && !n.Unclean
}
