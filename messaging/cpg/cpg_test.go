// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cpg

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/messaging"
)

// A ringModel is a model of the ring layer: a set of partitions, each with a total order.
// It provides exactly the guarantees of extended virtual synchrony.
type ringModel struct {
	nodes   map[messaging.NodeID]*wnode
	nextSeq uint64
}

type wnode struct {
	id     messaging.NodeID
	core   *Core
	ring   *wring
	pos    int
	next   uint64              // next client
	seen   map[uint64][]string // events of each client, as text
	spans  map[uint64][]string // like the field named seen, but each view includes its ring
	joined map[uint64]bool     // clients that have asked to join and have not asked to leave
	last   map[uint64][]messaging.MemberID
	fail   func(string, ...any)
}

type wring struct {
	id      messaging.RingID
	members []messaging.NodeID
	log     []wmsg
}

type wmsg struct {
	from messaging.NodeID
	body []byte
}

func newRingModel(n int, fail func(string, ...any)) *ringModel {
	w := &ringModel{nodes: map[messaging.NodeID]*wnode{}}
	for id := messaging.NodeID(1); id <= messaging.NodeID(n); id++ {
		w.nodes[id] = w.newNode(id, fail)
	}
	return w
}

func (w *ringModel) newNode(id messaging.NodeID, fail func(string, ...any)) *wnode {
	// Like the engine, give a restarted node higher client IDs than it had before.
	next := uint64(0)
	if old := w.nodes[id]; old != nil {
		next = old.next + 1000
	}
	return &wnode{
		id: id, core: New(id), next: next, seen: map[uint64][]string{}, spans: map[uint64][]string{},
		joined: map[uint64]bool{}, last: map[uint64][]messaging.MemberID{}, fail: fail,
	}
}

func (n *wnode) run(as []Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *Submit:
			n.ring.log = append(n.ring.log, wmsg{n.id, a.Body})
		case *Deliver:
			n.seen[a.Client] = append(n.seen[a.Client], eventText(a.Event))
			if cc, ok := a.Event.(*messaging.ConfigChange); ok {
				n.check(a.Client, cc)
				n.spans[a.Client] = append(n.spans[a.Client], fmt.Sprintf("view %s %v;%v %v", cc.Ring, cc.Members, cc.Joined, cc.Left))
			} else {
				n.spans[a.Client] = append(n.spans[a.Client], eventText(a.Event))
			}
		case *Refused:
			n.fail("node %d refuses %d: %s", n.id, a.Node, a.Why)
		case *Protest:
			n.fail("node %d protests against %d: %s", n.id, a.From, a.What)
		}
	}
}

// The check method verifies a view's member list. The list must equal the previous list, plus the members that joined,
// minus the members that left.
func (n *wnode) check(client uint64, cc *messaging.ConfigChange) {
	have := slices.Clone(n.last[client])
	for _, l := range cc.Left {
		have = slices.DeleteFunc(have, func(id messaging.MemberID) bool { return id == l.Member })
	}
	if n.last[client] != nil {
		for _, j := range cc.Joined {
			have = append(have, j.Member)
		}
		slices.SortFunc(have, compareMembers)
		if !slices.Equal(have, cc.Members) {
			n.fail("node %d client %d: members %v do not follow from %v", n.id, client, cc.Members, n.last[client])
		}
	} else if !slices.Contains(cc.Members, messaging.MemberID{Node: n.id, Client: client}) {
		n.fail("node %d client %d: the first change does not include the client", n.id, client)
	}
	n.last[client] = slices.Clone(cc.Members)
}

func eventText(ev messaging.Event) string {
	switch ev := ev.(type) {
	case *messaging.Message:
		return fmt.Sprintf("msg %d/%d %s", ev.From.Node, ev.From.Client, ev.Body)
	case *messaging.ConfigChange:
		return fmt.Sprintf("view %v +%v -%v", ev.Members, ev.Joined, ev.Left)
	}
	return "?"
}

func (w *ringModel) deliver(n *wnode, upTo int) {
	for n.ring != nil && n.pos < upTo && n.pos < len(n.ring.log) {
		m := n.ring.log[n.pos]
		n.pos++
		n.run(n.core.Deliver(m.from, m.body))
	}
}

