// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// The primary resource of a mandatory anti-colocation is normally placed first, and the dependent resource then leaves
// that node. A dependent resource that is blocked or unmanaged cannot leave, so in a Quorate cluster the primary resource
// avoids it instead. That only prevents starts and promotions. A primary resource that is already there stays.

// avoidImmovableDependents bans r and its descendants from the nodes that their anti-colocated dependents cannot leave.
func (r *rsc) avoidImmovableDependents() {
	for _, k := range r.children {
		k.avoidImmovableDependents()
	}
	for _, c := range r.withThis {
		if c.primaryRole == status.RolePromoted { // see [rsc.isPromotionExcluded]
			continue
		}
		if !slices.ContainsFunc(r.primitives(), func(p *rsc) bool { return p.canHaveRole(c.primaryRole) }) {
			continue
		}
		for _, n := range c.excludedNodes() {
			if !slices.ContainsFunc(r.primitives(), func(p *rsc) bool { return p.activeOn(n) }) {
				r.adjustScore(n, -infinity, c.cause(CauseColocation, c.dependent))
			}
		}
	}
}

// isPromotionExcluded reports whether an anti-colocated dependent that cannot leave prevents the promotion of the
// instance r on node n.
func (r *rsc) isPromotionExcluded(n *node) bool {
	if r.State(true) == status.RolePromoted && slices.Contains(r.Nodes(false), n) {
		return false
	}
	if host := r.hostOfReplica(n); host != nil {
		n = host
	}
	for x := r.parent; x != nil; x = x.parent {
		for _, c := range x.withThis {
			if c.primaryRole == status.RolePromoted && slices.Contains(c.excludedNodes(), n) {
				return true
			}
		}
	}
	return false
}

// excludedNodes returns the nodes on which the primary resource would violate a mandatory anti-colocation, because the
// dependent resource cannot leave.
func (c *colocation) excludedNodes() (excluded []*node) {
	s := c.primary.s
	if c.score > -infinity || !s.c.IsRunByQuorate() || c.dependent.Top(true) == c.primary.Top(true) {
		return nil
	}
	for _, p := range c.dependent.primitives() {
		if !p.isImmovableIn(c.dependentRole) {
			continue
		}
		for _, occupied := range p.ActiveOn {
			value, known := nodeAttr(bundleHost(occupied), c.attr, p)
			for _, n := range s.nodes {
				if v, ok := nodeAttr(n, c.attr, c.primary); sameAttr(v, ok, value, known) {
					excluded = append(excluded, n)
				}
			}
		}
	}
	return excluded
}

// isImmovableIn reports whether a primitive has the given role, and the cluster cannot end that role. An unmanaged
// resource that has failed is ignored unless it is blocked, because it has usually been stopped by hand.
func (r *rsc) isImmovableIn(role status.Role) bool {
	switch {
	case r.Is(status.Managed), r.Is(status.Failed) && !r.Is(status.Blocked):
		return false
	case r.Is(status.IsConnection) && r.InBundle(): // The connection may run on another node than its replica.
		return false
	case !r.canHaveRole(role):
		return false
	case role == status.RolePromoted:
		return r.hasLastingRole(taskDemote)
	case role == status.RoleUnpromoted && r.Role == status.RolePromoted:
		return false
	}
	return r.hasLastingRole(taskStop)
}

// canHaveRole reports whether an active primitive can match the role that a colocation names.
func (r *rsc) canHaveRole(role status.Role) bool {
	if role == status.RolePromoted || role == status.RoleUnpromoted {
		return r.top().Is(status.Promotable)
	}
	return role != status.RoleStopped
}
