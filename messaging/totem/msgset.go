// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

// A slot holds the message for one sequence number, or records that the message is still missing.
type slot struct {
	packet   []byte // the whole Mcast packet, nil while it is missing
	origin   messaging.NodeID
	recovery bool // the packet wraps a message of an old ring, and is not delivered itself
	copied   bool // some member has retransmitted the message during the current recovery

	misses    int           // number of token visits during which the message was missing
	missSince time.Duration // when the message was first found missing, or was last requested
}

// A msgSet holds the messages of one ring that may still be needed.
type msgSet struct {
	ring      messaging.RingID
	slots     []slot // ring buffer indexed by sequence number; length is a power of two
	released  uint64 // all messages up to this sequence number have been freed
	aru       uint64 // all messages up to this sequence number have been received
	high      uint64 // highest sequence number received
	delivered uint64 // all messages up to this sequence number have been delivered or skipped
}

const firstSlots = 64

func newMsgSet(ring messaging.RingID) *msgSet {
	return &msgSet{ring: ring, slots: make([]slot, firstSlots)}
}

// at returns the slot for seq, or nil if seq is outside the buffer.
func (s *msgSet) at(seq uint64) *slot {
	if seq <= s.released || seq > s.released+uint64(len(s.slots)) {
		return nil
	}
	return &s.slots[seq&uint64(len(s.slots)-1)]
}

// ensureSlot returns the slot for seq, growing the buffer up to maxUnreleased. It returns nil
// if seq has been released or is too far ahead.
func (s *msgSet) ensureSlot(seq uint64) *slot {
	if seq <= s.released || seq > s.released+maxUnreleased {
		return nil
	}
	if n := uint64(len(s.slots)); seq > s.released+n {
		old := s.slots
		for seq > s.released+n {
			n *= 2
		}
		s.slots = make([]slot, n)
		for q := s.released + 1; q <= s.released+uint64(len(old)); q++ {
			s.slots[q&(n-1)] = old[q&uint64(len(old)-1)]
		}
	}
	return s.at(seq)
}

// has reports whether the set contains the message with the given sequence number.
func (s *msgSet) has(seq uint64) bool {
	m := s.at(seq)
	return m != nil && m.packet != nil
}

// put stores a message and reports whether it was new. It keeps a reference to the packet.
func (s *msgSet) put(seq uint64, packet []byte, origin messaging.NodeID, recovery bool) bool {
	m := s.ensureSlot(seq)
	if m == nil || m.packet != nil {
		return false
	}
	copied := m.copied
	*m = slot{packet: packet, origin: origin, recovery: recovery, copied: copied}
	s.high = max(s.high, seq)
	for s.has(s.aru + 1) {
		s.aru++
	}
	return true
}

// release frees all messages up to the sequence number seq.
func (s *msgSet) release(seq uint64) {
	if seq > s.released && seq-s.released >= uint64(len(s.slots)) {
		clear(s.slots)
		s.released = seq
	}
	for s.released < seq {
		s.slots[(s.released+1)&uint64(len(s.slots)-1)] = slot{}
		s.released++
	}
}

// releaseCopies frees the leading packets that wrap messages of an old ring, up to the sequence number seq. Their
// contents were stored on arrival. A recovery that needs more than maxUnreleased packets could otherwise never end.
func (s *msgSet) releaseCopies(seq uint64) {
	for s.delivered < min(seq, s.aru) && s.at(s.delivered+1).recovery {
		s.delivered++
	}
	s.release(s.delivered)
}