// changeRings installs one new ring for each of the given partitions. If several nodes move
// together from one ring to the next, they all deliver the same messages of the old ring
// before the change.
func (w *ringModel) changeRings(parts [][]messaging.NodeID, cut func(lo, hi int) int) {
	type move struct {
		n    *wnode
		ring *wring
	}
	var moves []move
	for _, part := range parts {
		w.nextSeq += 4
		ring := &wring{id: messaging.RingID{Rep: part[0], Seq: w.nextSeq}, members: part}
		byOld := map[*wring][]messaging.NodeID{}
		for _, id := range part {
			byOld[w.nodes[id].ring] = append(byOld[w.nodes[id].ring], id)
		}
		olds := slices.SortedFunc(maps.Keys(byOld), func(a, b *wring) int { return cmp.Compare(byOld[a][0], byOld[b][0]) })
		for _, old := range olds {
			ids := byOld[old]
			if old == nil {
				for _, id := range ids {
					moves = append(moves, move{w.nodes[id], ring})
				}
				continue
			}
			// Simulate a lost message. The nodes in ids move to the new ring together, and a message is lost only if
			// all of them lack it. Therefore choose a message that none of those nodes has sent or received. Each node
			// then delivers, in this order: the messages before the lost message, the transitional configuration, and
			// the later messages whose sender is in ids.
			gaps := []int{len(old.log)}
			lo := 0
			for _, id := range ids {
				lo = max(lo, w.nodes[id].pos)
			}
			for i := lo; i < len(old.log); i++ {
				if !slices.Contains(ids, old.log[i].from) {
					gaps = append(gaps, i)
				}
			}
			gap := gaps[cut(0, len(gaps)-1)]
			for _, id := range ids {
				n := w.nodes[id]
				w.deliver(n, gap)
				n.core.Transitional(ids)
				for i := gap; i < len(old.log); i++ {
					if m := old.log[i]; slices.Contains(ids, m.from) {
						n.run(n.core.Deliver(m.from, m.body))
					}
				}
				moves = append(moves, move{n, ring})
			}
		}
	}
	for _, m := range moves {
		m.n.ring, m.n.pos = m.ring, 0
		m.n.run(m.n.core.Regular(m.ring.id, m.ring.members, []byte(fmt.Sprint(m.n.id))))
	}
}

// loseNothing can be passed to changeRings to simulate a ring change that loses no
// message.
func loseNothing(_, _ int) int { return 0 }

func (n *wnode) join(group string) {
	n.next++
	b, err := n.core.Join(n.next, 100, group)
	if err != nil {
		n.fail("join: %v", err)
	}
	n.joined[n.next] = true
	n.ring.log = append(n.ring.log, wmsg{n.id, b})
}

// This test checks virtual synchrony: group members that see the same two consecutive views must see the same
// messages between those views. The test also checks that each view equals the previous view plus the joins and
// minus the leaves, and that all nodes of a ring end up with the same groups.
func TestVirtualSynchrony(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		count := rapid.IntRange(1, 4).Draw(t, "nodes")
		w := newRingModel(count, t.Fatalf)
		ids := make([]messaging.NodeID, count)
		for i := range ids {
			ids[i] = messaging.NodeID(i + 1)
			w.changeRings([][]messaging.NodeID{{ids[i]}}, nil)
		}
		var past []*wnode // nodes as they were before a restart
		cut := func(lo, hi int) int { return rapid.IntRange(lo, hi).Draw(t, "cut") }
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			n := w.nodes[rapid.SampledFrom(ids).Draw(t, "node")]
			what := rapid.IntRange(0, 11).Draw(t, "what")
			if what <= 5 && n.core.Syncing() {
				what = 6 // deliver a message instead, because clients cannot send during a sync
			}
			switch what {
			case 0, 1:
				n.join(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "group"))
			case 2:
				if c := lowest(n.joined); c != 0 {
					delete(n.joined, c)
					n.ring.log = append(n.ring.log, wmsg{n.id, n.core.Leave(c, messaging.ReasonLeave)})
				}
			case 3, 4, 5:
				if c := lowest(n.joined); c != 0 {
					b, _ := n.core.Multicast(c, []byte(fmt.Sprint(rapid.IntRange(0, 1<<30).Draw(t, "text"))), false)
					n.ring.log = append(n.ring.log, wmsg{n.id, b})
				}
			case 6, 7, 8, 9:
				w.deliver(n, n.pos+rapid.IntRange(1, 10).Draw(t, "deliver"))
			case 10:
				w.changeRings(split(t, ids), cut)
			case 11:
				past = append(past, n)
				w.nodes[n.id] = w.newNode(n.id, t.Fatalf)
				w.changeRings(split(t, ids), cut)
			}
		}
		w.changeRings([][]messaging.NodeID{ids}, cut)
		for range 3 { // deliveries may add to the log
			for _, id := range ids {
				w.deliver(w.nodes[id], 1<<30)
			}
		}
		for _, id := range ids {
			past = append(past, w.nodes[id])
			if w.nodes[id].core.Syncing() {
				t.Fatalf("node %d still waits", id)
			}
			if d := gocmp.Diff(w.nodes[1].core.Groups(), w.nodes[id].core.Groups()); d != "" {
				t.Fatalf("groups of 1 and %d differ:\n%s", id, d)
			}
		}
		compareIntervals(t, past)
	})
}

