// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// onToken handles one visit of the token.
func (c *Core) onToken(t *wire.Token) {
	if (c.state != Operational && c.state != Recovery) || t.Ring != c.ring {
		c.stats.TokensForeign++
		return
	}
	if t.TokenSeq <= c.tokenSeq {
		// Check for a duplicate before changing any state, because both the original token
		// and its retransmission can arrive.
		c.stats.TokensDuplicate++
		return
	}
	c.acceptToken(t)
	s := c.activeMessages()
	rep := c.members()[0] == c.self
	if c.state == Operational {
		// Free the messages that every member has received. The token's Aru ("all received up to") field says
		// which messages those are, but the field can be too high for up to one rotation. That happens if one
		// member raises Aru, and the token has not yet reached another member that is missing messages. To be
		// safe, use the lower of the Aru values from the last two token visits.
		s.release(min(t.Aru, c.lastAru, s.delivered))
	} else if c.state == Recovery {
		s.releaseCopies(min(t.Aru, c.lastAru))
	}
	lastAru := c.lastAru
	c.lastAru = t.Aru

	lone := c.isSoleSender(t)
	resent, sent := c.send(t, s)
	if sent > 0 {
		c.unchanged = 0
	}
	c.lastSeq = t.Seq

	c.updateAru(t, s)
	hold := c.shouldHold(t, rep, lone, resent > 0 || len(t.Missing) > 0)
	if c.checkFailToReceive(t, lastAru) {
		return
	}
	c.tokenSeq = t.TokenSeq
	t.TokenSeq++
	if c.state == Recovery {
		c.recoveryVisit(t)
	}
	c.storeToken(t, hold)
	if c.state == Operational {
		c.sendMergeDetectWithToken()
		c.deliverContiguous()
	}
}

// updateAru updates the token's Aru ("all received up to") field. Aru is meant to be the sequence number up to
// which every member has received all messages. A node that has received less lowers Aru, and writes its own ID
// into the token's AruAddr field. From then on, only that node may raise Aru. When the node has caught up, it
// clears AruAddr, and any node may raise Aru again.
func (c *Core) updateAru(t *wire.Token, s *msgSet) {
	if s.aru < t.Aru || t.AruAddr == c.self || t.AruAddr == 0 {
		t.Aru, t.AruAddr = s.aru, c.self
		if t.Aru == t.Seq {
			t.AruAddr = 0
		}
	}
}

// acceptToken does the bookkeeping for every valid token.
func (c *Core) acceptToken(t *wire.Token) {
	c.stats.TokensReceived++
	c.graceUsed, c.patient, c.forgiven = false, false, 0
	c.flow.pace.measure(c.now, c.flow.sent, c.now-c.passedAt, &c.cfg)
	c.flow.startVisit()
	c.stayEnd = c.now + min(maxTokenStay, c.cfg.Hold/2)
	c.lossy = max(c.lossy-1, 0)
	c.stopTimer(TimerHold)
	if t.Seq == c.lastSeq {
		c.unchanged++
	} else {
		c.unchanged = 0
	}
	if c.unchanged == 0 || c.state == Recovery {
		c.stats.recordRotation(c.now)
	} else {
		c.stats.lastToken = 0
	}
}

// shouldHold reports whether this node should keep (hold) the token for a while instead of
// forwarding it. The ring counts as idle once the token has circulated for a while without new
// messages. On an idle ring, the node that is most likely to send next holds the token, so
// that it can send without waiting:
//
//   - Normally, that is the node that sent the most recent message.
//   - If two nodes take turns sending, such as a client and a server, the node that is expected to send next has the
//     first chance to hold the token.
//   - If no message has been sent on the ring yet, the member with the lowest ID holds the token.
//
// A node that is the only sender (see Core.isSoleSender) holds the token right away, without
// waiting for the ring to become idle.
//
// As a side effect, shouldHold sets c.held if another node might hold the token. While c.held
// is set, this node must request the token when it has a message to send (see
// Core.cancelHold).
func (c *Core) shouldHold(t *wire.Token, rep, lone, missing bool) bool {
	wanted := c.wanted
	c.wanted, c.held = false, false
	if c.state == Operational && len(c.memb) == 1 {
		c.held = !c.canSend() // no other node needs the token
		return c.held
	}
	if c.state == Operational && c.canSend() || c.state == Recovery && t.Aru == t.Seq {
		return false
	}
	if c.takesTurn && c.unchanged == c.cfg.SeqnoUnchanged && t.Aru == t.Seq && !missing {
		c.held = true
		return c.lastMine+1 == t.Seq && !wanted
	}
	if c.lastMine != t.Seq || t.Seq == 0 && !rep {
		c.held = true
		return false
	}
	if missing && c.cfg.NoHoldOnRetransmit {
		return false
	}
	quiet := c.cfg.SeqnoUnchanged
	if t.Aru != t.Seq {
		quiet = max(quiet, lossyIdleRotations)
	}
	c.held = (lone || c.unchanged >= quiet) && !wanted
	return c.held
}

