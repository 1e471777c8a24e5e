// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

// This file makes loss-policy=fence as prompt for a guest node as for any other node. A guest is fenced by stopping its
// connection and its container. Such stops normally wait for dependents and for running actions, but another site is
// about to start the ticket's resource.

// fenceAfterTicketLoss fences a node that runs a resource without its ticket.
func (s *scheduler) fenceAfterTicketLoss(n *node) {
	s.fenceNode(n, "deadman ticket was lost", false)
	if n.IsGuest() && n.RemoteReset && s.c.IsRunByQuorate() {
		s.guestsWithoutTicket = append(s.guestsWithoutTicket, n)
	}
}

// expediteGuestFencings marks the stops that fence a guest node, so that the DC does not postpone them for the actions
// that are still running. The stops of a replica do not wait for the dependents of its bundle either, because those
// depend on the service that is being fenced. Any other container keeps the orders that name it.
func (s *scheduler) expediteGuestFencings() {
	for _, n := range s.guestsWithoutTicket {
		conn := s.of[n.Connection]
		for _, r := range []*rsc{conn, conn.launcher} {
			for _, stop := range r.findTask(taskStop, nil, false) {
				stop.meta.set(graph.FencesGuestMeta, n.Name)
				if r.InBundle() {
					s.overtakeEndings(stop)
				}
			}
		}
	}
}

// overtakeEndings lets an action run without waiting for the stops and demotions of other resources, apart from
// connections. Its successors wait for those instead, so the order of all other actions stays the same.
func (s *scheduler) overtakeEndings(a *action) {
	var overtaken []*action
	for _, in := range a.before {
		if first := in.action; s.wouldWait(a, in) && first.isPartOfEnding() && first.rsc != a.rsc && !first.rsc.Is(status.IsConnection) {
			overtaken, in.rel = append(overtaken, first), 0
		}
	}
	for _, then := range s.actions {
		if slices.ContainsFunc(then.before, func(in *orderingEdge) bool { return in.action == a && s.wouldWait(then, in) }) {
			for _, first := range overtaken {
				then.before = append(then.before, s.newEdge(first, relOrdered|relUnrunnableFirstBlocks))
			}
		}
	}
}
