// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package auth

import (
	"crypto/rand"
	"testing"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// newGuardWithVersions creates a guard that supports the given protocol versions.
func newGuardWithVersions(t testing.TB, id messaging.NodeID, oldest, newest protocol.Version) *Guard {
	t.Helper()
	g, err := NewGuard(Config{Self: id, Key: keyOf(t, 7), Rand: rand.Reader, Speaks: protocol.Range{Oldest: oldest, Newest: newest}})
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// runHandshakeWithExtra runs the handshake between two nodes, and appends the given extra
// bytes to each hello. It returns how many hellos were sent. It also returns the errors,
// if any, from opening the last two hellos.
func runHandshakeWithExtra(t testing.TB, a, b *Guard, more string) (hellos int, last [2]error) {
	t.Helper()
	for from, to := a, b; ; from, to = to, from {
		if hellos++; hellos > 20 {
			t.Fatal("the handshake does not terminate")
		}
		packet := helloOf(t, from, to.cfg.Self)
		if more != "" {
			p := from.peers[to.cfg.Self]
			plain := append(append([]byte(nil), p.challenge[:]...), p.echo[:]...)
			believes := BootID{}
			if p.proven != nil {
				believes = p.proven.boot
			}
			plain = append(append(plain, believes[:]...), byte(from.cfg.Speaks.Oldest), byte(from.cfg.Speaks.Newest))
			var err error
			if packet, err = from.Seal(nil, Hello, to.cfg.Self, append(plain, more...)); err != nil {
				t.Fatal(err)
			}
		}
		o, err := open(to, packet)
		last[0], last[1] = last[1], err
		if !o.Reply {
			return hellos, last
		}
	}
}

func TestHandshakeIgnoresUnknownTrailingFields(t *testing.T) {
	a, b := newGuard(t, 1, 7, "c"), newGuard(t, 2, 7, "c")
	if n, last := runHandshakeWithExtra(t, a, b, "fields of a later release"); n != 4 || last != [2]error{} {
		t.Errorf("%d hellos, the last: %v", n, last)
	}
	for _, pair := range [][2]*Guard{{a, b}, {b, a}} {
		if o, err := open(pair[1], seal(t, pair[0], 0, "text")); err != nil || string(o.Plain) != "text" {
			t.Errorf("after the hellos: %+v, %v", o, err)
		}
	}
	short, err := a.Seal(nil, Hello, 2, make([]byte, helloLen-1))
	if err != nil {
		t.Fatal(err)
	}
	_, err = open(b, short)
	wantReason(t, err, Malformed)
}

// This test checks that two nodes without a common protocol version reject each other's packets until one node is
// upgraded. The handshake must still tell each node which versions its peer supports, so that both nodes can
// explain the incompatibility to the administrator.
func TestNodesWithoutCommonVersionRejectEachOther(t *testing.T) {
	a, b := newGuardWithVersions(t, 1, 1, 2), newGuardWithVersions(t, 2, 3, 4)
	_, last := runHandshakeWithExtra(t, a, b, "")
	for _, err := range last {
		wantReason(t, err, NoProtocol)
	}
	if ab, ba := a.Speaks(2), b.Speaks(1); ab != b.cfg.Speaks || ba != a.cfg.Speaks {
		t.Errorf("node 1 takes node 2 to speak %v, node 2 takes node 1 to speak %v", ab, ba)
	}
	for _, pair := range [][2]*Guard{{a, b}, {b, a}} {
		_, err := open(pair[1], seal(t, pair[0], 0, "text"))
		wantReason(t, err, NoProtocol)
	}
	upgraded := newGuardWithVersions(t, 1, 2, 3)
	if n := runHandshake(t, upgraded, b); n != 4 {
		t.Errorf("%d hellos after the upgrade", n)
	}
	if o, err := open(b, seal(t, upgraded, 0, "text")); err != nil || !o.Proven {
		t.Errorf("after the upgrade: %+v, %v", o, err)
	}
	if got := b.Speaks(1); got != upgraded.cfg.Speaks {
		t.Errorf("after the upgrade node 1 speaks %v", got)
	}
}
