// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

const manyGroups = 5000

// joinMany makes a node join many groups.
func joinMany(t testing.TB, l *conformance.Lab, id messaging.NodeID) []messaging.Group {
	t.Helper()
	out := make([]messaging.Group, manyGroups)
	for i := range out {
		g, err := l.Nodes[id].Bus.Join(t.Context(), fmt.Sprintf("group %d", i))
		if err != nil {
			t.Fatal(err)
		}
		out[i] = g
	}
	return out
}

// expectOneEvent expects exactly one event from each group, and checks the event with f.
func expectOneEvent(t testing.TB, groups []messaging.Group, f func(messaging.Event) bool) {
	t.Helper()
	for i, g := range groups {
		ev, err := g.Next(t.Context())
		if err != nil || !f(ev) {
			t.Fatalf("group %d: %+v, %v", i, ev, err)
		}
	}
}

// isChange reports whether ev is a membership change that results in the given number of members. The arguments
// "joined" and "left" give the expected reasons. A nonzero reason means that exactly one member must have joined or
// left, respectively, with that reason. A reason of 0 means that the corresponding list must be empty.
func isChange(ev messaging.Event, members int, joined, left messaging.Reason) bool {
	cc, ok := ev.(*messaging.ConfigChange)
	if !ok || len(cc.Members) != members {
		return false
	}
	reason := func(cs []messaging.MemberChange) messaging.Reason {
		if len(cs) == 1 {
			return cs[0].Reason
		}
		return messaging.Reason(len(cs)) * 100
	}
	return reason(cc.Joined) == joined && reason(cc.Left) == left
}

// This test checks membership changes in 5,000 groups, each of which has one member on each of three nodes. Each
// group must see exactly one change for each of these events: a member joins, a node fails, and the failed node
// returns.
func TestMembershipChangesWithManyGroups(t *testing.T) {
	tier.RequireFull(t)
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		groups := map[messaging.NodeID][]messaging.Group{}
		for id := messaging.NodeID(1); id <= 3; id++ {
			groups[id] = joinMany(t, l, id)
			for before := messaging.NodeID(1); before <= id; before++ {
				expectOneEvent(t, groups[before], func(ev messaging.Event) bool { return isChange(ev, int(id), messaging.ReasonJoin, 0) })
			}
		}
		for i, g := range groups[2] {
			if err := g.Multicast(t.Context(), fmt.Appendf(nil, "%d", i)); err != nil {
				t.Fatal(err)
			}
		}
		for id := messaging.NodeID(1); id <= 3; id++ {
			n := 0
			expectOneEvent(t, groups[id], func(ev messaging.Event) bool {
				m, ok := ev.(*messaging.Message)
				n++
				return ok && m.From.Node == 2 && string(m.Body) == fmt.Sprint(n-1)
			})
		}
		begin := time.Now()
		l.Kill(3)
		for id := messaging.NodeID(1); id <= 2; id++ {
			expectOneEvent(t, groups[id], func(ev messaging.Event) bool { return isChange(ev, 2, 0, messaging.ReasonNodeDown) })
		}
		if took := time.Since(begin); took > 2*time.Second {
			t.Errorf("the death is known to all groups after %s", took)
		}
		l.Hub.SetDrop(nil)
		l.Start(3)
		l.Await(3, true, 1, 2, 3)
		back := joinMany(t, l, 3)
		for id := messaging.NodeID(1); id <= 2; id++ {
			expectOneEvent(t, groups[id], func(ev messaging.Event) bool { return isChange(ev, 3, messaging.ReasonJoin, 0) })
		}
		expectOneEvent(t, back, func(ev messaging.Event) bool { return isChange(ev, 3, messaging.ReasonJoin, 0) })
		// Partition node 3 and then reconnect it. Its members must leave with the reason NodeDown
		// and rejoin with the reason NodeUp.
		cut := conformance.AddrOf(3)
		l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == cut) != (dst == cut) })
		l.Await(3, false, 3)
		l.Await(1, true, 1, 2)
		expectOneEvent(t, back, func(ev messaging.Event) bool {
			cc, ok := ev.(*messaging.ConfigChange)
			return ok && len(cc.Members) == 1 && len(cc.Left) == 2 && cc.Left[0].Reason == messaging.ReasonNodeDown
		})
		l.Hub.SetDrop(nil)
		l.Await(1, true, 1, 2, 3)
		expectOneEvent(t, groups[1], func(ev messaging.Event) bool { return isChange(ev, 2, 0, messaging.ReasonNodeDown) })
		expectOneEvent(t, groups[1], func(ev messaging.Event) bool { return isChange(ev, 3, messaging.ReasonNodeUp, 0) })
	})
}

