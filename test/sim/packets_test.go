// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"bytes"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// packetCount returns the number of packets to try in each test of this file.
func packetCount() int {
	if !tier.IsFull() {
		return 30_000
	}
	return 1_000_000
}

// capture runs a ring with traffic. It returns two lists of packets addressed to node 1:
// those that were delivered and those that were dropped.
func capture(t *testing.T, c *cluster) (came, lost [][]byte) {
	t.Helper()
	c.net.Drop = func(_, to int, packet []byte) bool {
		if to != 0 {
			return false
		}
		if auth.Kind(packet[3]) == auth.Data && c.w.Rand().IntN(4) == 0 {
			lost = append(lost, bytes.Clone(packet))
			return true
		}
		came = append(came, bytes.Clone(packet))
		return false
	}
	for range 200 {
		for _, n := range c.nodes {
			n.submit(50 + c.w.Rand().IntN(600))
		}
		c.w.Run(c.w.Now()+5*time.Millisecond, nil)
	}
	c.w.Run(c.w.Now()+time.Second, nil)
	c.net.Drop = nil
	if len(came) < 300 || len(lost) < 100 {
		t.Fatalf("%d packets were delivered and %d were lost", len(came), len(lost))
	}
	return came, lost
}

// mutate returns a modified copy of packet.
func mutate(r *rand.Rand, packet []byte) []byte {
	for {
		b := bytes.Clone(packet)
		switch r.IntN(5) {
		case 0:
			b = b[:r.IntN(len(b))]
		case 1:
			b = append(b, byte(r.Uint32()))
		case 2:
			if len(b) > 0 {
				b[r.IntN(len(b))] = byte(r.Uint32())
			}
		default:
			for range 1 + r.IntN(8) {
				if len(b) > 0 {
					b[r.IntN(len(b))] ^= 1 << r.IntN(8)
				}
			}
		}
		if !bytes.Equal(b, packet) {
			return b
		}
	}
}

// checkRejected passes a packet to a node's authentication layer and checks that the packet is
// rejected.
func checkRejected(t *testing.T, n *node, packet []byte, why string) {
	t.Helper()
	if o, err := n.wire.guard.Open(nil, n.host.Now(), netip.Addr{}, packet); err == nil {
		t.Fatalf("%s was accepted: from %d, kind %v", why, o.From, o.Kind)
	}
	n.wire.receive(0, packet)
}

func TestCorruptedPacketsAreRejected(t *testing.T) {
	c, _ := formEncryptedRing(t, 1, 3)
	came, lost := capture(t, c)
	all := append(came, lost...)
	n := c.nodes[0]
	before, heard := n.core.Digest(), n.wire.links.States()
	r := rand.New(rand.NewPCG(1, 2))
	for range packetCount() {
		checkRejected(t, n, mutate(r, all[r.IntN(len(all))]), "a mutated packet")
	}
	if n.core.Digest() != before {
		t.Error("the ring's state has changed")
	}
	for i, s := range n.wire.links.States() {
		if s != heard[i] {
			t.Errorf("the link's state has changed: %+v, was %+v", s, heard[i])
		}
	}
	// The node must still accept the original, unmodified packets.
	taken := 0
	for _, p := range lost {
		if _, err := n.wire.guard.Open(nil, n.host.Now(), netip.Addr{}, p); err == nil {
			taken++
		}
	}
	if taken < len(lost)/2 {
		t.Errorf("of %d genuine packets that had been dropped, only %d are accepted", len(lost), taken)
	}
}

