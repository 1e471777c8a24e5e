// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// A countingReader is a deterministic replacement for the random source. It makes a fuzz input
// behave the same in every fuzzing process.
type countingReader byte

func (d *countingReader) Read(b []byte) (int, error) {
	for i := range b {
		*d++
		b[i] = byte(*d)
	}
	return len(b), nil
}

// A pair holds two guards that have completed the handshake. Before each fuzz input, the guards are reset to the
// state that they had right after the handshake.
type pair struct {
	a, b    *Guard
	draws   countingReader
	peer    peer
	proven  session
	counter uint64
}

func newPair(t testing.TB) *pair {
	t.Helper()
	k, err := NewKey(bytes.Repeat([]byte{7}, DefaultKey), "c")
	if err != nil {
		t.Fatal(err)
	}
	p := &pair{}
	for id, g := range map[messaging.NodeID]**Guard{1: &p.a, 2: &p.b} {
		draws := countingReader(100 * id)
		if *g, err = NewGuard(Config{Self: id, Key: k, Rand: &draws}); err != nil {
			t.Fatal(err)
		}
	}
	runHandshake(t, p.a, p.b)
	p.b.cfg.Rand = &p.draws
	p.saveState()
	return p
}

// saveState saves the state of guard b, so that restoreState can restore it.
func (p *pair) saveState() {
	p.peer, p.counter = *p.b.peers[1], p.a.counter
	p.proven = *p.peer.proven
}

func (p *pair) restoreState() {
	known, proven := p.peer, p.proven
	known.proven = &proven
	p.b.peers = map[messaging.NodeID]*peer{1: &known}
	p.a.counter, p.draws = p.counter, 0
	clear(p.b.refused)
}

// isUnchanged reports whether b's sessions are unchanged.
func (p *pair) isUnchanged() bool {
	known := p.b.peers[1]
	return len(p.b.peers) <= 2 && known.proven.boot == p.proven.boot && known.proven.win == p.proven.win && known.unproven == nil
}

// checkForgedPacket passes a forged packet to guard b. It checks that b rejects the
// packet, counts the rejection, and changes nothing else.
func (p *pair) checkForgedPacket(t testing.TB, packet []byte) {
	t.Helper()
	p.restoreState()
	o, err := open(p.b, packet)
	if err == nil {
		t.Fatalf("taken: %+v", o)
	}
	var r *Refusal
	if !errors.As(err, &r) || p.b.refused[r.Reason] != 1 {
		t.Fatalf("not counted: %v", err)
	}
	if !p.isUnchanged() {
		t.Fatal("a forged packet changed the session state")
	}
}

// acceptedPackets returns packets that guard b has already accepted. Passing them to b again is a
// replay.
func (p *pair) acceptedPackets(t testing.TB) [][]byte {
	t.Helper()
	out := [][]byte{seal(t, p.a, 0, "body"), helloOf(t, p.a, 2)}
	for _, packet := range out {
		if _, err := open(p.b, packet); err != nil {
			t.Fatal(err)
		}
	}
	p.saveState()
	return out
}

// FuzzOpen checks that a guard rejects forged and replayed packets, and that such packets do not change its
// sessions.
func FuzzOpen(f *testing.F) {
	p := newPair(f)
	for _, packet := range p.acceptedPackets(f) {
		f.Add(packet)
	}
	f.Fuzz(func(t *testing.T, packet []byte) { p.checkForgedPacket(t, packet) })
}

// checkSealedPackets sends arbitrary packets from a node that has the key. Each packet must
// either be rejected or decrypt to its original content. No packet may be accepted twice.
func (p *pair) checkSealedPackets(t testing.TB, data []byte) {
	t.Helper()
	p.restoreState()
	for range 8 {
		if len(data) < 4 {
			return
		}
		kind, to, n := Kind(data[0]), messaging.NodeID(data[1]%4), min(int(data[3]), len(data)-4)
		p.a.counter += uint64(data[2])
		body := data[4 : 4+n]
		data = data[4+n:]
		packet, err := p.a.Seal(nil, kind, to, body)
		if err != nil {
			t.Fatal(err)
		}
		o, err := open(p.b, packet)
		if err != nil {
			continue
		}
		if o.Kind != kind || o.From != 1 || to != 0 && to != 2 || !bytes.Equal(o.Plain, body) {
			t.Fatalf("%x of kind %d to %d opens to %+v", body, kind, to, o)
		}
		if _, err := open(p.b, packet); err == nil {
			t.Fatalf("packet %d was accepted twice", binary.LittleEndian.Uint64(packet[20:]))
		}
	}
}

func sealedSeeds(p *pair) [][]byte {
	hello := append([]byte{byte(Hello), 2, 0, helloLen}, p.peer.echo[:]...)
	hello = append(append(hello, p.peer.challenge[:]...), p.b.boot[:]...)
	return [][]byte{hello, {byte(Data), 0, 0, 1, 'x', byte(Token), 2, 200, 0}, append(bytes.Clone(hello), hello...)}
}

// FuzzSealed sends correctly encrypted packets whose kind, counter and content are arbitrary. The
// content may be a hello message.
func FuzzSealed(f *testing.F) {
	p := newPair(f)
	for _, s := range sealedSeeds(p) {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data []byte) { p.checkSealedPackets(t, data) })
}

// FuzzKey derives keys from arbitrary file contents. Whether a key file is valid must
// depend only on its length, and different cluster names must yield different keys.
func FuzzKey(f *testing.F) {
	f.Add(bytes.Repeat([]byte{7}, MinKey), "c")
	f.Add([]byte("short"), "")
	f.Fuzz(func(t *testing.T, secret []byte, cluster string) {
		k, err := NewKey(secret, cluster)
		if good := len(secret) >= MinKey && len(secret) <= MaxKey; good != (err == nil) || !good && !errors.Is(err, ErrKey) {
			t.Fatalf("%d bytes: %v", len(secret), err)
		}
		if err != nil {
			return
		}
		if other, err := NewKey(secret, cluster+"x"); err != nil || other.ID() == k.ID() {
			t.Fatalf("cluster %q and another have key %x: %v", cluster, k.ID(), err)
		}
	})
}
