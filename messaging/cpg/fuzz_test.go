// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cpg

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// checkDeliveries delivers arbitrary messages from nodes 2 and 3 to node 1. The input
// is a sequence of (sender, length, message) records.
func checkDeliveries(t testing.TB, data []byte) {
	t.Helper()
	c := New(1)
	ring, all := messaging.RingID{Rep: 1, Seq: 4}, []messaging.NodeID{1, 2, 3}
	own, err := c.Join(7, 42, "g")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range c.Regular(ring, all, []byte("x")) {
		if s, ok := a.(*Submit); ok {
			c.Deliver(1, s.Body)
		}
	}
	c.Deliver(1, own)
	for len(data) >= 2 {
		from, n := messaging.NodeID(2+data[0]%2), min(int(data[1]), len(data)-2)
		if data[0] == changeRing {
			ring.Seq += 4
			c.Transitional(all[:2])
			for _, a := range c.Regular(ring, all, nil) {
				if s, ok := a.(*Submit); ok {
					c.Deliver(1, s.Body)
				}
			}
		}
		c.Deliver(from, data[2:2+n])
		data = data[2+n:]
		checkConsistent(t, c)
	}
}

// changeRing is a special value of the sender byte in a fuzz input. It causes a ring
// change in which node 3 rejoins as a new node.
const changeRing = 0xff

// checkConsistent checks that each member is in exactly one group, and that the maps Core.groups and Core.where
// agree.
func checkConsistent(t testing.TB, c *Core) {
	t.Helper()
	members := 0
	for name, g := range c.groups {
		members += len(g.pids)
		for id := range g.pids {
			if c.where[id] != name || !slices.Contains(g.order, id) {
				t.Fatalf("member %v of group %q is indexed under %q", id, name, c.where[id])
			}
		}
		if len(g.pids) != len(g.order) || len(g.pids) == 0 {
			t.Fatalf("group %q: %d members, %d in order", name, len(g.pids), len(g.order))
		}
	}
	if members != len(c.where) {
		t.Fatalf("%d members in groups, %d are known", members, len(c.where))
	}
}

// deliverySeeds returns seed inputs that cover a synchronization round, a ring change, and a
// member that joins, sends a message and leaves.
func deliverySeeds() (out [][]byte) {
	ring := messaging.RingID{Rep: 1, Seq: 4}
	put := func(b []byte, from byte, m []byte) []byte { return append(append(b, from, byte(len(m))), m...) }
	round := put(nil, 0, encodeSync(ring, nil, []local{{1, 2, "a"}, {3, 4, "g"}}))
	round = put(round, 1, encodeSync(ring, []byte("x"), nil))
	life := put(slices.Clone(round), 0, encodeJoin(9, 1, "g"))
	life = put(life, 0, encodeMcast(kindMcast, 9, []byte("text")))
	life = put(life, 0, encodeLeave(9, messaging.ReasonLeave))
	ring.Seq += 4
	next := put(slices.Clone(round), changeRing, encodeSync(ring, nil, []local{{1, 2, "a"}}))
	return [][]byte{round, life, put(next, 0, encodeSync(ring, nil, []local{{3, 4, "g"}}))}
}

// FuzzDeliver fuzzes the ordered messages that faulty nodes could send.
func FuzzDeliver(f *testing.F) {
	for _, s := range deliverySeeds() {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data []byte) { checkDeliveries(t, data) })
}
