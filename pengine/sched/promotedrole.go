// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// keepMemberRolesInOrder handles the demotion of a member of an ordered group. No later member may stay promoted
// once this member is demoted, so all later members are demoted first. The search for later members continues past
// any member that needs no demotion.
func (a *action) keepMemberRolesInOrder() {
	if a.task != taskDemote || !a.rsc.isVariant(status.Primitive) || !a.interruptsResource() {
		return
	}
	g := a.rsc.parent
	if !g.isVariant(status.Group) || !g.Ordered {
		return
	}
	for _, m := range g.children[slices.Index(g.children, a.rsc)+1:] {
		if !m.Is(status.Managed) {
			continue
		}
		for _, demote := range m.findTask(taskDemote, a.node, true) {
			order(demote, a, relOrdered)
			if demote.is(optional|runnable) && m.Role == status.RolePromoted {
				demote.clearFlagDueTo(optional, a)
				demote.propagate()
			}
		}
	}
}