func lowest(set map[uint64]bool) uint64 {
	var low uint64
	for c := range set {
		if low == 0 || c < low {
			low = c
		}
	}
	return low
}

func split(t *rapid.T, ids []messaging.NodeID) [][]messaging.NodeID {
	var parts [3][]messaging.NodeID
	for _, id := range ids {
		p := rapid.IntRange(0, 2).Draw(t, "part")
		parts[p] = append(parts[p], id)
	}
	return slices.DeleteFunc(parts[:], func(p []messaging.NodeID) bool { return len(p) == 0 })
}

// compareIntervals checks virtual synchrony: if two clients saw the same two consecutive
// views, they must have seen the same messages between those views.
//
// Two clients have seen the same first view if its ring and members match. The Joined and Left lists of the first view
// are ignored, because the two sides of a merge get different lists.
//
// The second view counts as the same only if its Joined and Left lists match too. For example,
// two nodes can separate and merge again before a synchronization round ends. Both nodes then
// report the same members, but each node reports that its peer left and rejoined. The lists
// differ, so the two nodes may have seen different messages.
func compareIntervals(t *rapid.T, nodes []*wnode) {
	type span struct{ from, to string }
	between := map[span]string{}
	for _, n := range nodes {
		for _, events := range n.spans {
			from, msgs := "", ""
			for _, e := range events {
				if !strings.HasPrefix(e, "view") {
					msgs += e + "\n"
					continue
				}
				k := span{from, e}
				if old, ok := between[k]; ok && from != "" && old != msgs {
					t.Fatalf("between %s and %s:\n%s---\n%s", from, e, old, msgs)
				}
				between[k] = msgs
				from, _, _ = strings.Cut(e, ";")
				msgs = ""
			}
		}
	}
}

func TestMembershipChangeIsDeliveredBeforeMessagesFromTheNewMember(t *testing.T) {
	w := newRingModel(2, t.Fatalf)
	ids := []messaging.NodeID{1, 2}
	w.changeRings([][]messaging.NodeID{{1}}, nil)
	w.changeRings([][]messaging.NodeID{{2}}, nil)
	w.nodes[1].join("g")
	w.deliver(w.nodes[1], 9)
	w.nodes[2].join("g")
	w.deliver(w.nodes[2], 9)
	w.changeRings([][]messaging.NodeID{ids}, loseNothing)
	w.deliver(w.nodes[1], 9)
	b, _ := w.nodes[1].core.Multicast(1, []byte("early"), false) // sent while node 2 is still synchronizing
	w.nodes[1].ring.log = append(w.nodes[1].ring.log, wmsg{1, b})
	w.deliver(w.nodes[1], 9)
	w.deliver(w.nodes[2], 9)
	want := []string{
		"view [{2 1}] +[{{2 1} 1}] -[]",
		"view [{1 1} {2 1}] +[{{1 1} 4}] -[]",
		"msg 1/1 early",
	}
	if d := gocmp.Diff(want, w.nodes[2].seen[1]); d != "" {
		t.Error(d)
	}
	w.changeRings([][]messaging.NodeID{{2}}, loseNothing)
	w.deliver(w.nodes[2], 9)
	want = append(want, "view [{2 1}] +[] -[{{1 1} 3}]")
	if d := gocmp.Diff(want, w.nodes[2].seen[1]); d != "" {
		t.Error(d)
	}
}

