// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// keepUnevenInstances keeps instances of a globally unique clone on their current nodes when the instances cannot be
// spread evenly. Some nodes then have to run extra instances. If a node has to run an extra instance anyway, the method
// picks an instance that is already running on that node. Without this step, the instances could swap nodes in every
// transition.
//
// The argument "left" is the maximum number of instances to assign. The result is the number
// of instances that were assigned.
func (r *rsc) keepUnevenInstances(perNode, left int) (kept int) {
	mayStay := func(k *rsc) bool { return k.nodeToKeep(perNode) != nil }
	if r.Variant != status.Clone || !r.Is(status.Unique) || !r.s.c.IsRunByQuorate() || !slices.ContainsFunc(r.children, mayStay) {
		return 0
	}
	nodes := r.nodesOfRemainingInstances(perNode, left)
	for _, k := range r.children {
		n := k.nodeToKeep(perNode)
		if i := slices.Index(nodes, n); i >= 0 && k.tryKeepOnNode(n, perNode, left-kept) {
			nodes = slices.Delete(nodes, i, i+1)
			kept++
		}
	}
	return kept
}

// nodesOfRemainingInstances returns the nodes that a clone's unassigned instances would get, with one entry for each instance.
// It leaves the instances unassigned.
func (r *rsc) nodesOfRemainingInstances(perNode, left int) []*node {
	allowed, saved := r.allowed, backup{}
	r.allowed = allowed.clone()
	var nodes []*node
	var tried []*rsc
	for _, k := range r.children {
		if len(nodes) >= left || !k.has(unassigned) || k.has(assigning) {
			continue
		}
		saved.save(k)
		tried = append(tried, k)
		k.banUnavailable(perNode)
		if chosen := k.v.assign(nil, false); chosen != nil {
			k.countParent(chosen)
			nodes = append(nodes, chosen.node)
		}
	}
	for _, k := range tried {
		saved.restore(k)
		k.unassign()
	}
	r.allowed = allowed
	return nodes
}
