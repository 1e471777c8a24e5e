// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitDemotionsOnPendingNodes blocks a clone's promotions if one of its instances must be demoted on a
// node that has not joined yet. The usual ordering of promotions after demotions does not cover this
// case, because it ignores demotions that cannot run.
//
// Pacemaker promotes regardless. For compatibility, this step is skipped for a CIB that comes from
// Pacemaker.
func (s *scheduler) awaitDemotionsOnPendingNodes() {
	blocked := map[*status.Resource][]*action{}
	for _, a := range s.actions {
		if (a.task == taskDemote || a.replacesDemotion()) && !a.is(pseudo) && !a.is(optional) && dependsOnPendingNode(a.node) {
			blocked[a.rsc.Top(true)] = append(blocked[a.rsc.Top(true)], a)
		}
	}
	if len(blocked) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	for _, a := range s.actions {
		if a.task != taskPromote || a.is(pseudo) || a.is(optional) {
			continue
		}
		for _, demote := range blocked[a.rsc.Top(true)] {
			order(demote, a, relUnrunnableFirstBlocks)
		}
	}
}

// dependsOnPendingNode reports whether a node is pending, or is connected through a node that is.
func dependsOnPendingNode(n *node) bool {
	if n != nil && n.Connection != nil {
		n = status.CurrentHost(n.Connection)
	}
	return n != nil && n.Pending && !n.Unclean
}
