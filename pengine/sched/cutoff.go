// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// This file handles nodes that have not been unfenced yet. If fencing only cut a node off from its disks, the node
// can rejoin with its services still running. The node must not be unfenced until those services have stopped, and
// stopping them might need an administrator's help.

// avoidCutOffNodes handles nodes that lost access to their disks through fencing and have not been unfenced yet. It
// prevents running resources from moving to such a node. The unfencing might never succeed, so a resource could stop on
// its old node and never start on the new one. A resource that is already stopped may still be assigned to the node,
// unless the unfencing is known to be blocked.
func (s *scheduler) avoidCutOffNodes() {
	for _, n := range s.nodes {
		if n.Standby || !s.isCutOff(n) {
			continue
		}
		why := s.cause(CauseHistory, "the node has not been unfenced since it was cut off", nil)
		blocked := slices.ContainsFunc(n.Running, func(r *status.Resource) bool {
			return r.Is(status.NeedsUnfencing) && (!r.Is(status.Managed) || r.Is(status.Blocked))
		})
		for _, top := range s.rscs {
			for _, r := range top.primitives() {
				moves := len(r.ActiveOn) > 0 && !r.activeOn(n)
				a := r.allowed.get(n)
				if a != nil && (blocked || moves) && r.Is(status.NeedsUnfencing) && r.Is(status.Managed) {
					a.set(-infinity, why)
					s.unfence(nil, n, "required by "+r.ID)
				}
			}
		}
	}
}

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

// isCutOff reports whether an online node was cut off from its disks by fencing and has not been
// unfenced since. It relies on the cut_off attribute, which only Quorate's controller writes.
func (s *scheduler) isCutOff(n *node) bool {
	if !s.c.EnableUnfencing || !n.Online || isUnfenced(n) {
		return false
	}
	state := document.ChildWith(document.Section(s.c.Root, "status"), "node_state", "id", string(n.ID))
	return document.Get(state, "cut_off") == "true"
}

// mayBeCutOffOn reports whether the resource requires unfencing and node n has not been
// unfenced, so that the resource may have lost access to its disks. Unlike
// [scheduler.isCutOff], it does not need a record that the node was fenced. That record is
// lost when the whole cluster restarts.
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
