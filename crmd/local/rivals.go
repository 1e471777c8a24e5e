// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
)

// mayHaveUninformedRival reports whether nodes that have missed this node's latest CIB writes could get quorum without
// it. If so, this node must remain able to reset itself even after it has retracted its self-fencing record (see
// selffence.go). Those nodes might never see the retraction, and would still expect the reset.
func (l *Node) mayHaveUninformedRival() bool { return l.mayHaveDeviceRival() || l.mayHaveVotingRival() }

// mayHaveVotingRival reports whether this node's quorum depends on ring members that receive no CIB writes, for example
// because their Pacemaker daemons are stopped. Together with the absent nodes, they could have quorum later.
//
// The result is false for a node that is leaving with active resources. Otherwise the last node would be reset whenever
// those daemons are stopped on one node after another in maintenance mode. It is also false with two_node, where any
// node can have quorum; see [Node.mayHaveSBDRival].
func (l *Node) mayHaveVotingRival() bool {
	q := &l.Quorum
	var informed uint32 // the votes that the other partition cannot get
	hasUninformedMember := false
	for _, n := range q.Nodes {
		switch p := l.Peers.Find(n.ID); {
		case !n.Member:
		case n.ID == l.Cfg.Self, p != nil && p.Online() && !l.Record(p).VitalOutage:
			informed += n.Votes
		default:
			hasUninformedMember = true
		}
	}
	if !hasUninformedMember || slices.Contains(q.Flags, "2Node") || l.isDetaching() {
		return false
	}
	mayWinTie := slices.Contains(q.Flags, "AutoTieBreaker") && q.ExpectedVotes >= 2*informed
	return mayWinTie || q.ExpectedVotes >= q.Quorum+informed
}

// mayHaveDeviceRival reports whether the quorum device could give quorum to another partition that has missed this
// node's latest CIB writes.
func (l *Node) mayHaveDeviceRival() bool {
	q := &l.Quorum
	if !slices.Contains(q.Flags, "Qdevice") {
		return false
	}
	var unavailable uint32 // the votes that the other partition cannot get
	for _, n := range q.Nodes {
		if !l.mayJoinDeviceRival(n) {
			unavailable += n.Votes
		}
	}
	return q.ExpectedVotes >= q.Quorum+unavailable
}

// mayJoinDeviceRival reports whether a node could miss this node's CIB writes and still be part of a quorum.
//
// A fenced node could do so, because it may be running: it may have rebooted, or it may have been idle, so that its
// watchdog never reset it. A ring member could also miss writes if its CIB daemon is not running.
//
// A node that left cleanly is not counted. Otherwise the last node would be reset whenever a cluster is stopped in
// maintenance mode. With wait_for_all, a node outside the ring is not counted either, because it cannot regain quorum
// alone. Ring members already have quorum and may keep it, so wait_for_all makes no difference for them.
func (l *Node) mayJoinDeviceRival(n messaging.Node) bool {
	p := l.Peers.Find(n.ID)
	switch {
	case n.ID == l.Cfg.Self, !n.Member && slices.Contains(l.Quorum.Flags, "WaitForAll"):
		return false
	case p == nil:
		return true
	case n.Member && p.Online():
		return l.Record(p).VitalOutage
	}
	return l.wasFenced(p) || !l.hasDetached(p) && !l.Record(p).Is(nodes.Stopped)
}

// wasFenced reports whether a node was fenced and has not joined since. It consults the CIB if the node's controller
// left before the local controller started.
func (l *Node) wasFenced(p *peer.Node) bool {
	r := l.Record(p)
	return r.WasFenced() || !l.Nodes.Get(l.uuid).SawLeave(r) && l.ShowsFenced(p)
}
