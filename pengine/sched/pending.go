// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitPendingStarts keeps the pseudo actions that follow a pending start in the graph. Examples
// are the "running" action of a group, clone or bundle, and the action that stands for clone-min or
// require-all=false. Ordered resources wait for these pseudo actions, and would otherwise start
// too early. The pseudo actions stay optional, so they do not restart anything.
//
// Pacemaker does not have this rule. For compatibility, the rule is skipped for a CIB that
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

// keepFollowingPseudoActions adds the pseudo actions to the graph that would be there if the
// action were required.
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
