// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"errors"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/pack"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// maxQueued is a hard limit on the number of queued bytes, in case the caller does not
// check [Core.Room].
const maxQueued = 2 * MaxBody

// payloadSize returns the space available for chunks in one packet. It leaves room for
// a second header, because recovery wraps old-ring packets in new ones.
func (c *Core) payloadSize() int { return c.cfg.MTU - 2*wire.McastOverhead }

// messageCost is added to the size of each message in the send queue, to account for
// the per-message processing time on all members.
const messageCost = 512

// Room reports whether a message of the given size can be submitted now.
func (c *Core) Room(size int) bool {
	if c.left || !c.started || size > MaxBody {
		return false
	}
	waits := c.queue.Bytes() + c.queue.Len()*messageCost
	return waits < c.cfg.SendQueue/2 || waits+size+messageCost <= c.cfg.SendQueue
}

// These constants limit the priority queue, which lets small messages bypass the regular send queue (see
// Core.Quick). The priority queue holds at most maxQuick bytes. After maxQuickRun consecutive packets have been
// filled from the priority queue, the regular queue gets a turn.
const (
	maxQuick    = 16 << 10
	maxQuickRun = 32
)

// Quick reports whether a new message would overtake the messages in the regular send queue. The argument "flow"
// identifies the client that sends the message. Only a small message may overtake, and only if the same client has
// no other message in the regular send queue.
func (c *Core) Quick(flow uint64, size int) bool {
	return flow != 0 && c.queue.Len() > 0 && pack.Whole(size, c.payloadSize()) &&
		c.quick.Bytes()+size <= maxQuick && c.quickRun < maxQuickRun && !c.queue.Holds(flow)
}

func (c *Core) submit(ev *Submit) {
	q := &c.queue
	switch {
	case ev.Sync:
		q = &c.syncQueue
	case c.Quick(ev.Flow, len(ev.Body)):
		q = &c.quick
	}
	if len(ev.Body) > MaxBody || q.Bytes()+len(ev.Body) > maxQueued {
		c.notice("submit_refused", "", "", "message is too large, or the send queue is full")
		return
	}
	c.stats.MessagesSent++
	q.Push(pack.Item{Flow: ev.Flow, Body: ev.Body})
	c.cancelHold()
}

func (c *Core) syncDone() {
	if c.waitSync {
		c.waitSync = false
		if c.hasQueued() {
			c.cancelHold()
		}
	}
}

// canSend reports whether any application message can be sent now.
func (c *Core) canSend() bool {
	return c.syncQueue.Len() > 0 || !c.waitSync && c.hasQueued()
}

// hasQueued reports whether the regular send queue or the priority queue holds any message. It ignores the queue
// of synchronization messages.
func (c *Core) hasQueued() bool { return c.queue.Len() > 0 || c.quick.Len() > 0 }

// backlog returns the approximate number of packets queued.
func (c *Core) backlog() int {
	if c.state == Recovery {
		return len(c.retrans)
	}
	n := c.syncQueue.Bytes()
	if !c.waitSync {
		n += c.queue.Bytes() + c.quick.Bytes()
	}
	size := c.payloadSize()
	return (n + size - 1) / size
}

// fillPacket appends the next queued messages to packet.
func (c *Core) fillPacket(packet []byte) []byte {
	room := c.payloadSize()
	if c.syncQueue.Len() > 0 {
		return c.syncQueue.Next(packet, room)
	}
	if c.waitSync {
		return packet
	}
	head, waits := len(packet), c.queue.Bytes()
	packet = c.quick.NextWhole(packet, room)
	room -= len(packet) - head
	if room >= pack.MinCapacity && c.quick.Len() == 0 {
		packet = c.queue.Next(packet, room)
	}
	c.quickRun++
	if c.queue.Bytes() < waits || waits == 0 {
		c.quickRun = 0
	}
	return packet
}

// nextPacket builds the next packet with sequence number seq. It returns nil if there
// is nothing to send.
func (c *Core) nextPacket(s *msgSet, seq uint64) []byte {
	m := wire.Mcast{Ring: c.ring, Seq: seq, Origin: c.self}
	var packet []byte
	if c.state == Recovery {
		old := c.nextRetrans()
		if old == nil {
			return nil
		}
		m.Payload, m.Recovery = old.packet, true
		old.copied = true
		packet = m.Append(make([]byte, 0, m.Size()))
	} else {
		waits := c.syncQueue.Bytes()
		if waits == 0 && !c.waitSync {
			waits = c.queue.Bytes() + c.quick.Bytes()
		}
		size := min(c.payloadSize(), waits+pack.CutExtra)
		packet = c.fillPacket(m.Append(make([]byte, 0, wire.McastOverhead+size)))
		if len(packet) == wire.McastOverhead {
			return nil
		}
	}
	s.put(seq, packet, c.self, m.Recovery)
	c.takesTurn = c.state == Operational && c.lastMine > 0 && seq == c.lastMine+2
	c.lastMine, c.spoke = seq, c.now
	return packet
}

// onMcast handles a multicast data packet.
func (c *Core) onMcast(m *wire.Mcast, packet []byte) {
	var s *msgSet
	switch {
	case m.Ring == c.cur.ring && (c.state == Operational || c.state == Gather):
		s = c.cur
	case c.state == Recovery && m.Ring == c.next.ring:
		s = c.next
	default:
		// Drop a data packet from another ring. Do not try to merge with that ring, because the packet might be stale.
		// In addition, a merge can succeed only if the other ring's representative (its member with the lowest ID) is
		// reachable. A data packet does not prove that the representative is reachable. A merge begins only when the
		// representative's merge detect packet arrives; see sendMergeDetect.
		c.stats.Foreign++
		return
	}
	if m.Seq > c.storedSeq && m.Ring == c.ring {
		c.arrived = true
	}
	if s.ensureSlot(m.Seq) == nil || s.has(m.Seq) {
		c.stats.McastDuplicate++
		return
	}
	s.put(m.Seq, packet, m.Origin, m.Recovery)
	c.stats.McastReceived++
	if m.Recovery && c.state == Recovery {
		c.recoverCopy(m.Payload)
	}
	if c.state == Operational {
		if s.aru < s.high {
			c.cancelHold() // the token is needed to request the missing packets
		}
		c.deliverContiguous()
	}
}

// deliverContiguous delivers all received messages up to the first gap.
func (c *Core) deliverContiguous() {
	for c.cur.delivered < c.cur.aru {
		c.cur.delivered++
		if m := c.cur.at(c.cur.delivered); m != nil {
			c.deliver(c.cur.ring, m)
		}
	}
}

var errOrigin = errors.New("totem: the sender of a message is not a member of the ring in which the message was sent")

// deliver unpacks one packet and delivers its messages. It skips messages that are
// malformed or have an invalid origin. Every member receives the same bytes, so all
// members skip the same messages.
func (c *Core) deliver(ring messaging.RingID, m *slot) {
	if m.recovery {
		return
	}
	a := c.assemblies[m.origin]
	if a == nil {
		if !c.memb.has(m.origin) {
			c.countMalformed(m.origin, errOrigin)
			return
		}
		a = &pack.Assembly{}
		c.assemblies[m.origin] = a
	}
	r := pack.NewReader(m.packet[wire.McastOverhead:], MaxBody)
	for {
		body, ok, err := r.Next(a)
		if err != nil {
			c.countMalformed(m.origin, err)
		}
		if !ok {
			return
		}
		c.stats.Delivered++
		c.out.deliver(m.origin, ring, body)
	}
}
