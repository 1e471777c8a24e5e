// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitPendingStarts makes ordered resources wait for a start that is still pending. Those
// resources wait for pseudo actions that follow the start, so the pseudo actions are kept in the
// graph. Examples are the "running" action of a group, clone or bundle, and the pseudo action for
// clone-min or require-all=false. The pseudo actions stay optional, so they do not restart
// anything.
//
// Pacemaker does not keep these pseudo actions. For compatibility, this step is skipped for a CIB
// that comes from Pacemaker.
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

// keepFollowingPseudoActions keeps the pseudo actions after an optional action in the graph, as if
// that action were required.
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
