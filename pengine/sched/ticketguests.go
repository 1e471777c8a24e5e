// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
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

// expediteGuestFencings lets the stops that fence a guest node run without waiting for the stops and demotions of other
// resources. It also marks those stops, so that the DC does not postpone them for the actions that are still running.
func (s *scheduler) expediteGuestFencings() {
	for _, n := range s.guestsWithoutTicket {
		conn := s.of[n.Connection]
		for _, r := range []*rsc{conn, conn.launcher} {
			for _, stop := range r.findTask(taskStop, nil, false) {
				stop.meta.set(graph.FencesGuestMeta, n.Name)
				for _, in := range stop.before {
					if first := in.action; first.isPartOfEnding() && first.rsc != r && !first.rsc.Is(status.IsConnection) {
						in.rel = 0
					}
				}
			}
		}
	}
}
