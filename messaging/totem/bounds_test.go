// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/quorate/quorate/internal/testkit"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem/pack"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// consecutiveIDs returns n consecutive node IDs, starting at first.
func consecutiveIDs(first messaging.NodeID, n int) (out nodeSet) {
	for i := range n {
		out = append(out, first+messaging.NodeID(i))
	}
	return out
}

// This test checks that a node's JOIN packets stay small enough for other nodes to decode, even after a faulty
// member has sent JOIN packets that list thousands of arbitrary nodes. If the node copied all of those nodes into
// its own JOIN packets, it could never join a ring again.
func TestJoinPacketsStaySmallDespiteFaultyMember(t *testing.T) {
	s := formedScript(t, 3, nil)
	c := s.cores[1]
	seq := c.ring.Seq
	for i := range 10 {
		first := messaging.NodeID(1000 * (i + 1))
		for _, j := range []*wire.Join{
			{RingSeq: seq, Proc: consecutiveIDs(first, MaxNodes), Failed: consecutiveIDs(first+500, MaxNodes)},
			{RingSeq: seq, Proc: consecutiveIDs(1, 3), Failed: consecutiveIDs(first, MaxNodes)},
		} {
			for _, a := range c.Step(s.w.Now(), &Recv{From: 3, Packet: j.Append(nil)}) {
				if send, ok := a.(*Send); ok {
					if _, err := wire.DecodeJoin(send.Packet); err != nil {
						t.Fatalf("other nodes cannot decode the resulting JOIN: %v", err)
					}
				}
			}
		}
	}
	if len(c.proc) > MaxNodes || len(c.failed) > MaxNodes {
		t.Errorf("%d candidates, %d failed", len(c.proc), len(c.failed))
	}
}

// This test checks that a node allocates no reassembly buffer for a fragment whose origin is not a member of the
// ring. A faulty sender can put any node ID in the origin field, but only members can originate messages.
func TestFragmentsFromNonMembersAreSkipped(t *testing.T) {
	s := formedScript(t, 3, nil)
	c := s.cores[1]
	var q pack.Queue
	q.Push(pack.Item{Body: make([]byte, 4<<20)})
	cut := q.Next(nil, 500)
	for i := range 1000 {
		m := wire.Mcast{Ring: c.ring, Seq: c.cur.aru + 1, Origin: messaging.NodeID(100 + i), Payload: cut}
		c.Step(s.w.Now(), &Recv{From: 3, Packet: m.Append(nil)})
	}
	if c.cur.delivered < 1000 {
		t.Fatalf("only %d packets were processed", c.cur.delivered)
	}
	if len(c.assemblies) > 3 {
		t.Errorf("%d origins have partial messages on a ring of three nodes", len(c.assemblies))
	}
}

// This test checks that a node chooses the members of the next ring fast enough to avoid a token timeout. The
// cluster has the maximum size and is split into two halves that cannot hear each other.
func TestRingSelectionIsFastInLargeClusters(t *testing.T) {
	c, err := New(DefaultConfig(1, MaxNodes))
	if err != nil {
		t.Fatal(err)
	}
	all := consecutiveIDs(1, MaxNodes)
	low, high := all[:MaxNodes/2], all[MaxNodes/2:]
	for _, n := range low {
		c.reports.update(n, high)
	}
	for _, n := range high {
		c.reports.update(n, low)
	}
	c.suspects = high
	start := testkit.Worked(t)
	got := c.connectedSubset(all)
	if !got.equal(low) {
		t.Errorf("%v stay", got)
	}
	if d := testkit.Worked(t) - start; d > c.cfg.Token/10 {
		t.Errorf("it took %v", d)
	}
}

// This test checks that the connectivity reports stay sorted by node ID when the IDs are very large. Node IDs use
// all 32 bits, so comparing two IDs by subtraction would overflow an int on some platforms.
func TestConnectivityReportsStaySortedWithLargeNodeIDs(t *testing.T) {
	var c Core
	ids := nodeSet{1, 2, 1<<31 - 1, 1 << 31, 1<<32 - 1}
	for i := range ids {
		c.reports.update(ids[len(ids)-1-i], nodeSet{7})
	}
	for i, n := range ids {
		if c.reports[i].node != n || !c.reports[i].deaf.has(7) {
			t.Fatalf("report %d belongs to node %d", i, c.reports[i].node)
		}
	}
	for _, n := range ids {
		c.reports.update(n, nil)
	}
	if len(c.reports) != 0 {
		t.Errorf("%d reports remain, want 0", len(c.reports))
	}
}

// This test compares connectedSubset with a naive implementation of the same rule. The rule repeatedly removes the
// node with the most broken connections, until no broken connection is left. On a tie, the rule removes the node
// with the highest ID.
func TestLeastConnectedNodeIsExcludedFirst(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := Core{self: 1}
		some := rapid.SliceOfNDistinct(rapid.Custom(func(t *rapid.T) messaging.NodeID {
			return messaging.NodeID(rapid.IntRange(1, 9).Draw(t, "node"))
		}), 0, 4, rapid.ID)
		deaf := map[messaging.NodeID]nodeSet{}
		for n := range messaging.NodeID(9) {
			deaf[n+1] = nodeSet(nil).union(some.Draw(t, "deaf"))
			c.reports.update(n+1, deaf[n+1])
		}
		c.suspects, deaf[1] = deaf[2], deaf[2]
		set := nodeSet(nil).union(some.Draw(t, "set")).union(nodeSet{1, 3, 5, 7})
		want := set
		for {
			worst, most := messaging.NodeID(0), 0
			for _, a := range want {
				lacks := len(want.filter(func(b messaging.NodeID) bool { return a != b && (deaf[a].has(b) || deaf[b].has(a)) }))
				if lacks > 0 && lacks >= most {
					worst, most = a, lacks
				}
			}
			if most == 0 {
				break
			}
			want = want.minus(nodeSet{worst})
		}
		if got := c.connectedSubset(set); !got.equal(want) {
			t.Fatalf("clique = %v for %v, want %v", got, set, want)
		}
	})
}
