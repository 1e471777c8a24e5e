// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// When the cluster connects to a remote or guest node, the node sends a report that lists its active resources. If
// the status section was lost, that report is how the cluster learns what runs on the node. This file decides
// which resources have to wait for the report.

// mayHaveBeenAllowedOn reports whether r might have been allowed on a node before the status
// section was lost. The current score of r cannot answer that question, because the score also
// depends on transient attributes and on the placement of other resources.
//
// The result is false if r is banned from the node regardless of node attributes. If the argument trustsBans is false,
// such a ban is ignored unless it also has resource-discovery=never.
func (r *rsc) mayHaveBeenAllowedOn(n *node, trustsBans bool) bool {
	place, isExclusive := r.allowed.peek(n), r.Is(status.ExclusiveProbes) || r.top().Is(status.ExclusiveProbes)
	isAdmitted := place != nil && (!isExclusive || place.probe == status.ProbeExclusive)
	for x := r; x != nil; x = x.parent {
		for _, l := range x.locations {
			if l.alwaysBans(n) && (trustsBans || l.probe == status.ProbeNever) {
				return false
			}
			isAdmitted = isAdmitted || l.usesAttributes && (!isExclusive || l.probe == status.ProbeExclusive)
		}
	}
	return isAdmitted
}

// alwaysBans reports whether a location constraint bans its resource from node n
// unconditionally, that is, in every role and regardless of node attributes.
func (l *location) alwaysBans(n *node) bool {
	return !l.usesAttributes && l.role == status.RoleUnknown && slices.Contains(l.nodes, place{n, -infinity})
}

// neededToConnect returns the connection resources of the given nodes, and all resources that those connections need in
// order to start. None of these resources may wait for the given nodes to report their active resources.
func (s *scheduler) neededToConnect(needs requirements, nodes ...*node) map[*rsc]bool {
	needed := map[*rsc]bool{}
	for _, n := range nodes {
		for _, r := range needs.of(s.of[n.Connection]) {
			r.addDependencies(needed, needs)
		}
	}
	for _, n := range nodes { // Add these last, because addDependencies skips the resources that are already in the set.
		if n.Connection != nil {
			needed[s.of[n.Connection]] = true
		}
	}
	return needed
}

// besideConnections returns the connections of all remote nodes, and the resources with which those connections
// must be colocated. These resources run on cluster nodes, so their starts need not wait for a remote node's
// report of active resources.
func (s *scheduler) besideConnections() map[*rsc]bool {
	beside := map[*rsc]bool{}
	for _, n := range s.nodes {
		if n.IsRemote() && n.Connection != nil {
			s.of[n.Connection].addDependencies(beside, nil)
		}
	}
	return beside
}

// bringsAwaitedReport reports whether r is a remote connection that must start in order to unblock other resources.
// When a remote node connects, it reports its active resources. Resources that might be running on the node are blocked
// until that report arrives. The connection is therefore started even if it is colocated with one of the waiting
// resources.
func (r *rsc) bringsAwaitedReport() bool {
	return len(r.s.withheld) > 0 && r.Is(status.IsConnection) && slices.ContainsFunc(r.s.nodes, func(n *node) bool {
		return n.Connection == r.Resource && !n.IsGuest() && r.s.mayRunUnseen(n)
	})
}

// addDependencies adds r and its descendants to a set. It also recursively adds all resources that they depend on.
// The dependencies come from mandatory colocations and from the orderings in the argument "needs".
func (r *rsc) addDependencies(set map[*rsc]bool, needs requirements) {
	if set[r] {
		return
	}
	set[r] = true
	for _, other := range slices.Concat(needs.of(r), r.children) {
		other.addDependencies(set, needs)
	}
	for x := r; x != nil; x = x.parent {
		for _, c := range x.thisWith {
			if c.score >= infinity {
				c.primary.addDependencies(set, needs)
			}
		}
	}
}

// isPromotionNeededBy reports whether any resource in a set is unable to start until r's clone is promoted.
func (r *rsc) isPromotionNeededBy(set map[*rsc]bool, needs requirements) bool {
	followsPromoted := func(c *colocation) bool {
		return c.score >= infinity && c.primaryRole == status.RolePromoted && c.primary.top() == r.top()
	}
	// Build the map "awaited" from the resources in the set, their ancestors, and the pseudo
	// actions that are ordered before any of these resources.
	awaited := map[orderSide]bool{}
	for other := range set { // any order: one match is enough
		for x := other; x != nil; x = x.parent {
			if !other.Is(status.IsConnection) && slices.ContainsFunc(x.thisWith, followsPromoted) { // See [rsc.bringsAwaitedReport].
				return true
			}
			awaited[orderSide{rsc: x}] = x.top() != r.top()
			for _, first := range needs[orderSide{rsc: x}] {
				if first.rsc == nil {
					awaited[first] = true
				}
			}
		}
	}
	for _, o := range r.s.orderings {
		if o.rel&relRequired == 0 || o.first == nil || o.first.top() != r.top() || taskOf(o.firstAction, o.firstKey) != taskPromote {
			continue
		}
		if awaited[orderSide{rsc: o.then}] || awaited[orderSide{pseudo: o.thenAction}] {
			return true
		}
	}
	return false
}
