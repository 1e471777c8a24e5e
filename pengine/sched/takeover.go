// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// awaitRemotePrerequisites handles a start or promotion whose prerequisite runs on a remote or guest node, according to
// that node's history. It makes the action wait until the node has been reconnected.
//
// The wait is needed because that history might be out of date. For example, the cluster node that hosted the old
// connection might have been isolated and might then have stopped or demoted the prerequisite. A guest node might
// also have crashed during maintenance. Reconnecting updates the history, and any change in the history aborts the
// transition.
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

// connectionStartsByResource finds the remote nodes and disconnected guest nodes whose connection is about to
// start. It maps each resource that runs on such a node to the start action of the node's connection.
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
