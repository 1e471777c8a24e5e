// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// enterRecovery uses the completed commit token to prepare the retransmission of
// old-ring messages that some members are missing.
func (c *Core) enterRecovery(ct *wire.Commit) {
	c.stats.RecoveryEntered++
	c.version = ct.Speaks.Newest
	c.next = newMsgSet(c.ring)
	c.tokenSeq, c.lastSeq, c.lastAru, c.unchanged, c.aruCount = 0, 0, 0, 0, 0
	c.flagCount, c.rotations, c.installSeq = 0, 0, 0
	c.setRetrans, c.originated, c.held, c.wanted = false, false, false, false
	c.lastMine, c.takesTurn = 0, false
	c.transMemb = c.memb.filter(func(n messaging.NodeID) bool {
		for i := range ct.Members {
			if m := &ct.Members[i]; m.Node == n {
				return m.OldRing == c.oldRing
			}
		}
		return false
	})
	c.planRetrans(ct)
	c.setState(Recovery, "commit token came back")
	c.forwardCommit(ct)
}

// planRetrans lists the messages of the old ring that this node must retransmit. It includes each
// message that some member may be missing. It skips a message if a member with a lower node ID is
// known to have it, because that member retransmits the message.
func (c *Core) planRetrans(ct *wire.Commit) {
	c.retrans = nil
	low, high := c.cur.aru, c.cur.high
	lower := uint64(0) // members with lower IDs will retransmit the messages up to this number
	for i := range ct.Members {
		m := &ct.Members[i]
		if !c.transMemb.has(m.Node) {
			continue
		}
		low, high = min(low, m.Aru), max(high, m.High)
		if m.Node < c.self {
			lower = max(lower, m.Aru)
		}
	}
	for seq := max(low, c.cur.released) + 1; seq <= c.cur.high; seq++ {
		m := c.cur.at(seq)
		if m == nil || m.packet == nil {
			continue
		}
		m.copied = false
		if seq > lower && low < high {
			c.retrans = append(c.retrans, seq)
		}
	}
}

// nextRetrans returns the next message to retransmit, or nil if there is none. It skips
// messages that another member has retransmitted in the meantime.
func (c *Core) nextRetrans() *slot {
	for len(c.retrans) > 0 {
		m := c.cur.at(c.retrans[0])
		c.retrans = c.retrans[1:]
		if m != nil && m.packet != nil && !m.copied {
			return m
		}
	}
	return nil
}

// recoverCopy stores a message that a member has retransmitted during recovery. The message is stored at once, so
// that it is not lost if recovery has to restart.
//
// recoverCopy ignores messages that do not belong to this node's previous ring. Such messages arrive when several
// rings merge, because each member retransmits the messages of its own previous ring.
func (c *Core) recoverCopy(packet []byte) {
	m, err := wire.DecodeMcast(packet)
	if err != nil {
		c.countMalformed(c.ring.Rep, err)
		return
	}
	if m.Ring != c.cur.ring {
		return
	}
	if s := c.cur.ensureSlot(m.Seq); s != nil {
		s.copied = true
		c.cur.put(m.Seq, packet, m.Origin, m.Recovery)
	}
}

// recoveryVisit handles the part of a token visit that is specific to recovery. Recovery ends in
// three stages:
//
//  1. The token makes one rotation with its Retransmit flag clear. This shows that no member has
//     anything left to send.
//  2. The next rotation determines the sequence number of the last message.
//  3. For two more rotations, the token's Aru field ("all received up to") must equal that number.
//
// Every member then has all messages, and knows that the other members have them too.
func (c *Core) recoveryVisit(t *wire.Token) {
	if len(c.retrans) > 0 {
		if !t.Retransmit {
			t.Retransmit, c.setRetrans = true, true
		}
	} else if t.Retransmit && c.setRetrans {
		t.Retransmit, c.setRetrans = false, false
	}
	if t.Retransmit {
		c.flagCount = 0
	} else {
		c.flagCount++
	}
	if c.flagCount == 2 {
		c.installSeq = t.Seq
	}
	if c.flagCount >= 3 && c.installSeq <= t.Aru {
		c.rotations++
	} else {
		c.rotations = 0
	}
	if c.rotations == 2 {
		c.install()
	}
}

// install completes recovery and installs the new ring. Extended virtual synchrony
// dictates the order of the deliveries and configuration changes here.
func (c *Core) install() {
	first := c.oldRing == messaging.RingID{}
	c.deliverContiguous() // these messages are delivered in the old regular configuration
	left := c.memb.minus(c.transMemb)
	if !first {
		c.out.add(&ConfChange{
			Kind: Transitional, Ring: c.ring, Members: c.transMemb, Left: left,
			LeftClean: left.filter(c.announced.has),
		})
	}
	// Deliver the rest of the old ring's messages, which all come after a missing message. Skip the messages from
	// nodes that have left the ring, because those messages might depend on the missing one.
	for c.cur.delivered < c.cur.high {
		c.cur.delivered++
		if m := c.cur.at(c.cur.delivered); m != nil && m.packet != nil && c.transMemb.has(m.origin) {
			c.deliver(c.cur.ring, m)
		}
	}
	clear(c.assemblies)
	c.queue.Restart()
	c.syncQueue.Clear()
	c.waitSync = c.cfg.HoldForSync

	joined := c.newMemb.minus(c.transMemb)
	for _, n := range left.union(c.failed) {
		if !c.announced.has(n) && !c.newMemb.has(n) && !c.suspects.has(n) {
			c.penalties.recordEviction(n, c.now, c.cfg.Token+c.cfg.Consensus)
		}
	}
	old := c.oldRing
	c.memb, c.oldRing = c.newMemb, c.ring
	c.markRingDead(old)
	c.out.add(&ConfChange{Kind: Regular, Ring: c.ring, Members: c.memb, Joined: joined, Version: c.version})

	c.cur, c.next = c.next, nil
	c.cur.delivered = c.installSeq
	c.lastAru = 0
	c.proc, c.failed, c.announced = c.memb, nil, nil
	c.suspects = c.suspects.minus(c.memb)
	c.transMemb, c.retrans = nil, nil
	c.joins = 0
	c.failedToRecv = false
	c.stats.RingsInstalled++
	c.setState(Operational, "recovery finished")
	c.notice("membership_formed", old.String(), c.ring.String(), "")
	if c.memb[0] == c.self {
		c.setTimer(TimerMerge, c.cfg.Merge)
	}
}