// These constants apply when a single node sends one message at a time. That node keeps the token
// between messages, so each message costs one packet instead of a full rotation.
const (
	// maxTokenStay limits how long one node may keep the token while it sends messages. The token must circulate
	// now and then, because a member that has missed the latest message can detect the loss only from the token.
	maxTokenStay = 20 * time.Millisecond
	// streamGap decides whether a node keeps the token between its own messages. If the node's messages are submitted
	// less than streamGap apart, the node forwards the token instead of keeping it. The messages then accumulate until
	// the token returns, and several of them can share a packet.
	streamGap = 30 * time.Microsecond
)

// isSoleSender reports whether this node is the only sender and is sending one message at a time.
// Three conditions must hold: exactly one message is queued, this node sent the ring's last
// message, and all members have received all messages. Call isSoleSender only while this node has
// the token.
func (c *Core) isSoleSender(t *wire.Token) bool {
	return c.state == Operational && len(c.memb) > 1 && !c.waitSync &&
		c.queue.Len() == 1 && c.quick.Len() == 0 && c.syncQueue.Len() == 0 &&
		t.Seq == c.lastMine && t.Aru == t.Seq && len(t.Missing) == 0
}

// lossyIdleRotations is the number of rotations that the token must make on an idle ring before a node may hold it.
// This number applies only if some member is missing messages. The token has to keep moving because the member needs it
// to request a retransmission. The member waits briefly before it makes the request. The number is high because, on a
// fast network, the token makes many rotations during that wait.
const lossyIdleRotations = 30

// firstHold is how long a node holds the token when the ring first becomes idle. The hold time doubles with each
// idle rotation, up to Config.Hold. A short initial time limits the delay in case another node asks for the token
// and the request is lost.
const firstHold = 4 * time.Millisecond

func (c *Core) holdTime(t *wire.Token) time.Duration {
	if len(c.memb) == 1 {
		return c.cfg.Hold
	}
	if t.Aru != t.Seq && c.cfg.NoHoldOnRetransmit {
		return c.cfg.MissTime
	}
	d := firstHold
	for n := c.unchanged - c.cfg.SeqnoUnchanged; n > 0 && d < c.cfg.Hold; n-- {
		d *= 2
	}
	return min(d, c.cfg.Hold)
}

// send retransmits the messages that other members have requested, adds this node's own
// requests to the token, and sends queued messages. It sends only as many packets as flow
// control allows.
func (c *Core) send(t *wire.Token, s *msgSet) (resent, sent int) {
	allowed := c.flow.sendAllowance(t, c.backlog(), &c.cfg)
	resent = c.retransmitRequested(t, s, allowed)
	c.trackLossyMember(t.AruAddr, resent)
	allowed -= resent
	c.requestMissing(t, s)
	if s.released+maxUnreleased < t.Seq+uint64(allowed+c.cfg.Window) {
		allowed = 0 // a member is far behind, so stop sending until it catches up
	}
	for sent < allowed {
		packet := c.nextPacket(s, t.Seq+1)
		if packet == nil {
			break
		}
		t.Seq++
		sent++
		c.stats.McastSent++
		if len(c.members()) > 1 {
			c.out.send(0, packet, false)
		}
	}
	c.flow.update(t, resent+sent)
	return resent, sent
}

// retransmitRequested retransmits requested messages and removes them from the token's list.
func (c *Core) retransmitRequested(t *wire.Token, s *msgSet, allowed int) int {
	sent := 0
	kept := t.Missing[:0]
	for _, seq := range t.Missing {
		switch {
		case seq <= t.Aru || seq > t.Seq:
			// Every member has this message, or it was never sent. Drop the request,
			// which would otherwise circulate forever.
		case s.has(seq) && sent < allowed:
			c.out.send(0, s.at(seq).packet, false)
			c.stats.McastRetransmits++
			sent++
		default:
			kept = append(kept, seq)
		}
	}
	t.Missing = kept
	return sent
}

