// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitPendingStarts makes dependent resources wait for a start that is still pending. A dependent resource often waits
// for the start indirectly, through a pseudo action, such as the "running" action of a group or the pseudo action for
// clone-min. This function therefore keeps such pseudo actions in the graph. They stay optional, so they do not restart
// anything.
//
// Pacemaker does not keep these pseudo actions. For compatibility, this step is skipped for a CIB that
// comes from Pacemaker.
func (s *scheduler) awaitPendingStarts() {
	s.walk++
	for _, a := range s.actions {
		if a.task != taskStart || a.rsc == nil || !a.rsc.Is(status.StartPending) || !a.belongsInGraph() {
			continue
		}
		if !s.c.IsRunByQuorate() {
			return
		}
		s.keepFollowingPseudoActions(a)
		for collective := a.rsc.parent; collective != nil; collective = collective.parent {
			for _, own := range collective.actions {
				if own.task == taskStart || own.task == taskStarted {
					own.set(alwaysInGraph)
				}
			}
		}
	}
}

// keepFollowingPseudoActions finds the pseudo actions that are ordered after an optional action, and adds them to the
// graph. These pseudo actions are normally in the graph only if the action is required.
func (s *scheduler) keepFollowingPseudoActions(a *action) {
	for _, out := range a.after {
		then := out.action
		notifies := then.rsc == a.rsc && isNotify(then.task) && out.rel.is(relFirstImpliesThen)
		if then.is(pseudo) && then.walk != s.walk && (notifies || out.rel.is(relFirstImpliesThenGraphed)) {
			then.walk = s.walk
			then.set(alwaysInGraph)
			s.keepFollowingPseudoActions(then)
		}
	}
}
