// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// createRing creates the commit token for the next ring. It is called on the member with
// the lowest node ID.
func (c *Core) createRing(members nodeSet) {
	seq := c.maxRingSeq + 4
	if c.waitsForDisk(seq) {
		return
	}
	ct := &wire.Commit{
		Ring:    messaging.RingID{Rep: c.self, Seq: seq},
		Speaks:  c.cfg.Speaks,
		Members: make([]wire.CommitMember, len(members)),
	}
	for i, n := range members {
		ct.Members[i].Node = n
	}
	c.enterCommit(ct)
}

// onCommit handles the commit token in its first and second rotation.
func (c *Core) onCommit(ct *wire.Commit) {
	members := commitNodes(ct)
	if c.state == Gather {
		c.observeRingSeq(ct.Ring.Seq)
		if c.waitsForDisk(ct.Ring.Seq) {
			return // the ring number is not on disk yet; wait for the token's retransmission
		}
	}
	full := ct.Filled == len(ct.Members)
	switch {
	case c.state == Gather && !full && ct.Members[ct.Filled].Node == c.self &&
		ct.Ring.Seq > c.ring.Seq && members.subsetOf(c.candidates()):
		// Accept the proposed ring even if it lacks nodes that this node has only just discovered. Those nodes can
		// join later. Rejecting the proposal would mean discarding the commit token. The members that have already
		// accepted the ring would then stall for a whole token timeout.
		c.enterCommit(ct)
	case c.state == Commit && full && ct.Ring == c.ring && members.equal(c.newMemb):
		c.enterRecovery(ct)
	case c.state == Recovery && full && ct.Ring == c.ring && members[0] == c.self &&
		ct.TokenSeq >= c.lastCommitSeq && !c.originated:
		c.originated = true
		c.originateToken()
	default:
		c.stats.Foreign++
	}
}

func commitNodes(ct *wire.Commit) nodeSet {
	nodes := make(nodeSet, len(ct.Members))
	for i := range ct.Members {
		nodes[i] = ct.Members[i].Node
	}
	return nodes
}

// enterCommit accepts the proposed ring. It writes into the commit token which messages of the old ring this node has
// received, and then forwards the token.
func (c *Core) enterCommit(ct *wire.Commit) {
	ct.Speaks = ct.Speaks.And(c.cfg.Speaks)
	if !ct.Speaks.Valid() {
		// Abandon the proposed ring, because two of its members have no protocol version in common. This case is rare,
		// because incompatible nodes normally report each other as down and therefore stay in separate rings. The case
		// occurs only if the ring is proposed before the two nodes have reported each other as down.
		c.notice("no_common_protocol", "", "", "the members of ring "+ct.Ring.String()+" have no protocol version in common")
		return
	}
	c.stats.CommitEntered++
	c.newMemb = commitNodes(ct)
	c.markRingDead(c.ring)
	c.ring = ct.Ring
	c.observeRingSeq(c.ring.Seq)
	e := &ct.Members[ct.Filled]
	e.OldRing, e.Aru, e.High = c.oldRing, c.cur.aru, c.cur.high
	ct.Filled++
	c.stopTimer(TimerJoin)
	c.stopTimer(TimerSendJoin)
	c.stopTimer(TimerConsensus)
	c.flow = flow{}
	c.setState(Commit, "consensus")
	c.forwardCommit(ct)
}

// markRingDead remembers the ID of a ring that was agreed on and then abandoned, so
// that its packets are recognized as stale.
func (c *Core) markRingDead(ring messaging.RingID) {
	if ring == c.oldRing {
		return // the installed ring stays in use until the next one is installed
	}
	c.deadRings[c.deadNext%len(c.deadRings)] = ring
	c.deadNext++
}

// forwardCommit forwards the commit token to the next member and stores it for
// retransmission.
func (c *Core) forwardCommit(ct *wire.Commit) {
	ct.TokenSeq++
	c.lastCommitSeq = ct.TokenSeq
	c.stored = ct.Append(make([]byte, 0, ct.Size()))
	c.storedTo = c.newMemb.successor(c.self)
	c.storedSeq = 0
	c.arrived = false
	c.sendStored()
	c.setTimer(TimerToken, c.cfg.Token)
	c.awaitTokenArrival()
}

// originateToken sends the first regular token, after the commit token has completed
// two rotations.
func (c *Core) originateToken() {
	t := &wire.Token{Ring: c.ring, TokenSeq: 1, Retransmit: len(c.retrans) > 0, AruAddr: c.self}
	c.setRetrans = t.Retransmit
	c.storeToken(t, false)
}
