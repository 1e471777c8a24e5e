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
//	0 challenge [16] · 16 answer [16] · 32 verified boot [16] · 48 oldest u8 · 49 newest u8
//
// A newer node may append fields, which are ignored.
const (
	challengeLen   = 16
	versionsOffset = 2*challengeLen + BootLen
	helloLen       = versionsOffset + 2
)

// A hello is a handshake message. It always carries the sender's challenge and supported
// protocol versions.
//
// A hello also has the fields answer and verifiedBoot, which are zero at the start of the handshake. The answer
// field repeats the latest challenge that the sender has received. The verifiedBoot field holds the receiver's
// boot ID, once the sender has verified that ID.
type hello struct {
	challenge, answer [challengeLen]byte
	verifiedBoot      BootID
	speaks            protocol.Range
}

func parseHello(b []byte) (h hello) {
	copy(h.challenge[:], b)
	copy(h.answer[:], b[challengeLen:])
	copy(h.verifiedBoot[:], b[2*challengeLen:])
	h.speaks = protocol.Range{Oldest: protocol.Version(b[versionsOffset]), Newest: protocol.Version(b[versionsOffset+1])}
	return h
}

// Hello creates an encrypted hello (a handshake message) for the given node, and appends it to dst. If the node ID
// is 0, the hello is addressed to all nodes. Such a hello is sent by multicast to announce this node while its
// peers are not known yet.
func (g *Guard) Hello(dst []byte, to messaging.NodeID) ([]byte, error) {
	var plain [helloLen]byte
	plain[versionsOffset], plain[versionsOffset+1] = byte(g.cfg.Speaks.Oldest), byte(g.cfg.Speaks.Newest)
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

// Proven reports whether the given peer has answered a challenge from this node. The peer's packets are accepted only
// after the peer has answered.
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
		return p.proven.versions
	}
	return protocol.Range{}
}

// handleHelloLocked processes an authenticated hello (a handshake packet). If the hello
// correctly answers this node's challenge, the sender's current boot ID counts as verified,
// and packets with its previous boot ID are rejected. The method then generates a new
// challenge, so that an attacker cannot replay the answer.
//
// The whole handshake takes four hellos. This node replies to a hello in two cases:
//
//   - One of the two nodes has not yet verified the other node's boot ID.
//   - This node has just verified the sender's boot ID. The reply tells the sender
//     that the verification succeeded.
func (g *Guard) handleHelloLocked(p *peer, s *session, h hello) (newBoot, reply bool) {
	p.echo = h.challenge
	s.versions, s.incompatible = h.speaks, !h.speaks.And(g.cfg.Speaks).Valid()
	reply = h.verifiedBoot != g.boot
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
	newBoot = s != p.proven
	if newBoot {
		// Reject all packets that the peer sent before it answered the challenge. An attacker might have captured
		// those packets before this node started, in order to replay them.
		s.win.rejectEarlier()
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

// Refuse counts a packet that passed authentication but was rejected by the caller.
func (g *Guard) Refuse(r Reason, from messaging.NodeID) *Refusal {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.refuseLocked(r, from)
}

func (g *Guard) refuseLocked(r Reason, from messaging.NodeID) *Refusal {
	g.refused[r]++
	return &Refusal{Reason: r, From: from}
}