func TestReplayedPacketsAreRejected(t *testing.T) {
	c, _ := formEncryptedRing(t, 1, 3)
	came, _ := capture(t, c)
	n := c.nodes[0]
	replay := func(count int, why string) {
		before := n.core.Digest()
		for i := range count {
			checkRejected(t, n, came[i%len(came)], why)
		}
		if n.core.Digest() != before {
			t.Errorf("%s: the ring's state has changed", why)
		}
	}
	replay(packetCount()/2, "a replay")
	// After the sender restarts, packets from its previous run must be rejected too.
	c.nodes[1].crash()
	c.nodes[1].start(false)
	c.w.Run(c.w.Now()+5*time.Second, nil)
	if !c.isOneRing() {
		t.Fatal(c.describe())
	}
	replay(packetCount()/4, "a replay after the sender's restart")
	// Replayed packets must also be rejected after the receiver restarts and loses its
	// state.
	n.crash()
	n.start(false)
	for i := range packetCount() / 8 {
		checkRejected(t, n, came[i%len(came)], "a replay to a node that has just started")
	}
	c.w.Run(c.w.Now()+5*time.Second, nil)
	if !c.isOneRing() {
		t.Fatal(c.describe())
	}
	replay(packetCount()/8, "a replay after the receiver's restart")
	finishChecks(t, c)
}

// This test checks that a malformed packet causes neither a panic nor unbounded memory growth. A faulty member can
// send such a packet with valid authentication. The packet is allowed to disrupt the ring.
func TestMalformedPacketsCauseNoPanicOrMemoryGrowth(t *testing.T) {
	var states [][]byte
	var packets [][]byte
	for seed := range uint64(12) {
		s := newScenario(seed*7 + 3)
		s.nodes, s.sealed = max(s.nodes, 2), false
		c := newCluster(seed, s.nodes, s.cfg)
		c.net.SetFaults(s.faults)
		c.net.Drop = func(_, _ int, p []byte) bool {
			if len(packets) < 20_000 && c.w.Rand().IntN(10) == 0 {
				packets = append(packets, p)
			}
			return false
		}
		for _, n := range c.nodes {
			n.start(false)
		}
		for range 30 {
			c.w.Run(c.w.Now()+c.w.Between(0, s.cfg.Token/5), nil)
			n := c.nodes[c.w.Rand().IntN(len(c.nodes))]
			n.submit(300)
			if c.w.Rand().IntN(6) == 0 {
				n.crash()
				n.start(false)
			}
			states = append(states, n.core.AppendState(nil))
		}
	}
	seen := map[totem.State]int{}
	r := rand.New(rand.NewPCG(3, 4))
	count := packetCount()
	for done := 0; done < count; {
		core, err := totem.Restore(states[r.IntN(len(states))])
		if err != nil {
			t.Fatal(err)
		}
		seen[core.State()]++
		now := time.Duration(r.Int64N(int64(10 * time.Second)))
		for range 500 {
			p := bytes.Clone(packets[r.IntN(len(packets))])
			if r.IntN(8) > 0 {
				// Most packets need a valid header, because the receiver does not look at the body otherwise. The
				// function mutate therefore usually leaves the header intact. The code below also writes the receiver's
				// ring ID into half of the packets, so that the receiver reads their bodies.
				p = mutate(r, p)
			}
			if len(p) >= 16 && r.IntN(2) == 0 && p[1] != byte(wire.TypeJoin) {
				copy(p[4:16], wire.HoldCancel{Ring: core.Ring()}.Append(nil)[4:])
			}
			now += time.Duration(r.Int64N(int64(20 * time.Millisecond)))
			actions := core.Step(now, &totem.Recv{From: messaging.NodeID(1 + r.IntN(8)), Packet: p})
			done++
			if st := core.Stats(); len(actions) > maxActions || st.Unreleased > 16384 {
				t.Fatalf("the node produced %d actions and retains %d packets", len(actions), st.Unreleased)
			}
		}
		for id := range totem.TimerID(9) {
			now += time.Second
			core.Step(now, &totem.Timer{ID: id})
		}
	}
	if len(seen) < 3 {
		t.Errorf("states that were tried: %v", seen)
	}
	t.Logf("%d packets, states %v", count, seen)
}
