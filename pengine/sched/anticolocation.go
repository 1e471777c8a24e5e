// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles a mandatory anti-colocation whose dependent resource cannot move.
//
// Normally the scheduler places the primary resource first, and moves the dependent resource
// away from the primary's node. A blocked or unmanaged dependent cannot be moved. In a Quorate
// cluster, the primary is therefore neither started nor promoted on the node of such a
// dependent. A primary that is already running on that node stays there.

// avoidImmovableDependents enforces the mandatory anti-colocations in which r is the primary resource. If the dependent
// resource cannot be moved, the method bans r from the dependent's nodes. It does the same for the descendants of r.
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

// isPromotionExcluded reports whether an anti-colocation forbids promoting the instance r on
// node n. That is the case if the anti-colocation's dependent resource runs on n and cannot be
// moved.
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

// excludedNodes returns the nodes that the primary resource of a mandatory anti-colocation must avoid. If the dependent
// resource cannot be moved, these are the nodes on which it is active. The result also includes every node that matches
// one of those nodes. Two nodes match if they have the same value for the colocation's node attribute.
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

// isImmovableIn reports whether a primitive has the given role and the cluster is unable to stop or demote it. It
// returns false for an unmanaged resource that has failed but is not blocked. Such a failure usually means that an
// administrator has stopped the resource by hand.
func (r *rsc) isImmovableIn(role status.Role) bool {
	switch {
	case r.Is(status.Managed), r.Is(status.Failed) && !r.Is(status.Blocked):
		return false
	// Ignore a bundle replica's connection resource, which can run on a different node than the replica.
	case r.Is(status.IsConnection) && r.InBundle():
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

// canHaveRole reports whether the primitive, while it is active, can have the role that a
// colocation names. For example, only an instance of a promotable clone can have the Promoted
// role.
func (r *rsc) canHaveRole(role status.Role) bool {
	if role == status.RolePromoted || role == status.RoleUnpromoted {
		return r.top().Is(status.Promotable)
	}
	return role != status.RoleStopped
}
