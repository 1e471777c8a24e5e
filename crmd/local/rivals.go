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

// mayHaveUninformedRival reports whether other nodes could miss this node's latest CIB writes and form a quorum among
// themselves. If this node retracts its self-fencing record (see selffence.go), those nodes might not see the
// retraction, and might still expect this node to reset itself. A true result therefore means that this node must stay
// able to reset itself after the retraction.
//
// The callback isInformed reports whether an online peer has received this node's latest CIB
// writes.
func (l *Node) mayHaveUninformedRival(isInformed func(*peer.Node) bool) bool {
	return l.mayHaveDeviceRival(isInformed) || l.mayHaveVotingRival(isInformed)
}

// receivesWrites reports whether an online peer is believed to receive CIB writes.
func (l *Node) receivesWrites(p *peer.Node) bool { return !l.Record(p).VitalOutage }

// A retractionWitness tracks which other controllers have seen the retraction of one of this node's self-fencing
// records.
type retractionWitness struct {
	version cib.Version // the CIB version that contains the retraction
	askID   string      // the ID of the requests for the peers' CIB versions, or "" if none was sent
	askAt   time.Duration
	seenBy  []messaging.MemberID
}

// hasSeen reports whether an online peer has confirmed that it has seen the retraction of a self-fencing record.
func (l *Node) hasSeen(w *retractionWitness, p *peer.Node) bool {
	return l.receivesWrites(p) && slices.Contains(w.seenBy, p.Member)
}

// askWhoHasSeen requests the CIB version from each peer that has not confirmed the retraction of a self-fencing
// record. It does nothing if the previous requests were sent less than half a feedInterval ago.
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

// noteAnswer records a peer's reply to a request for its CIB version. It returns true if this is the peer's first reply
// that confirms the retraction.
func (w *retractionWitness) noteAnswer(from messaging.MemberID, a *wire.Answer) bool {
	hasRetraction := cib.Version{AdminEpoch: a.AdminEpoch, Epoch: a.Epoch}.Compare(w.version) >= 0
	if w.askID == "" || a.ID != w.askID || !hasRetraction || slices.Contains(w.seenBy, from) {
		return false
	}
	w.seenBy = append(w.seenBy, from)
	return true
}

// mayHaveVotingRival reports whether this node's quorum depends on ring members that receive
// no CIB writes, for example because their Pacemaker daemons are stopped. Those members could
// later form a quorum together with the absent nodes.
//
// There are two exceptions, in which the result is false:
//
//   - This node is leaving while its resources stay active. This exception lets an administrator stop the Pacemaker
//     daemons on one node after another in maintenance mode, without a reset of the last node.
//     [Node.retractsOnDeparture] keeps that procedure safe.
//   - The two_node option is set. Any single node can then have quorum; see [Node.mayHaveSBDRival].
func (l *Node) mayHaveVotingRival(isInformed func(*peer.Node) bool) bool {
	informed, hasUninformedMember := l.votesOfControllers(l.Cfg.Self, isInformed)
	return hasUninformedMember && !slices.Contains(l.Quorum.Flags, "2Node") && !l.isDetaching() && l.mayHaveQuorumWithout(informed)
}

// votesOfControllers returns the total votes of the node "own" and of the ring members that
// run a controller and satisfy the callback "counts". The result hasOthers is true if the ring
// has any members besides those.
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

// mayJoinDeviceRival reports whether node n could miss this node's CIB writes and still get
// quorum from the quorum device. The answer depends on the state of n:
//
//   - For a fenced node, the result is true, because the node might be running. It might have rebooted, or it might
//     have been idle and therefore never reset by its watchdog.
//   - For a ring member whose CIB daemon is not running, the result is true, because that member misses writes too.
//   - For a node that left cleanly, the result is false. Otherwise, stopping a cluster in maintenance mode would always
//     reset the node that is stopped last.
//   - For a node outside the ring, the result is false if wait_for_all is set, because the node cannot regain quorum
//     alone. The option makes no difference for ring members, which already have quorum and can keep it.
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
