// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

// This test checks that a three-node cluster keeps quorum when the path between nodes 1 and 3 fails in one
// direction. Both nodes can still reach node 2. The node at the receiving end of the failed path notices the
// fault, and must form a stable, quorate ring with node 2. When the path works again, all three nodes must form
// one ring.
func TestQuorumSurvivesOneWayLinkFailure(t *testing.T) {
	for _, cut := range [][2]messaging.NodeID{{1, 3}, {3, 1}} {
		synctest.Test(t, func(t *testing.T) {
			l := conformance.NewLab(t, 3)
			l.StartAll()
			defer l.StopAll()
			l.AwaitWhole()
			from, to := conformance.AddrOf(cut[0]), conformance.AddrOf(cut[1])
			l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == from && dst == to })
			<-time.After(10 * time.Second)
			excluded, stays := cut[0], cut[1]
			pair := []messaging.NodeID{min(stays, 2), max(stays, 2)}
			l.Await(stays, true, pair...)
			l.Await(2, true, pair...)
			l.Await(excluded, false, excluded)
			before, err := l.Nodes[2].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			<-time.After(2 * time.Minute)
			l.Await(2, true, pair...)
			after, err := l.Nodes[2].Bus.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if before.View.Ring != after.View.Ring {
				t.Errorf("cut %v: the ring went from %v to %v meanwhile", cut, before.View.Ring, after.View.Ring)
			}
			l.Hub.SetDrop(nil)
			if took := l.Await(excluded, true, 1, 2, 3); took > 2*time.Second {
				t.Errorf("cut %v: healed after %v", cut, took)
			}
		})
	}
}

// This test checks that a faulty node cannot separate two healthy nodes, A and B, from each other. The faulty node
// stops receiving packets from A. Half a second later, it also stops receiving packets from B. In between, the
// faulty node can report A as dead. Both A and B must keep quorum regardless of that report.
func TestFaultyNodeCannotSeparateHealthyNodes(t *testing.T) {
	for _, c := range []struct{ deaf, first, then messaging.NodeID }{{2, 3, 1}, {1, 2, 3}, {3, 1, 2}} {
		synctest.Test(t, func(t *testing.T) {
			l := conformance.NewLab(t, 3)
			l.StartAll()
			defer l.StopAll()
			l.AwaitWhole()
			deafTo := func(from ...messaging.NodeID) {
				l.Hub.SetDrop(func(src, dst netip.Addr) bool {
					return dst == conformance.AddrOf(c.deaf) &&
						slices.ContainsFunc(from, func(id messaging.NodeID) bool { return src == conformance.AddrOf(id) })
				})
			}
			<-time.After(5 * time.Second)
			deafTo(c.first)
			<-time.After(500 * time.Millisecond)
			deafTo(c.first, c.then)
			for range 1000 {
				<-time.After(10 * time.Millisecond)
				for _, id := range []messaging.NodeID{c.first, c.then} {
					if s, err := l.Nodes[id].Bus.Status(t.Context()); err != nil || !s.View.Quorate {
						t.Fatalf("node %d is deaf, and node %d has lost quorum: %v, %v", c.deaf, id, s.View, err)
					}
				}
			}
			l.Await(c.first, true, min(c.first, c.then), max(c.first, c.then))
		})
	}
}

// This test checks that a returning node does not cause the eviction of a healthy ring member. Node 1 is
// disconnected and then reconnected. Its packets reach node 3 at once, but reach node 2 only after a delay. Node 2
// must stay in the ring.
//
// Such a delay occurs when a cable is plugged in again. The kernel resolves each neighbor's address separately,
// and retries only once a second.
func TestReturningNodeDoesNotEvictMembers(t *testing.T) {
	for _, delay := range []time.Duration{1500 * time.Millisecond, 2500 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			l := conformance.NewLab(t, 3)
			l.StartAll()
			defer l.StopAll()
			l.AwaitWhole()
			returning, late := conformance.AddrOf(1), conformance.AddrOf(2)
			l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == returning || dst == returning })
			<-time.After(5 * time.Second)
			l.Await(2, true, 2, 3)

			l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == returning && dst == late })
			healed := time.AfterFunc(delay, func() { l.Hub.SetDrop(nil) })
			defer healed.Stop()
			for range 1000 {
				<-time.After(5 * time.Millisecond)
				s, err := l.Nodes[3].Bus.Status(t.Context())
				if err != nil || !s.View.Nodes[1].Member {
					t.Fatalf("node 1 reached node 2 after %v, and node 2 was evicted: %v, %v", delay, s.View, err)
				}
			}
			l.Await(1, true, 1, 2, 3)
		})
	}
}
