// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// mayHaveUninformedRival reports whether nodes that have missed this node's latest CIB writes could get quorum without
// it. If so, this node must remain able to reset itself even after it has retracted its self-fencing record (see
// selffence.go). Those nodes might never see the retraction, and would still expect the reset.
//
// The function isInformed reports whether an online peer has the writes.
func (l *Node) mayHaveUninformedRival(isInformed func(*peer.Node) bool) bool {
	return l.mayHaveDeviceRival(isInformed) || l.mayHaveVotingRival(isInformed)
}

// receivesWrites reports whether an online peer is believed to receive CIB writes.
func (l *Node) receivesWrites(p *peer.Node) bool { return !l.Record(p).VitalOutage }

// A retractionWitness collects the confirmations that other controllers have seen a retraction.
type retractionWitness struct {
	version cib.Version // the configuration that has the retraction
	askID   string      // the ID of the questions, or "" before the first one
	askAt   time.Duration
	seenBy  []messaging.MemberID
}

// hasSeen reports whether an online peer has confirmed a retraction. Older releases cannot do that, and are trusted.
func (l *Node) hasSeen(w *retractionWitness, p *peer.Node) bool {
	isOlder := l.Speakers.NewestOf(p.Member) < wire.RecordsSince
	return l.receivesWrites(p) && (isOlder || slices.Contains(w.seenBy, p.Member))
}

// askWhoHasSeen asks the peers that have not confirmed a retraction for their CIB version. It leaves a pause between
// two rounds of questions.
func (l *Node) askWhoHasSeen(w *retractionWitness) {
	if l.Now.Mono < w.askAt {
		return
	}
	if w.askID == "" {
		w.askID = l.Cfg.NewID()
	}
	w.askAt = l.Now.Mono + feedInterval/2
	for _, p := range l.Peers.All() {
		if p.ID != l.Cfg.Self && p.Online() && !l.hasSeen(w, p) {
			l.Send(&wire.Message{Ask: &wire.Ask{ID: w.askID, To: p.ID}})
		}
	}
}

// noteAnswer records a controller's answer, and reports whether it is a new confirmation.
func (w *retractionWitness) noteAnswer(from messaging.MemberID, a *wire.Answer) bool {
	hasRetraction := cib.Version{AdminEpoch: a.AdminEpoch, Epoch: a.Epoch}.Compare(w.version) >= 0
	if w.askID == "" || a.ID != w.askID || !hasRetraction || slices.Contains(w.seenBy, from) {
		return false
	}
	w.seenBy = append(w.seenBy, from)
	return true
}

// mayHaveVotingRival reports whether this node's quorum depends on ring members that receive no CIB writes, for example
// because their Pacemaker daemons are stopped. Together with the absent nodes, they could have quorum later.
//
// The result is false for a node that is leaving with active resources. Otherwise the last node would be reset whenever
// those daemons are stopped on one node after another in maintenance mode; [Node.retractsOnDeparture] covers that case.
// It is also false with two_node, where any node can have quorum; see [Node.mayHaveSBDRival].
func (l *Node) mayHaveVotingRival(isInformed func(*peer.Node) bool) bool {
	informed, hasUninformedMember := l.votesOfControllers(l.Cfg.Self, isInformed)
	return hasUninformedMember && !slices.Contains(l.Quorum.Flags, "2Node") && !l.isDetaching() && l.mayHaveQuorumWithout(informed)
}

// votesOfControllers adds up the votes of one node and of the ring members that have a controller and meet a condition.
// It also reports whether the ring has other members.
func (l *Node) votesOfControllers(own messaging.NodeID, counts func(*peer.Node) bool) (votes uint32, hasOthers bool) {
	for _, n := range l.Quorum.Nodes {
		switch p := l.Peers.Find(n.ID); {
		case !n.Member:
		case n.ID == own, p != nil && p.Online() && counts(p):
			votes += n.Votes
		default:
			hasOthers = true
		}
	}
	return votes, hasOthers
}

// mayHaveQuorumWithout reports whether a partition could have quorum although it lacks the given number of votes.
func (l *Node) mayHaveQuorumWithout(votes uint32) bool {
	q := &l.Quorum
	mayWinTie := slices.Contains(q.Flags, "AutoTieBreaker") && q.ExpectedVotes >= 2*votes
	return mayWinTie || q.ExpectedVotes >= q.Quorum+votes
}

// mayHaveDeviceRival reports whether the quorum device could give quorum to another partition that has missed this
// node's latest CIB writes.
func (l *Node) mayHaveDeviceRival(isInformed func(*peer.Node) bool) bool {
	q := &l.Quorum
	if !slices.Contains(q.Flags, "Qdevice") {
		return false
	}
	var unavailable uint32 // the votes that the other partition cannot get
	for _, n := range q.Nodes {
		if !l.mayJoinDeviceRival(n, isInformed) {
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
func (l *Node) mayJoinDeviceRival(n messaging.Node, isInformed func(*peer.Node) bool) bool {
	p := l.Peers.Find(n.ID)
	switch {
	case n.ID == l.Cfg.Self, !n.Member && slices.Contains(l.Quorum.Flags, "WaitForAll"):
		return false
	case p == nil:
		return true
	case n.Member && p.Online():
		return !isInformed(p)
	}
	return l.wasFenced(p) || !l.hasDetached(p) && !l.Record(p).Is(nodes.Stopped)
}
