// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

import (
	"crypto/subtle"
	"io"
	"maps"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// Layout of a hello's plaintext:
//
//	0 challenge [16] · 16 answer [16] · 32 believes [16] · 48 oldest u8 · 49 newest u8
//
// A newer node may append fields, which are ignored.
const (
	challengeLen = 16
	speaksAt     = 2*challengeLen + BootLen
	helloLen     = speaksAt + 2
)

// A hello carries the sender's challenge, its answer to the receiver's latest challenge
// (zero if it has seen none), the receiver's boot ID as verified by the sender (zero if
// none is verified), and the protocol versions that the sender supports.
type hello struct {
	challenge, answer [challengeLen]byte
	believes          BootID
	speaks            protocol.Range
}

func parseHello(b []byte) (h hello) {
	copy(h.challenge[:], b)
	copy(h.answer[:], b[challengeLen:])
	copy(h.believes[:], b[2*challengeLen:])
	h.speaks = protocol.Range{Oldest: protocol.Version(b[speaksAt]), Newest: protocol.Version(b[speaksAt+1])}
	return h
}

// Hello appends a sealed hello for node to. If to is 0, the hello announces this node
// to all nodes, which is used with multicast when the peers are not known yet.
func (g *Guard) Hello(dst []byte, to messaging.NodeID) ([]byte, error) {
	var plain [helloLen]byte
	plain[speaksAt], plain[speaksAt+1] = byte(g.cfg.Speaks.Oldest), byte(g.cfg.Speaks.Newest)
	if to != 0 {
		g.mu.Lock()
		p, reason := g.peerLocked(to)
		if reason != "" {
			g.mu.Unlock()
			return nil, &Refusal{Reason: reason, From: to}
		}
		copy(plain[:], p.challenge[:])
		copy(plain[challengeLen:], p.echo[:])
		if p.proven != nil {
			copy(plain[2*challengeLen:], p.proven.boot[:])
		}
		g.mu.Unlock()
	}
	return g.Seal(dst, Hello, to, plain[:])
}

// Proven reports whether the node has answered a challenge. Its packets are accepted
// only after that.
func (g *Guard) Proven(id messaging.NodeID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	p := g.peers[id]
	return p != nil && p.proven != nil
}

// Speaks returns the protocol versions that a node supports, or the zero Range if the
// node has not been verified.
func (g *Guard) Speaks(id messaging.NodeID) protocol.Range {
	if id == g.cfg.Self {
		return g.cfg.Speaks
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if p := g.peers[id]; p != nil && p.proven != nil {
		return p.proven.speaks
	}
	return protocol.Range{}
}

// helloLocked processes an authenticated hello. A correct answer to our challenge
// verifies the sender's boot and invalidates its previous boot for good. A new
// challenge is generated after each success, so a replayed answer is useless. A reply
// is needed as long as the sender has not verified our boot, and once more to tell it
// that we have verified its boot. The handshake takes four hellos.
func (g *Guard) helloLocked(p *peer, s *session, h hello) (newBoot, reply bool) {
	p.echo = h.challenge
	s.speaks, s.foreign = h.speaks, !h.speaks.And(g.cfg.Speaks).Valid()
	reply = h.believes != g.boot
	if subtle.ConstantTimeCompare(h.answer[:], p.challenge[:]) != 1 {
		if s != p.proven {
			p.unproven = s
			reply = true
		}
		return false, reply
	}
	if _, err := io.ReadFull(g.cfg.Rand, p.challenge[:]); err != nil {
		return false, reply
	}
	if newBoot = s != p.proven; newBoot {
		// Reject all packets sealed before this answer. They could be replays from
		// before this node started.
		s.win.close()
	}
	p.proven, p.unproven = s, nil
	return newBoot, reply || newBoot
}

// Refused returns the number of rejected packets by reason.
func (g *Guard) Refused() map[Reason]uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.refused)
}

// Refuse counts an authenticated packet that the caller rejects for its own reason.
func (g *Guard) Refuse(r Reason, from messaging.NodeID) *Refusal {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.refuseLocked(r, from)
}

func (g *Guard) refuseLocked(r Reason, from messaging.NodeID) *Refusal {
	g.refused[r]++
	return &Refusal{Reason: r, From: from}
}