// This test checks that a receiver that never reads its events is removed from its group without delaying the
// other members. The group has a sender on node 1, and two receivers on node 2, one of which is stalled. The
// remaining members must be told that the stalled receiver has left.
func TestSlowReaderIsDisconnectedWithoutDelayingOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 2)
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2)
		l.Await(2, true, 1, 2)
		join := func(id messaging.NodeID) messaging.Group {
			g, err := l.Nodes[id].Bus.Join(t.Context(), "g")
			if err != nil {
				t.Fatal(err)
			}
			return g
		}
		sender, reader, sleeper := join(1), join(2), join(2)
		conformance.Read(t, sender, func(ev messaging.Event) bool { return conformance.Members(ev) == 3 })
		conformance.Read(t, reader, func(ev messaging.Event) bool { return conformance.Members(ev) == 3 })
		const count = 150_000 // more than a queue holds
		var wg sync.WaitGroup
		wg.Go(func() {
			for n := range count {
				if err := sender.Multicast(t.Context(), fmt.Appendf(nil, "%d", n)); err != nil {
					t.Error(err)
					return
				}
			}
		})
		follow := func(g messaging.Group, who string) {
			next, gone := 0, false
			for next < count || !gone {
				ev, err := g.Next(t.Context())
				if err != nil {
					t.Errorf("%s: %v", who, err)
					return
				}
				switch ev := ev.(type) {
				case *messaging.Message:
					if string(ev.Body) != fmt.Sprint(next) {
						t.Errorf("%s: message %q, want %d", who, ev.Body, next)
						return
					}
					next++
				case *messaging.ConfigChange:
					gone = isChange(ev, 2, 0, messaging.ReasonProcDown) && ev.Left[0].Member == sleeper.Self()
					if !gone || next == 0 || next == count {
						t.Errorf("%s: after %d messages %+v", who, next, ev)
					}
				}
			}
		}
		begin := time.Now()
		wg.Go(func() { follow(sender, "sender") })
		wg.Go(func() { follow(reader, "reader") })
		wg.Wait()
		t.Logf("%d messages in %s of the bubble's time", count, time.Since(begin))
		if _, err := sleeper.Next(t.Context()); !errors.Is(err, messaging.ErrCutOff) {
			t.Errorf("Next of the disconnected member returned %v", err)
		}
		if err := sleeper.Multicast(t.Context(), []byte("x")); !errors.Is(err, messaging.ErrCutOff) {
			t.Errorf("Multicast of the disconnected member returned: %v", err)
		}
		join(2) // join again
		conformance.Read(t, sender, func(ev messaging.Event) bool { return isChange(ev, 3, messaging.ReasonJoin, 0) })
	})
}

// BenchmarkManyGroups measures how fast a one-node cluster joins 5,000 groups and delivers messages to them. The
// node uses an in-process network.
func BenchmarkManyGroups(b *testing.B) {
	l := conformance.NewLab(b, 1)
	l.StartAll()
	defer l.StopAll()
	l.Await(1, true, 1)
	begin := time.Now()
	groups := joinMany(b, l, 1)
	expectOneEvent(b, groups, func(ev messaging.Event) bool { return conformance.Members(ev) == 1 })
	joins := manyGroups / time.Since(begin).Seconds()
	body := make([]byte, 100)
	b.ResetTimer()
	for n := 0; n < b.N; n += manyGroups {
		part := groups[:min(manyGroups, b.N-n)]
		for _, g := range part {
			if err := g.Multicast(b.Context(), body); err != nil {
				b.Fatal(err)
			}
		}
		expectOneEvent(b, part, func(ev messaging.Event) bool { _, ok := ev.(*messaging.Message); return ok })
	}
	b.ReportMetric(joins, "joins/s")
}
