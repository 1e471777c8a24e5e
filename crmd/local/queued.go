// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// OnMemberJoined handles the join of any member, including this node. If fencing is disabled, it cancels the
// starts, promotions and migrations that are still queued in an executor, and the DC plans those actions again.
// The actions are canceled because the new member might be running resources that the DC assumed to be stopped. If
// fencing is enabled, the DC never assumes that the resources of an absent node are stopped, so nothing is
// canceled. In either case, it arranges a check of the remote nodes' histories.
func (l *Node) OnMemberJoined() {
	l.compareRemotesSoon()
	if l.Root == nil || l.Options.Bool("stonith-enabled") {
		return
	}
	l.cancelAllQueued(activations...)
}

// activations lists the actions that can make a resource active or promoted on a node. It omits migrate_from, which must
// not be canceled, because the resource has left its source by then.
var activations = []string{"start", "promote", "migrate_to"}

// NoteTickets handles a possible change of the tickets. If one that a constraint needs has been revoked or put in standby,
// another site may be about to start its resources. The method then cancels all starts and promotions that have not begun,
// and the DC orders again those that are still wanted. A migration adds no copy, and repeating that of a guest would delay
// the stops in it.
func (l *Node) NoteTickets() {
	usable := l.usableTickets()
	isLost := func(id string) bool { return !slices.Contains(usable, id) && slices.Contains(l.neededTickets(), id) }
	if slices.ContainsFunc(l.tickets, isLost) {
		l.cancelAllQueued("start", "promote")
	}
	l.tickets = usable
}

// CancelStartsWithoutTicket cancels the starts and promotions that an earlier controller has queued in this node's
// executor, if a ticket may have been lost since. Call it when the first copy of the CIB arrives.
func (l *Node) CancelStartsWithoutTicket() { l.cancelAdoptedStarts(l.machine) }

// cancelAdoptedStarts does the same for any executor. Call it when the executor's first snapshot arrives.
func (l *Node) cancelAdoptedStarts(m *machine) {
	usable := l.usableTickets()
	if slices.ContainsFunc(l.neededTickets(), func(id string) bool { return !slices.Contains(usable, id) }) {
		m.cancelQueued([]string{"start", "promote"})
	}
}

// neededTickets returns the tickets that the constraints name.
func (l *Node) neededTickets() (needed []string) {
	for c := range document.All(document.Section(l.Root, "constraints"), "rsc_ticket") {
		needed = append(needed, document.Get(c, "ticket"))
	}
	return needed
}

// usableTickets returns the tickets that are granted and not in standby.
func (l *Node) usableTickets() (usable []string) {
	for t := range document.Children(document.At(l.Root, "status", "tickets"), "ticket_state") {
		if value.True(document.Get(t, "granted")) && !value.True(document.Get(t, "standby")) {
			usable = append(usable, document.ID(t))
		}
	}
	return usable
}

// cancelAllQueued calls [machine.cancelQueued] for this node and for its remote nodes.
func (l *Node) cancelAllQueued(actions ...string) {
	l.cancelQueued(actions)
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		if r := l.remotes[name]; !r.leaving {
			r.cancelQueued(actions)
		}
	}
}

// cancelQueued cancels the operations with the given actions that have not begun. The executor ignores the request if
// the agent is already running.
func (l *machine) cancelQueued(actions []string) {
	for _, key := range slices.Sorted(maps.Keys(l.unfinishedOps)) {
		if op := l.unfinishedOps[key]; slices.Contains(actions, op.Action) && isOrderedByDC(key) {
			l.cancelOp(op.Resource, op.Action, 0, func(error, int) {})
		}
	}
}
