// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A node that a device has cut off from its disks can rejoin with its services still running. Its unfencing
// has to wait until those services have stopped, which may take an administrator.

// avoidCutOffNodes keeps resources away from each node that was cut off, until that node has been unfenced.
// Otherwise a resource could be stopped for a move that never completes. A stopped resource may wait for the
// unfencing, unless that is known to be blocked.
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

// isCutOff reports whether a member was cut off and has not been unfenced since. Only Quorate's controller
// writes the attribute cut_off.
func (s *scheduler) isCutOff(n *node) bool {
	if !s.c.EnableUnfencing || !n.Online || isUnfenced(n) {
		return false
	}
	state := document.ChildWith(document.Section(s.c.Root, "status"), "node_state", "id", string(n.ID))
	return document.Get(state, "cut_off") == "true"
}

// orderProbeAndUnfencing orders a probe after the unfencing of its node. The probe comes first instead if the
// node has reported that the resource may still be active, because the result decides whether unfencing is safe.
func (r *rsc) orderProbeAndUnfencing(n *node, probe *action) {
	if n.Remote || isUnfenced(n) || !r.Is(status.NeedsUnfencing) || !r.isReportedBy(n) {
		r.orderAfterUnfencing(n, probe, relOrdered)
		return
	}
	order(probe, r.s.fenceOp(n, "on", true, "", false), relOrdered)
	r.s.unfence(nil, n, "required by "+r.ID)
}
