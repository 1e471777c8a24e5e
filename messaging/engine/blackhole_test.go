// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/transport"
)

// A badPath describes the faults of link 0 from node 1 to node 3.
type badPath struct {
	hasTwoLinks bool
	isSymmetric bool // the path from node 3 to node 1 has the same faults
	delay       time.Duration
	lossPercent int
	mtu         int // the size of the largest packet that gets through, or 0 for any size
}

func (b badPath) affects(src, dst netip.Addr) bool {
	one, three := conformance.AddrOf(1), conformance.AddrOf(3)
	return src == one && dst == three || b.isSymmetric && src == three && dst == one
}

// A delayingWire delays the packets on a bad path.
type delayingWire struct {
	transport.Wire
	self   netip.Addr
	path   badPath
	active *atomic.Bool
}

func (w delayingWire) Send(batch []transport.Datagram) {
	for _, d := range batch {
		if w.path.delay == 0 || !w.active.Load() || !w.path.affects(w.self, d.To.Addr()) {
			w.Wire.Send([]transport.Datagram{d})
			continue
		}
		d.Data = slices.Clone(d.Data)
		time.AfterFunc(w.path.delay, func() { w.Wire.Send([]transport.Datagram{d}) })
	}
}

// playBadPath sends one large message over a faulty network path in a three-node cluster. If a node is excluded
// from the ring, playBadPath returns the remaining members as node 2 sees them. Otherwise it returns nil. The seed
// determines which packets are lost and when the path MTU shrinks.
func playBadPath(t *testing.T, b badPath, seed uint64) (members []messaging.NodeID) {
	synctest.Test(t, func(t *testing.T) {
		var active atomic.Bool
		l := conformance.NewLab(t, 3)
		l.Hub.Delay = 50 * time.Microsecond
		if b.hasTwoLinks {
			withTwoLinks(l, link.Passive)
		}
		tune := l.Tune
		l.Tune = func(c *engine.Config) {
			if tune != nil {
				tune(c)
			} else {
				c.Link.Interval = link.LoneInterval(c.Totem.Token) // These two settings are those of messagingd.
				c.Link.NodeLimit = link.NodeLimit(c.Totem.Token, c.Link)
			}
			c.Link.MTU, c.Totem.Patience = 1500, 2*c.Totem.Token
			attach := c.Wire
			c.Wire = func(h transport.Handler) (transport.Wire, error) {
				w, err := attach(h)
				return delayingWire{w, conformance.AddrOf(c.Self), b, &active}, err
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		k := newTestGroup(t, l)
		<-time.After(3 * time.Second)
		active.Store(true)
		rng := rand.New(rand.NewPCG(seed, 1))
		wait := 2*time.Second + time.Duration(rng.IntN(400))*time.Millisecond
		l.Hub.SetDrop(func(src, dst netip.Addr) bool { return b.affects(src, dst) && rng.IntN(100) < b.lossPercent })
		<-time.After(wait)
		if b.mtu != 0 {
			l.Hub.SetMTU(func(src, dst netip.Addr) int {
				if b.affects(src, dst) {
					return b.mtu
				}
				return 1500
			})
		}
		if err := k.groups[1].Multicast(t.Context(), bytes.Repeat([]byte{1}, 1500)); err != nil {
			t.Fatal(err)
		}
		for range 400 {
			<-time.After(5 * time.Millisecond)
			if err := k.groups[2].Multicast(t.Context(), []byte("This traffic keeps the token from being held.")); err != nil {
				t.Fatal(err)
			}
			s, err := l.Nodes[2].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			var now []messaging.NodeID
			for _, n := range s.View.Nodes {
				if n.Member {
					now = append(now, n.ID)
				}
			}
			if len(now) < 3 {
				members = now
				return
			}
		}
	})
	return members
}

// This test checks that no node is excluded from the ring when a network path has two faults at once. First, the
// path MTU shrinks without an ICMP error (an MTU black hole). Second, the path delays or loses packets. Each
// control case has only one of the two faults.
func TestRingSurvivesMTUBlackHoleOnBadPath(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct {
		name  string
		path  badPath
		seeds uint64
	}{
		{"control: black hole", badPath{mtu: 1400}, 3},
		{"control: delay of 340 ms", badPath{delay: 340 * ms}, 3},
		{"control: delay of 450 ms", badPath{delay: 450 * ms}, 3},
		{"control: two links, black hole", badPath{mtu: 1400, isSymmetric: true, hasTwoLinks: true}, 3},
		{"control: two links, round trip of 340 ms", badPath{delay: 170 * ms, isSymmetric: true, hasTwoLinks: true}, 6},
		{"control: loss of 50%", badPath{lossPercent: 50}, 12},
		{"delay of 200 ms", badPath{mtu: 1400, delay: 200 * ms}, 4},
		{"delay of 250 ms", badPath{mtu: 1400, delay: 250 * ms}, 4},
		{"delay of 280 ms", badPath{mtu: 1400, delay: 280 * ms}, 6},
		{"delay of 340 ms", badPath{mtu: 1400, delay: 340 * ms}, 6},
		{"delay of 450 ms", badPath{mtu: 1400, delay: 450 * ms}, 3},
		{"loss of 50%", badPath{mtu: 1400, lossPercent: 50}, 12},
		{"round trip of 340 ms", badPath{mtu: 1400, delay: 170 * ms, isSymmetric: true}, 4},
		{"two links, round trip of 280 ms", badPath{mtu: 1400, delay: 140 * ms, isSymmetric: true, hasTwoLinks: true}, 6},
		{"two links, round trip of 340 ms", badPath{mtu: 1400, delay: 170 * ms, isSymmetric: true, hasTwoLinks: true}, 6},
		{"two links, delay of 340 ms", badPath{mtu: 1400, delay: 340 * ms, hasTwoLinks: true}, 6},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if !tier.IsFull() {
				tc.seeds = 1
			}
			for seed := range tc.seeds {
				if members := playBadPath(t, tc.path, seed); members != nil {
					t.Errorf("seed %d: the ring has shrunk to %v", seed, members)
				}
			}
		})
	}
}
