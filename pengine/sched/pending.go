// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitPendingStarts puts the start and running pseudo actions of a group, clone or bundle into the
// graph while the start of one of its members is pending. A resource that is ordered after the
// collective waits for those pseudo actions, so without them it would start before the member is up.
// They stay optional, so they do not restart anything.
//
// Pacemaker has no such rule, so it is not applied if Pacemaker wrote the whole history.
func (s *scheduler) awaitPendingStarts() {
	var pending []*rsc
	for _, a := range s.actions {
		if a.task == taskStart && a.rsc != nil && a.rsc.parent != nil && a.rsc.Is(status.StartPending) && a.wanted() {
			pending = append(pending, a.rsc)
		}
	}
	if len(pending) == 0 || !s.ownHistory() {
		return
	}
	for _, member := range pending {
		for collective := member.parent; collective != nil; collective = collective.parent {
			for _, a := range collective.actions {
				if a.task == taskStart || a.task == taskStarted {
					a.set(alwaysInGraph)
				}
			}
		}
	}
}