// This test checks that an invalid sync message does not stall the ring. All nodes, including the sender, must
// refuse the message at the same point in the total order. The ring then continues without the sender.
func TestAllNodesRejectInvalidSyncMessage(t *testing.T) {
	ring, other, ids := messaging.RingID{Rep: 1, Seq: 8}, messaging.RingID{Rep: 1, Seq: 4}, []messaging.NodeID{1, 2, 3}
	good := func(id messaging.NodeID) []byte {
		return encodeSync(ring, []byte{byte(id)}, []local{{uint64(id), 1, "g"}})
	}
	for name, says := range map[string][][]byte{
		"cut off":                {good(3)[:len(good(3))-1]},
		"empty":                  {nil},
		"of an unknown kind":     {{99, 1, 2}},
		"for another ring":       {encodeSync(other, nil, nil)},
		"told twice":             {good(3), good(3)},
		"after a message":        {encodeMcast(kindMcast, 3, []byte("x")), good(3)},
		"bad, then good":         {{kindSync}, good(3)},
		"good, then a message":   {good(3), encodeJoin(4, 1, "g")},
		"bad, and many messages": {{kindSync}, {kindSync}, encodeMcast(kindMcast, 3, make([]byte, 1000))},
	} {
		for _, self := range ids {
			c := New(self)
			c.Regular(ring, ids, nil)
			out := c.Deliver(1, good(1))
			for _, b := range says {
				out = append(out, c.Deliver(3, b)...)
			}
			out = append(out, c.Deliver(2, good(2))...)
			r, ok := (*Refused)(nil), len(out) == 1
			if ok {
				r, ok = out[0].(*Refused)
			}
			if !ok || r.Node != 3 || r.Why == "" {
				t.Errorf("%s: node %d answers %v", name, self, out)
			}
			if !c.Syncing() {
				t.Errorf("%s: the round of node %d has ended", name, self)
			}
			if self == 3 {
				continue
			}
			next := messaging.RingID{Rep: 1, Seq: 12}
			c.Transitional(ids[:2])
			c.Regular(next, ids[:2], nil)
			for _, id := range ids[:2] {
				c.Deliver(id, encodeSync(next, nil, []local{{uint64(id), 1, "g"}}))
			}
			if _, members := c.Count(); c.Syncing() || members != 2 {
				t.Errorf("%s: without the member node %d has %d members, syncing %v", name, self, members, c.Syncing())
			}
		}
	}
}

func TestInvalidGroupNamesAndOversizedMessagesAreRejected(t *testing.T) {
	c := New(1)
	for _, name := range []string{"", strings.Repeat("x", MaxName+1)} {
		if _, err := c.Join(1, 1, name); err == nil {
			t.Errorf("joined a group with a name of %d bytes", len(name))
		}
	}
	if _, err := c.Multicast(1, make([]byte, messaging.MaxMessage+1), false); err == nil {
		t.Error("an oversized message was accepted")
	}
}

// This test checks that a client that leaves is removed completely, even if its node has sent an inconsistent sync
// message. The sync message of node 2 lists one client as a member of two groups. The client then leaves, and must
// not remain in either group.
func TestClientListedInTwoGroupsIsRemovedFromBoth(t *testing.T) {
	ring := messaging.RingID{Rep: 1, Seq: 4}
	c := New(1)
	c.Regular(ring, []messaging.NodeID{1, 2}, nil)
	c.Deliver(1, encodeSync(ring, nil, nil))
	c.Deliver(2, encodeSync(ring, nil, []local{{7, 1, "a"}, {7, 1, "b"}}))
	c.Deliver(2, encodeLeave(7, messaging.ReasonLeave))
	if groups, members := c.Count(); groups != 0 || members != 0 {
		t.Errorf("%d members of %d groups are left", members, groups)
	}
}

// seeds returns a message of each kind.
func seeds() [][]byte {
	return [][]byte{
		encodeJoin(7, 42, "crmd"), encodeLeave(7, messaging.ReasonLeave), encodeMcast(kindMcast, 7, []byte("x")), encodeMcast(kindPacked, 7, []byte("x")),
		encodeSync(messaging.RingID{Rep: 1, Seq: 9}, []byte("votes"), []local{{1, 2, "a"}, {3, 4, "b"}}),
	}
}

// FuzzDecode checks that no input panics and that decoded messages survive a round
// trip.
func FuzzDecode(f *testing.F) {
	for _, b := range seeds() {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) { checkDecode(t, b) })
}

func checkDecode(t testing.TB, b []byte) {
	t.Helper()
	m, err := decode(b)
	if err != nil {
		return
	}
	var again []byte
	switch m.kind {
	case kindJoin:
		again = encodeJoin(m.client, m.pid, m.group)
	case kindLeave:
		again = encodeLeave(m.client, m.reason)
	case kindMcast, kindPacked:
		again = encodeMcast(m.kind, m.client, m.body)
	case kindSync:
		again = encodeSync(m.ring, m.body, m.locals)
	case kindService:
		return
	}
	m2, err := decode(again)
	if err != nil || fmt.Sprint(m) != fmt.Sprint(m2) {
		t.Fatalf("%v, %v, %v", m, m2, err)
	}
}
