// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// A DC that fences a node waits for the agents that are still unfencing it, so every possible DC has to know of them.
// The ring can deliver an order to this node and break before the others have it. An unfencing agent therefore starts
// only after every other controller has answered a request that followed the order.

// askWitnesses sends that request, and returns the controllers that have to answer.
func (l *Node) askWitnesses(run *wire.FenceRun) (witnesses []messaging.MemberID) {
	for _, n := range l.Peers.All() {
		if n.Member != (messaging.MemberID{}) && n.ID != l.Cfg.Self {
			witnesses = append(witnesses, n.Member)
			l.Send(&wire.Message{Ask: &wire.Ask{ID: run.ID, To: n.ID}})
		}
	}
	return witnesses
}

// OnAnswer notes that a controller has answered, and so has received the order with the same ID. Every
// controller receives the answers, including its own, and counts the agent's timeout from the last one.
func (l *Node) OnAnswer(from messaging.MemberID, a *wire.Answer) {
	l.Fences.Acknowledged(l.Now.Mono, a.ID)
	for i := range l.delayed {
		if d := &l.delayed[i]; d.action.Run.ID == a.ID {
			d.witnesses = slices.DeleteFunc(d.witnesses, func(m messaging.MemberID) bool { return m == from })
		}
	}
}

// whyNotUnfence returns why an unfencing order must not be run any more, or "".
func (l *Node) whyNotUnfence(d delayedRun) string {
	run := &d.action.Run
	switch {
	case l.Fences.TakesDown(run.Target):
		return run.Target + " is being fenced"
	case slices.ContainsFunc(d.witnesses, func(m messaging.MemberID) bool { return l.Peers.ByMember(m) == nil }):
		return "a node has left that may not know of the unfencing"
	case l.Now.Mono >= d.due+run.Timeout:
		return "not all nodes have acknowledged the unfencing in time"
	}
	return ""
}
