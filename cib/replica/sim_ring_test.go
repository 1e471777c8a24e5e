// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// This file simulates what the messaging layer does when the ring is disturbed.

// post delivers an event to a node. Quorum views arrive on a separate stream, which can lag behind the other
// events.
func (w *simCluster) post(n *node, ev Event) {
	if _, isView := ev.(*Quorum); isView && (len(n.lateViews) > 0 || w.lossy && w.rng.IntN(4) == 0) {
		n.lateViews = append(n.lateViews, ev)
		return
	}
	n.inbox = append(n.inbox, ev)
}

// receiveLateView delivers one of the node's delayed quorum views, chosen at random. The views before the chosen
// one are dropped, because the real stream can skip outdated views too.
func (w *simCluster) receiveLateView(n *node) {
	if len(n.lateViews) > 0 {
		next := w.rng.IntN(len(n.lateViews))
		n.inbox, n.lateViews = append(n.inbox, n.lateViews[next]), n.lateViews[next+1:]
	}
}

// stallRing makes each node of a partition lose quorum and then regain it, without a membership change. A real cluster
// does this if its ring stalls for longer than quorum.lease.
func (w *simCluster) stallRing(part int) {
	view := w.quorumView(part)
	lost := view
	lost.Quorate = false
	for _, n := range w.peers(part) {
		w.post(n, &Quorum{View: lost})
		w.post(n, &Quorum{View: view})
	}
}

// The remaining method returns the members of the given group that are still in the same partition as
// node n.
func (w *simCluster) remaining(n *node, group []messaging.MemberID) []*node {
	return slices.DeleteFunc(w.peers(w.part[n.id]), func(p *node) bool { return !slices.Contains(group, p.member) })
}

// deliverAfterGap delivers the messages that node n sent in its old group. Only the members that
// are still in n's partition receive them.
func (w *simCluster) deliverAfterGap(n *node, group []messaging.MemberID) {
	stay := w.remaining(n, group)
	for _, body := range w.sent[n.id] {
		for _, p := range stay {
			p.inbox = append(p.inbox, &Deliver{From: n.member, Body: w.mutated(body), Transitional: len(stay) < len(group)})
		}
	}
	w.sent[n.id] = nil
}

// loseMessages simulates message loss in each group that has lost members. It picks a point in the message order
// that none of the remaining members has reached yet. Of the messages after that point, it drops those that the
// departed members sent, and marks the rest as transitional.
func (w *simCluster) loseMessages(before map[messaging.NodeID][]messaging.MemberID) {
	for _, n := range w.nodes {
		if !w.lossy || n.core == nil {
			continue
		}
		stay := w.remaining(n, before[n.id])
		if stay[0] != n || len(stay) == len(before[n.id]) {
			continue
		}
		unhandled := len(n.inbox)
		for _, p := range stay {
			unhandled = min(unhandled, p.trailingMessages())
		}
		count := w.rng.IntN(unhandled + 1)
		for _, p := range stay {
			w.openGap(p, count, stay)
		}
	}
}

// trailingMessages returns the number of consecutive messages at the end of the node's inbox.
func (n *node) trailingMessages() int {
	for i, ev := range slices.Backward(n.inbox) {
		if _, isMessage := ev.(*Deliver); !isMessage {
			return len(n.inbox) - 1 - i
		}
	}
	return len(n.inbox)
}

// openGap simulates message loss at the end of a node's inbox. The argument count is the number of affected
// messages. An affected message is marked as transitional if its sender is in the list senders, and is dropped
// otherwise.
func (w *simCluster) openGap(n *node, count int, senders []*node) {
	w.hadGap = w.hadGap || count > 0
	tail := n.inbox[len(n.inbox)-count:]
	n.inbox = slices.Clone(n.inbox[:len(n.inbox)-count])
	for _, ev := range tail {
		d, _ := ev.(*Deliver)
		if slices.ContainsFunc(senders, func(p *node) bool { return p.member == d.From }) {
			n.inbox = append(n.inbox, &Deliver{From: d.From, Body: d.Body, Transitional: true})
		}
	}
}

// checkDisks is called when a write has been acknowledged with quorum. If fewer than half of the disks have the write,
// a later majority could lack it. checkDisks then adds the write to w.unstored.
func (w *simCluster) checkDisks(id string) {
	if !w.checksDisks {
		return
	}
	disks := 0
	for _, n := range w.nodes {
		if has(n.disk, id) {
			disks++
		}
	}
	if 2*disks < len(w.nodes) {
		w.unstored = append(w.unstored, id)
	}
}
