// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// Before a DC fences a node, the DC waits for any fence agent that is still unfencing that node. Any controller can
// become the DC, so every controller has to know of each running unfencing. Sending the unfencing order to all nodes is
// not enough. The node that has to run the agent might receive the order, and the ring might then break before the
// other nodes receive it. A node therefore starts the agent only after all other controllers have acknowledged the
// order.

// askWitnesses asks the other controllers to acknowledge an unfencing order, and returns those
// controllers.
func (l *Node) askWitnesses(run *wire.FenceRun) (witnesses []messaging.MemberID) {
	for _, n := range l.Peers.All() {
		if n.Member != (messaging.MemberID{}) && n.ID != l.Cfg.Self {
			witnesses = append(witnesses, n.Member)
			l.Send(&wire.Message{Ask: &wire.Ask{ID: run.ID, To: n.ID}})
		}
	}
	return witnesses
}

// OnAnswer records that a controller has acknowledged the unfencing order with ID a.ID. Every controller receives
// all acknowledgments, and measures the fence agent's timeout from the time of the last acknowledgment.
func (l *Node) OnAnswer(from messaging.MemberID, a *wire.Answer) {
	l.Fences.Acknowledged(l.Now.Mono, a.ID)
	for i := range l.delayed {
		if d := &l.delayed[i]; d.action.Run.ID == a.ID {
			d.witnesses = slices.DeleteFunc(d.witnesses, func(m messaging.MemberID) bool { return m == from })
		}
	}
}

// whyNotUnfence returns why a waiting unfencing must be canceled, or "" if it may still run.
func (l *Node) whyNotUnfence(d delayedRun) string {
	run := &d.action.Run
	switch {
	case l.Fences.TakesDown(run.Target):
		return run.Target + " is being fenced"
	case slices.ContainsFunc(d.witnesses, func(m messaging.MemberID) bool { return l.Peers.ByMember(m) == nil }):
		return "a node left the cluster before it acknowledged the unfencing"
	case l.Now.Mono >= d.due+run.Timeout:
		return "not all nodes have acknowledged the unfencing in time"
	}
	return ""
}

// RestoreCutOff records in the CIB that a node is cut off from storage or the network, after a merge of partitions
// has discarded the original record. Any controller may write the record, not only the DC, because the DC might
// come from the partition that missed the fencing.
func (l *Node) RestoreCutOff(uuid, name string) {
	l.Log(step.Warn, "a fence device has cut off a node, "+
		"but the record of that was lost in a CIB merge; the node has to be unfenced again",
		"node", name)
	l.recordCutOff(uuid, name, nil)
}
