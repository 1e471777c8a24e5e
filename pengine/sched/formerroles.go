// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles a clone or bundle that is no longer configured as promotable but still has a promoted instance. The
// scheduler demotes that instance. Order constraints refer to the pseudo actions of the whole clone or bundle, so this
// file creates the pseudo actions for the demotion. The file deliberately creates no pseudo actions for promotion. With
// such actions, an ordering on the promotion would appear to be satisfied, and its dependent resources would keep
// running.

// hasFormerRole reports whether a clone or bundle that is not promotable has a promoted instance.
func (r *rsc) hasFormerRole() bool { return r.cannotBePromoted() && len(r.promotedParts()) > 0 }

// cannotBePromoted reports whether a clone or bundle is not promotable. For compatibility, the result is false for a CIB that
// comes from Pacemaker.
func (r *rsc) cannotBePromoted() bool {
	clone := r
	if r.bundle != nil {
		clone = r.bundle.child
	}
	return clone != nil && !clone.Is(status.Promotable) && r.s.c.IsRunByQuorate()
}

// promotedParts returns the children of a group, clone or bundle that are promoted or contain a promoted resource.
func (r *rsc) promotedParts() []*rsc {
	parts := r.children
	if r.bundle != nil {
		parts = []*rsc{r.bundle.child}
	}
	var promoted []*rsc
	for _, k := range parts {
		if slices.ContainsFunc(k.primitives(), func(p *rsc) bool { return p.Role == status.RolePromoted }) {
			promoted = append(promoted, k)
		}
	}
	return promoted
}

// createFormerDemotion creates the "demote" and "demoted" pseudo actions for a clone or bundle
// that is no longer promotable. It also creates them for each group inside that has a promoted
// member.
func (r *rsc) createFormerDemotion() {
	_, demoting := r.roleChanges()
	r.pseudoOp(taskDemote, !demoting, true)
	r.pseudoOp(taskDemoted, !demoting, true).priority = infinity
	for _, k := range r.promotedParts() {
		if k.Variant == status.Group {
			k.createFormerDemotion()
		}
	}
}

// orderFormerDemotion orders the actions that [rsc.createFormerDemotion] has created.
func (r *rsc) orderFormerDemotion() {
	orderTasks(r, taskDemote, r, taskDemoted, relOrdered)
	orderTasks(r, taskDemoted, r, taskStop, relOrdered)
	parts := r.promotedParts()
	for i, k := range parts {
		orderTasks(r, taskDemote, k, taskDemote, relThenImpliesFirstGraphed)
		orderTasks(k, taskDemote, r, taskDemoted, relFirstImpliesThenGraphed)
		if i > 0 && r.Ordered {
			orderTasks(k, taskDemote, parts[i-1], taskDemote, relOrdered)
		}
		if k.Variant == status.Group {
			k.orderFormerDemotion()
		}
	}
}