// These constants control the warning about a member that loses many packets. The warning is issued after
// lossReportThreshold retransmissions within lossReportWindow. It names the member, which is more useful to an
// administrator than a list of lost sequence numbers.
const (
	lossReportWindow    = 10 * time.Second
	lossReportThreshold = 100
)

// trackLossyMember counts retransmitted packets, and emits a notice if there are too many. The notice blames member
// n, the member that is furthest behind in receiving messages.
func (c *Core) trackLossyMember(n messaging.NodeID, resent int) {
	if n == 0 || n == c.self || resent == 0 {
		return
	}
	if c.resent == 0 || c.now-c.resentSince >= lossReportWindow {
		c.resent, c.resentSince = 0, c.now
	}
	before := c.resent
	c.resent += resent
	if before < lossReportThreshold && c.resent >= lossReportThreshold {
		c.notice("member_lacks_messages", nodeName(n), "",
			itoa(uint64(c.resent))+" packets retransmitted within "+(c.now-c.resentSince).Round(time.Millisecond).String())
	}
}

// requestMissing adds the messages that this node is missing to the token's retransmission list, oldest first.
//
// A message that seems to be missing might still be on its way, because the token can overtake data packets.
// requestMissing therefore waits until Config.MissCount token visits and the time Config.MissTime have both
// passed. It repeats the request if the message is still missing after another Config.MissTime.
func (c *Core) requestMissing(t *wire.Token, s *msgSet) {
	if s.aru >= t.Seq {
		return
	}
	share := max(wire.MaxRetransmit/len(c.members()), 1)
	for seq := s.aru + 1; seq <= t.Seq; seq++ {
		m := s.ensureSlot(seq)
		if m == nil {
			return
		}
		if m.packet != nil {
			continue
		}
		if m.misses == 0 {
			m.missSince = c.now
		}
		m.misses++
		if m.misses < c.cfg.MissCount || c.now-m.missSince < c.cfg.MissTime {
			continue
		}
		if share > 0 && len(t.Missing) < wire.MaxRetransmit && !slices.Contains(t.Missing, seq) {
			t.Missing = append(t.Missing, seq)
			m.missSince = c.now // allow time for the retransmission to arrive
			share--
		}
	}
}

// checkFailToReceive reports whether this node has been missing messages for too long. The
// limit is Config.FailToReceive rotations, and at least one token timeout. If the limit is
// reached, the node declares itself failed.
func (c *Core) checkFailToReceive(t *wire.Token, lastAru uint64) bool {
	if t.AruAddr != c.self || t.Aru != lastAru {
		c.aruCount = 0
		return false
	}
	if c.aruCount == 0 {
		c.aruSince = c.now
	}
	c.aruCount++
	if c.aruCount <= c.cfg.FailToReceive || c.now-c.aruSince < c.cfg.Token {
		return false
	}
	c.stats.FailedToReceive++
	c.notice("failed_to_receive", nodeName(c.self), "", "this node keeps missing messages despite retransmission requests")
	c.failedToRecv = true
	c.failed = c.failed.with(c.self)
	c.enterGather("failed to receive")
	return true
}

// storeToken stores the token for retransmission. It also forwards the token, unless the
// hold argument is true.
func (c *Core) storeToken(t *wire.Token, hold bool) {
	c.stored = t.Append(make([]byte, 0, t.Size()))
	c.storedTo = c.members().successor(c.self)
	c.storedSeq = t.Seq
	c.arrived = false
	if hold {
		c.setTimer(TimerHold, c.holdTime(t))
	} else {
		c.sendStored()
	}
	c.setTimer(TimerToken, c.cfg.Token)
	c.awaitTokenArrival()
}

// sendStored sends the stored token to the next member.
func (c *Core) sendStored() {
	if c.storedTo == c.self {
		c.loop = c.stored
		return
	}
	c.out.send(c.storedTo, c.stored, true)
}

// These constants speed up token retransmission on a lossy network. A node normally
// retransmits the token after Config.TokenRetransmit. That interval is longer than the time
// for which an idle ring may hold the token, so a held token is not mistaken for a lost one.
//
// On a lossy network, however, too few retransmissions fit into one token timeout. With the
// normal interval, three nodes with 30% packet loss would form a new ring six times a minute.
// With 50% loss, they would hardly ever have a ring.
//
// A network that has lost one packet is likely to lose more. After a retransmission, a node therefore divides its
// interval by lossyRetransmitFactor. It returns to the normal interval after lossyVisits token visits without a
// retransmission. The short interval can also expire while another node is merely holding the token. The node does not
// treat a retransmission as a sign of packet loss if a held token could explain it. A ring without packet loss always
// uses the normal interval.
const (
	lossyRetransmitFactor = 8
	lossyVisits           = 32
)

