// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles nodes that have not been unfenced yet. If fencing only cut a node off from its disks, the node
// can rejoin with its services still running. The node must not be unfenced until those services have stopped, and
// stopping them might need an administrator's help.

// holdMovesUntilUnfenced postpones a resource's move until the target node has been unfenced.
// The move then happens in the next transition. Otherwise, the resource would stop first, and
// would stay down for as long as the unfencing kept failing. A resource that cannot stay on
// its current node is not held back.
//
// The promoted role of a clone is protected in the same way. If the promoted instance can stay
// on its node, no new instance of the clone starts on a node that still needs unfencing.
func (s *scheduler) holdMovesUntilUnfenced() {
	if !s.c.EnableUnfencing || !s.c.IsRunByQuorate() {
		return
	}
	for _, n := range s.nodes {
		if n.Remote || isUnfenced(n) {
			continue
		}
		why := s.cause(CauseHistory, "the node has not been unfenced yet", nil)
		for _, top := range s.rscs {
			list := top.primitives()
			holdsRole := slices.ContainsFunc(list, func(r *rsc) bool { return r.Role == status.RolePromoted && r.mayStay() })
			for _, r := range list {
				a := r.allowed.get(n)
				if a.isUsable() && (holdsRole || r.mayStay()) && !r.activeOn(n) && r.Is(status.NeedsUnfencing) && r.Is(status.Managed) {
					a.set(-infinity, why)
					s.unfence(nil, n, "required by "+r.ID)
				}
			}
		}
	}
}

// mayStay reports whether the resource is active on a node where it is still allowed to run.
func (r *rsc) mayStay() bool {
	return slices.ContainsFunc(r.ActiveOn, func(n *node) bool { return r.allowed.get(n).isUsable() })
}

// mayBeCutOffOn reports whether the resource requires unfencing and node n has not been
// unfenced, so that the resource may have lost access to its disks.
func (r *rsc) mayBeCutOffOn(n *node) bool {
	return r.Is(status.NeedsUnfencing) && r.s.c.EnableUnfencing && r.s.c.IsRunByQuorate() && !n.IsGuest() && !isUnfenced(n)
}

// orderProbeAndUnfencing orders a probe relative to the unfencing of the same node. The unfencing normally comes
// first. If the resource might still be active on the node, the probe comes first, because the probe's result
// decides whether unfencing is safe.
func (r *rsc) orderProbeAndUnfencing(n *node, probe *action) {
	if n.IsGuest() || isUnfenced(n) || !r.Is(status.NeedsUnfencing) || !r.isReportedBy(n) {
		r.orderAfterUnfencing(n, probe, relOrdered)
		return
	}
	order(probe, r.s.fenceOp(n, "on", true, "", false), relOrdered)
	r.s.unfence(nil, n, "required by "+r.ID)
}

// breakUnfencingCycles breaks ordering cycles between a probe and the unfencing of the same node, by letting the probe
// run first. A cycle arises as follows. A probe normally waits for the unfencing. The unfencing might wait for a
// resource to stop. The resource's stop in turn waits for the probes of its dependents, because the dependents might be
// active. Pacemaker leaves this cycle in the graph.
func (s *scheduler) breakUnfencingCycles() {
	if !s.c.EnableUnfencing || !s.c.IsRunByQuorate() {
		return
	}
	for _, n := range s.nodes {
		unfencing := s.singletons["stonith-"+n.Name+"-on"]
		if unfencing == nil {
			continue
		}
		for a := range s.predecessors(unfencing) { // any order: the orderings are independent of each other
			for _, in := range a.before {
				if in.action == unfencing && a.isProbe() {
					in.rel = 0
				}
			}
		}
	}
}
