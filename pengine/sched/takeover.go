// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// awaitRemotePrerequisites delays a start or promotion if one of its prerequisites appears to run on a
// remote or guest node that is being reconnected. The action waits for the new connection, because the node's
// history may be out of date. The cluster node that hosted the old connection may have stopped or
// demoted the prerequisite while it was isolated, or a guest may have crashed during maintenance.
// Reconnecting updates the history, and any change aborts the transition.
//
// Pacemaker does not wait for the remote node to be reconnected. For compatibility, the orderings are omitted for a
// CIB that comes from Pacemaker.
func (s *scheduler) awaitRemotePrerequisites() {
	connects := s.connectionStartsByResource()
	if len(connects) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	needs := s.startRequirements()
	for _, a := range s.actions {
		if a.task != taskStart && a.task != taskPromote || a.rsc == nil || a.is(pseudo) || !a.belongsInGraph() {
			continue
		}
		var awaited []*action
		for _, p := range needs.of(a.rsc) {
			for _, start := range connects[p] {
				if !slices.Contains(awaited, start) {
					awaited = append(awaited, start)
				}
			}
		}
		for _, start := range awaited {
			if !s.dependsOn(start, a, map[*action]bool{}) {
				order(start, a, relOrdered)
			}
		}
	}
}

// connectionStartsByResource maps the resources on remote nodes and disconnected guest nodes to the planned starts of
// those nodes' connections.
func (s *scheduler) connectionStartsByResource() map[*rsc][]*action {
	connects := map[*rsc][]*action{}
	for _, n := range s.nodes {
		if n.Connection == nil || !n.Online || n.Unclean {
			continue
		}
		if n.IsGuest() && !n.Reconnecting && !n.Connection.Is(status.StartPending) {
			continue
		}
		start := s.of[n.Connection].latestAction("", taskStart, nil)
		if start == nil || start.is(pseudo) || !start.belongsInGraph() {
			continue
		}
		for _, r := range n.Running {
			connects[s.of[r]] = append(connects[s.of[r]], start)
		}
	}
	return connects
}