// awaitTokenArrival starts waiting for evidence that the token just sent has arrived.
func (c *Core) awaitTokenArrival() {
	c.passedAt = c.now
	c.setTimer(TimerRetransmit, c.retransmitDelay())
}

// retransmitDelay returns how long to wait before retransmitting the token.
func (c *Core) retransmitDelay() time.Duration {
	if c.lossy > 0 {
		return c.cfg.TokenRetransmit / lossyRetransmitFactor
	}
	return c.cfg.TokenRetransmit
}

// retransmitToken retransmits the token unless it is known to have arrived or this node
// is holding it.
func (c *Core) retransmitToken() {
	if c.stored == nil || c.state == Gather {
		return
	}
	if !c.arrived && !c.timers[TimerHold].armed {
		c.stats.TokenRetransmits++
		c.notice("token_retransmitted", nodeName(c.self), nodeName(c.storedTo), c.state.String())
		c.sendStored()
		if !c.held || c.now-c.passedAt >= c.cfg.TokenRetransmit {
			c.lossy = lossyVisits
		}
	}
	c.setTimer(TimerRetransmit, c.retransmitDelay())
}

// releaseHold sends any queued messages with the token that this node is holding, and then normally forwards the
// token. If the argument "stay" is true and no other node is sending, this node may instead keep the token for its
// next message.
func (c *Core) releaseHold(stay bool) {
	c.stopTimer(TimerHold)
	if c.stored == nil || (c.state != Operational && c.state != Recovery) {
		return
	}
	if c.state == Operational && c.canSend() && wire.DecodeToken(c.stored, &c.token) == nil {
		// Send the messages that were submitted while this node was holding the token. This is allowed because the
		// node has not forwarded the token yet.
		if c.flow.sent == 0 {
			c.stayEnd = c.now + min(maxTokenStay, c.cfg.Hold/2)
		}
		stay = stay && c.isSoleSender(&c.token) && c.now-c.spoke >= streamGap && c.now < c.stayEnd
		c.send(&c.token, c.cur)
		c.held, c.unchanged, c.lastSeq = stay && !c.canSend(), 0, c.token.Seq
		c.updateAru(&c.token, c.cur)
		c.storeToken(&c.token, c.held)
		c.deliverContiguous()
		return
	}
	// Record whether another node might hold the token after this node forwards it. If so,
	// this node has to request the token when it has a message to send. Another node might
	// hold the token if no message has been sent on the ring yet, or if the ring has just
	// become idle.
	c.held = c.storedSeq == 0 || c.unchanged == c.cfg.SeqnoUnchanged
	c.sendStored()
	c.awaitTokenArrival()
}

// cancelHold asks the node that is holding the token to release it, because this node has
// something to send. If that request is lost, the token is still released when the hold
// timer expires.
func (c *Core) cancelHold() {
	if !c.held || c.state != Operational {
		return
	}
	c.held = false
	c.unchanged = 0
	if c.timers[TimerHold].armed {
		c.releaseHold(true)
		return
	}
	if c.lastMine > 0 && c.lastMine == c.storedSeq {
		// This node sent the last message, so it would normally hold the token at the next visit. Make it forward the
		// token instead. After the HoldCancel packet below, the other nodes assume that nobody holds the token, so they
		// do not request it. If this node held the token anyway, their messages would be delayed until the hold
		// expires.
		c.wanted = true
	}
	c.stats.HoldCancels++
	h := wire.HoldCancel{Ring: c.ring}
	c.out.send(0, h.Append(nil), false)
}

func (c *Core) onHoldCancel(h wire.HoldCancel) {
	if h.Ring != c.ring || (c.state != Operational && c.state != Recovery) {
		c.stats.Foreign++
		return
	}
	c.unchanged = 0
	c.held = false
	if c.timers[TimerHold].armed {
		c.releaseHold(false)
		return
	}
	c.wanted = true // the token may be on its way here; do not hold it when it arrives
}

// recordRotation updates the smoothed rotation time of a busy ring.
func (s *Stats) recordRotation(now time.Duration) {
	if s.lastToken != 0 {
		d := int64(now - s.lastToken)
		if s.RotationNanos == 0 {
			s.RotationNanos = d
		}
		s.RotationNanos += (d - s.RotationNanos) / 8
	}
	s.lastToken = now
}

func nodeName(n messaging.NodeID) string { return itoa(uint64(n)) }
