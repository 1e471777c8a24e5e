// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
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
)

// A sessionObserver checks the order of events that DLM relies on, as one node sees it.
type sessionObserver struct {
	t       *testing.T
	session *engine.Session
	feed    *engine.ViewFeed
	self    messaging.MemberID

	members     map[messaging.MemberID]bool
	awaitsRing  bool // a node was lost, and no ring event has followed yet
	viewedRings map[messaging.RingID]bool
	losses      int
	departures  int
	isIn        bool // the session has asked to join, and has not asked to leave since
}

// poll processes the events that have arrived.
func (o *sessionObserver) poll() {
	synctest.Wait()
	now, cancel := context.WithCancel(o.t.Context())
	cancel()
	for view, err := o.feed.Next(now); err == nil; view, err = o.feed.Next(now) {
		o.viewedRings[view.Ring] = true
	}
	for events, err := o.session.Next(now, 1); err == nil; events, err = o.session.Next(now, 1) {
		o.observe(events[0])
	}
}

func (o *sessionObserver) observe(event messaging.Event) {
	switch ev := event.(type) {
	case *messaging.Message:
		if !o.members[ev.From] {
			o.t.Errorf("%v received a message from %v, which is not a member", o.self, ev.From)
		}
	case *engine.GroupChange:
		clear(o.members)
		for i, id := range ev.Members {
			if o.members[id] = true; ev.PIDs[i] != 10*uint32(id.Node) {
				o.t.Errorf("%v has the process ID %d", id, ev.PIDs[i])
			}
		}
		if slices.ContainsFunc(ev.Left, func(c messaging.MemberChange) bool { return c.Reason == messaging.ReasonNodeDown }) {
			o.awaitsRing = true
			o.losses++
		}
	case *engine.RingChange:
		o.awaitsRing = false
		if !o.viewedRings[ev.Ring] {
			o.t.Errorf("%v got no quorum view of ring %v", o.self, ev.Ring)
		}
		for id := range o.members {
			if !slices.Contains(ev.Members, id.Node) {
				o.t.Errorf("%v learned of ring %v before the loss of %v", o.self, ev.Ring, id)
			}
		}
	case *engine.Departure:
		if !o.members[o.self] {
			o.t.Errorf("%v departed before it had joined", o.self)
		}
		clear(o.members)
		o.departures++
	}
}

func TestSessionsSeeRingsInOrderThroughPartitions(t *testing.T) {
	losses, departures := 0, 0
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for _, o := range runSessions(t, rand.New(rand.NewPCG(seed, 0))) {
					if o.awaitsRing || o.isIn != o.members[o.self] {
						t.Errorf("%v is left waiting: for a ring %t, with the members %v", o.self, o.awaitsRing, o.members)
					}
					losses, departures = losses+o.losses, departures+o.departures
				}
			})
		})
	}
	if losses == 0 || departures == 0 {
		t.Errorf("the runs had %d lost nodes and %d departures, so they prove too little", losses, departures)
	}
}

// runSessions lets a session on each of three nodes join, send and leave at random, while nodes are cut off.
func runSessions(t *testing.T, random *rand.Rand) []*sessionObserver {
	l := conformance.NewLab(t, 3)
	l.Hub.Delay = time.Millisecond
	l.StartAll()
	defer l.StopAll()
	var all []*sessionObserver
	for id := messaging.NodeID(1); id <= 3; id++ {
		o := &sessionObserver{t: t, members: map[messaging.MemberID]bool{}, viewedRings: map[messaging.RingID]bool{}}
		o.self.Node = id
		view, feed, err := l.Nodes[id].Bus.FeedViews(t.Context())
		if err == nil {
			o.session, err = l.Nodes[id].Bus.OpenSession(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		o.feed, o.viewedRings[view.Ring] = feed, true
		all = append(all, o)
	}
	for range 60 {
		o := all[random.IntN(len(all))]
		o.poll()
		var err error
		switch step := random.IntN(6); {
		case step == 0:
			alone := conformance.AddrOf(messaging.NodeID(random.IntN(5))) // two of these addresses belong to no node
			l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == alone) != (dst == alone) })
		case !o.isIn:
			if self, refused := o.session.Join("g", 10*uint32(o.self.Node)); refused == nil {
				o.poll() // the end of the previous membership
				o.self, o.isIn = self, true
			}
		case step == 1:
			o.isIn, err = false, o.session.Leave()
		default:
			err = o.session.Multicast(t.Context(), []byte("x"))
		}
		if err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Duration(random.IntN(500)) * time.Millisecond) // simulated time
	}
	l.Hub.SetDrop(nil)
	<-time.After(10 * time.Second)
	for _, o := range all {
		o.poll()
	}
	return all
}
