// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// After the status section is lost, a remote or guest node reports its active resources when it is connected. This file
// decides which resources have to wait for that report.

// mayHaveBeenAllowedOn reports whether r could run on a node before the status section was lost. Its present score
// does not tell, because that also depends on transient attributes and on the placement of other resources.
func (r *rsc) mayHaveBeenAllowedOn(n *node) bool {
	place, isExclusive := r.allowed.get(n), r.Is(status.ExclusiveProbes) || r.top().Is(status.ExclusiveProbes)
	isAdmitted := place != nil && (!isExclusive || place.probe == status.ProbeExclusive)
	for x := r; x != nil; x = x.parent {
		for _, l := range x.locations {
			if l.alwaysBans(n) {
				return false
			}
			isAdmitted = isAdmitted || l.usesAttributes && (!isExclusive || l.probe == status.ProbeExclusive)
		}
	}
	return isAdmitted
}

// alwaysBans reports whether a constraint keeps its resource off a node, whatever the node's attributes are.
func (l *location) alwaysBans(n *node) bool {
	return !l.usesAttributes && l.role == status.RoleUnknown && slices.Contains(l.nodes, place{n, -infinity})
}

// neededToConnect returns the resources that must not wait for a node's report, because its connection cannot start
// without them.
func (s *scheduler) neededToConnect(n *node, needs requirements) map[*rsc]bool {
	needed := map[*rsc]bool{}
	for _, r := range needs.of(s.of[n.Connection]) {
		r.addDependencies(needed, needs)
	}
	if n.Connection != nil {
		needed[s.of[n.Connection]] = true
	}
	return needed
}

// besideConnections returns the resources with which any remote connection must be colocated. Their starts need not wait
// for a report, because they run on cluster nodes.
func (s *scheduler) besideConnections() map[*rsc]bool {
	beside := map[*rsc]bool{}
	for _, n := range s.nodes {
		if n.IsRemote() && n.Connection != nil {
			s.of[n.Connection].addDependencies(beside, nil)
		}
	}
	return beside
}

// bringsAwaitedReport reports whether r is the connection of a remote node whose report other actions may be waiting
// for. Such a connection starts even if it is colocated with a resource that has to wait.
func (r *rsc) bringsAwaitedReport() bool {
	return len(r.s.withheld) > 0 && r.Is(status.IsConnection) && slices.ContainsFunc(r.s.nodes, func(n *node) bool {
		return n.Connection == r.Resource && !n.IsGuest() && r.s.mayRunUnseen(n)
	})
}

// addDependencies adds r to a set, with all that it depends on through mandatory colocations and the given orders.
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
	// The map holds the set's resources, their ancestors, and the pseudo actions that any of them wait for.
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
