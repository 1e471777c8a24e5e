// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
)

// withTwoLinks gives each node of a lab a second link.
func withTwoLinks(l *conformance.Lab, mode link.Mode) {
	l.Tune = func(c *engine.Config) {
		c.Links = append(c.Links, engine.Link{Number: 1, Local: secondAddr(c.Self), Port: 5406})
		c.Link.Mode = mode
		c.Link.MTU = 1500
		for i := range c.Nodes {
			c.Nodes[i].Addrs[1] = secondAddr(c.Nodes[i].ID)
		}
	}
	l.TwoLinks(secondAddr)
}

// A testGroup is a group in which all nodes of a lab send messages, one at a time.
type testGroup struct {
	t      *testing.T
	l      *conformance.Lab
	groups map[messaging.NodeID]messaging.Group
	count  int
	worst  time.Duration
}

func newTestGroup(t *testing.T, l *conformance.Lab) *testGroup {
	k := &testGroup{t: t, l: l, groups: map[messaging.NodeID]messaging.Group{}}
	for id := range l.Nodes {
		g, err := l.Nodes[id].Bus.Join(t.Context(), "talk")
		if err != nil {
			t.Fatal(err)
		}
		k.groups[id] = g
	}
	for _, g := range k.groups {
		conformance.Read(t, g, func(ev messaging.Event) bool { return conformance.Members(ev) == len(l.Nodes) })
	}
	return k
}

// sendFor makes the nodes take turns sending messages of the given size for the duration
// d. After each message, it waits until all nodes have received the message, and then
// pauses.
func (k *testGroup) sendFor(d, pause time.Duration, size int) {
	k.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); {
		k.count++
		from := messaging.NodeID(k.count%len(k.groups) + 1)
		body := append(fmt.Appendf(nil, "%d:", k.count), bytes.Repeat([]byte{byte(k.count)}, size)...)
		begin := time.Now()
		if err := k.groups[from].Multicast(k.t.Context(), body); err != nil {
			k.t.Fatal(err)
		}
		for id, g := range k.groups {
			ev, err := g.Next(k.t.Context())
			m, ok := ev.(*messaging.Message)
			if err != nil || !ok || !bytes.Equal(m.Body, body) {
				k.t.Fatalf("node %d read %T instead of message %d: %v", id, ev, k.count, err)
			}
		}
		k.worst = max(k.worst, time.Since(begin))
		<-time.After(pause)
	}
}

func ringOf(t *testing.T, l *conformance.Lab) messaging.RingID {
	t.Helper()
	s, err := l.Nodes[1].Bus.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s.View.Ring
}

// This test checks that a ring with two links survives faults that affect one link at a time. Three nodes send
// messages continuously. First, each link fails in turn. Then one link loses a third of its packets. Finally, each
// link fails in one direction. The ring must not change, and no message may be delayed by more than a few token
// retransmissions.
func TestRingSurvivesAlternatingLinkFailures(t *testing.T) {
	modes := map[string]link.Mode{"passive": link.Passive, "active": link.Active, "rr": link.RoundRobin}
	for _, name := range variants("passive", "active", "rr") {
		mode := modes[name]
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runLinkFaults(t, mode) })
		})
	}
}

func runLinkFaults(t *testing.T, mode link.Mode) {
	l := conformance.NewLab(t, 3)
	withTwoLinks(l, mode)
	l.Hub.Delay = 20 * time.Microsecond
	l.StartAll()
	defer l.StopAll()
	l.AwaitWhole()
	k := newTestGroup(t, l)
	k.sendFor(3*time.Second, 40*time.Millisecond, 3000)
	ring := ringOf(t, l)
	onLink := func(a netip.Addr, n int) bool {
		return slices.Contains([]netip.Addr{secondAddr(1), secondAddr(2), secondAddr(3)}, a) == (n == 1)
	}
	rng := rand.New(rand.NewPCG(7, 7))
	for _, fault := range []struct {
		name string
		drop func(src, dst netip.Addr) bool
	}{
		{"link 0 is lost", func(src, _ netip.Addr) bool { return onLink(src, 0) }},
		{"nothing is lost", nil},
		{"link 1 is lost", func(src, _ netip.Addr) bool { return onLink(src, 1) }},
		{"link 0 is lost at once", func(src, _ netip.Addr) bool { return onLink(src, 0) }},
		{"nothing is lost any more", nil},
		{"link 0 loses a third", func(src, _ netip.Addr) bool { return onLink(src, 0) && rng.IntN(3) == 0 }},
		{"link 1 loses a third instead", func(src, _ netip.Addr) bool { return onLink(src, 1) && rng.IntN(3) == 0 }},
		{"all is well", nil},
		{"link 0 from 1 to 2 and link 1 from 2 to 3", func(src, dst netip.Addr) bool {
			return src == conformance.AddrOf(1) && dst == conformance.AddrOf(2) || src == secondAddr(2) && dst == secondAddr(3)
		}},
		{"node 1 has link 0 only, node 2 both", func(src, dst netip.Addr) bool { return src == secondAddr(1) || dst == secondAddr(1) }},
	} {
		k.worst = 0
		l.Hub.SetDrop(fault.drop)
		k.sendFor(5*time.Second, 40*time.Millisecond, 3000)
		t.Logf("%s: %d messages, the slowest took %v", fault.name, k.count, k.worst)
		if now := ringOf(t, l); now != ring {
			t.Fatalf("%s: the ring went from %v to %v", fault.name, ring, now)
		}
		if k.worst >= 2*time.Second {
			t.Errorf("%s: a message took %v", fault.name, k.worst)
		}
	}
}

// This test checks that large messages are still delivered when the path MTU changes without ICMP errors. The MTU
// between node 3 and the other two nodes shrinks and grows several times. The ring must not change.
func TestLargeMessagesSurvivePathMTUChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.Hub.Delay = 50 * time.Microsecond
		l.Tune = func(c *engine.Config) {
			c.Link.MTU, c.Link.ProbeEvery = 9000, 2*time.Second
			c.Totem.MTU = 8000
		}
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		k := newTestGroup(t, l)
		k.sendFor(2*time.Second, 40*time.Millisecond, 20000)
		ring := ringOf(t, l)
		for _, step := range []struct{ mtu, ring int }{
			{1500, 1412}, {1280, 1192}, {576, 488}, {577, 488}, {1499, 1404}, {9000, 8000}, {8999, 8000}, {1459, 1352},
		} {
			k.worst = 0
			l.Hub.SetMTU(func(src, dst netip.Addr) int {
				if src == conformance.AddrOf(3) || dst == conformance.AddrOf(3) {
					return step.mtu
				}
				return 9000
			})
			k.sendFor(3*time.Second, 40*time.Millisecond, 10000)
			t.Logf("mtu %d: %d messages, the slowest took %v", step.mtu, k.count, k.worst)
			if now := ringOf(t, l); now != ring {
				t.Fatalf("mtu %d: the ring went from %v to %v", step.mtu, ring, now)
			}
			if k.worst >= time.Second {
				t.Errorf("mtu %d: a message took %v", step.mtu, k.worst)
			}
			es, err := l.Nodes[1].Bus.Cmap(t.Context(), "stats.knet.node3.link0.mtu")
			if err != nil || len(es) != 1 {
				t.Fatalf("%v, %v", es, err)
			}
			if want := fmt.Sprint(step.ring); es[0].Value != want && step.ring < 8000 {
				t.Errorf("mtu %d: packets of %s bytes, want %s", step.mtu, es[0].Value, want)
			}
		}
	})
}
