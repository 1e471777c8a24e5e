// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitPendingStarts handles a group, clone or bundle in which a member's start is
// pending. It adds the parent's "start" and "running" pseudo actions to the graph.
// Resources ordered after the parent wait for these pseudo actions, and would otherwise
// start before the member is up. The pseudo actions stay optional, so they do not restart
// anything.
//
// Pacemaker does not have this rule. For compatibility, the rule is skipped if all entries in
// the operation history were written by Pacemaker.
func (s *scheduler) awaitPendingStarts() {
	var pending []*rsc
	for _, a := range s.actions {
		if a.task == taskStart && a.rsc != nil && a.rsc.parent != nil && a.rsc.Is(status.StartPending) && a.belongsInGraph() {
			pending = append(pending, a.rsc)
		}
	}
	if len(pending) == 0 || !s.hasQuorateHistory() {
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
