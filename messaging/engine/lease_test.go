// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/quorum"
)

// viewLog records the times at which a node's quorum view changed.
type viewLog struct {
	mu  sync.Mutex
	all []viewChange // guarded by mu
}

type viewChange struct {
	at      time.Time
	quorate bool
	members int
}

func watchViews(ctx context.Context, n *conformance.Node) *viewLog {
	m := &viewLog{}
	w, err := n.Bus.WatchQuorum(ctx)
	if err != nil {
		return m
	}
	go func() {
		for {
			v, err := w.Next(ctx)
			if err != nil {
				return
			}
			count := 0
			for _, x := range v.Nodes {
				if x.Member {
					count++
				}
			}
			m.mu.Lock()
			m.all = append(m.all, viewChange{time.Now(), v.Quorate, count})
			m.mu.Unlock()
		}
	}()
	return m
}

// findFirst returns the earliest matching change at or after the given time.
func (m *viewLog) findFirst(from time.Time, so func(viewChange) bool) (viewChange, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.all, func(x viewChange) bool { return !x.at.Before(from) && so(x) })
	if i < 0 {
		return viewChange{}, false
	}
	return m.all[i], true
}

// measurePartition separates node 3 from nodes 1 and 2, and returns two durations that are measured from that
// moment. The first is the time until node 3 loses quorum. The second is the time until node 1 has a quorate view
// without node 3.
func measurePartition(t *testing.T, lease time.Duration) (lost, acted time.Duration) {
	t.Helper()
	l := conformance.NewLab(t, 3)
	l.Tune = func(c *engine.Config) { c.Lease = lease }
	l.StartAll()
	defer l.StopAll()
	l.AwaitWhole()
	time.Sleep(3 * time.Second) // the ring is idle during this simulated time
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	one, three := watchViews(ctx, l.Nodes[1]), watchViews(ctx, l.Nodes[3])
	synctest.Wait()
	cut := time.Now()
	alone := conformance.AddrOf(3)
	l.Hub.SetDrop(func(src, dst netip.Addr) bool { return (src == alone) != (dst == alone) })
	l.Await(3, false, 3)
	l.Await(1, true, 1, 2)
	synctest.Wait()
	x, ok := three.findFirst(cut.Add(1), func(m viewChange) bool { return !m.quorate })
	y, there := one.findFirst(cut.Add(1), func(m viewChange) bool { return m.quorate && m.members == 2 })
	if !ok || !there {
		t.Fatalf("node 3: %+v, node 1: %+v", three.all, one.all)
	}
	return x.at.Sub(cut), y.at.Sub(cut)
}

// This test checks the order of events under a quorum lease. A partitioned node must lose quorum before the other nodes
// see a membership that excludes the partitioned node.
func TestIsolatedNodeLosesQuorumBeforePeersReact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, lease := range []time.Duration{700 * time.Millisecond, 1200 * time.Millisecond, 3 * time.Second} {
			lost, acted := measurePartition(t, lease)
			t.Logf("lease %v: node 3 lost quorum after %v, the others acted after %v", lease, lost, acted)
			if lost > acted {
				t.Errorf("lease %v: node 3 was quorate until %v after the cut, the others acted from %v on", lease, lost, acted)
			}
		}
	})
}

// This test checks that the quorum lease does not expire while the ring is idle. It also checks that, when a node
// leaves cleanly, the other nodes do not wait for that node's lease to expire.
func TestLeaseDoesNotDelayHealthyRing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 3)
		l.Tune = func(c *engine.Config) { c.Lease = 900 * time.Millisecond }
		l.StartAll()
		defer l.StopAll()
		l.AwaitWhole()
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		m := watchViews(ctx, l.Nodes[1])
		time.Sleep(time.Minute) // simulated time
		if x, bad := m.findFirst(time.Time{}, func(m viewChange) bool { return !m.quorate }); bad {
			t.Errorf("an idle ring lost its lease: %+v", x)
		}
		l.Stop(3)
		if d := l.Await(1, true, 1, 2); d > 200*time.Millisecond {
			t.Errorf("a clean leave took %v", d)
		}
	})
}

// manualArbiter is a fake quorum device. It records the views that the engine passes to it, and
// votes only when the test tells it to.
type manualArbiter struct {
	views chan engine.ArbiterView
	poll  chan engine.Poll
}

func (a *manualArbiter) Observe(v engine.ArbiterView)   { a.views <- v }
func (a *manualArbiter) Entries() []messaging.CmapEntry { return nil }
func (a *manualArbiter) Run(ctx context.Context, poll engine.Poll) error {
	a.poll <- poll
	<-ctx.Done()
	return nil
}

// This test makes one of two nodes fail. The surviving node must not report the membership change until the quorum
// device has answered or timed out.
func TestMembershipChangeWaitsForQuorumDevice(t *testing.T) {
	for _, tc := range []struct {
		name    string
		answers bool
		cast    bool
		want    bool
	}{{"yes", true, true, true}, {"no", true, false, false}, {"silence", false, false, false}} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				devices := map[messaging.NodeID]*manualArbiter{}
				l := conformance.NewLab(t, 2)
				l.Tune = func(c *engine.Config) {
					d := &manualArbiter{make(chan engine.ArbiterView, 1000), make(chan engine.Poll, 1)}
					devices[c.Self] = d
					c.Quorum.Device = quorum.Device{Name: "Qdevice", Votes: 1}
					c.Quorum.ExpectedVotes = 3
					c.Device = engine.DeviceConfig{Arbiter: d, Timeout: time.Hour, SyncTimeout: 20 * time.Second}
				}
				l.StartAll()
				defer l.StopAll()
				l.Await(1, true, 1, 2)
				ctx := context.Background()
				poll := <-devices[1].poll
				s, err := l.Nodes[1].Bus.Status(ctx)
				if err != nil {
					t.Fatal(err)
				}
				if err := poll(ctx, s.View.Ring, true); err != nil {
					t.Fatal(err)
				}
				m := watchViews(ctx, l.Nodes[1])
				synctest.Wait()
				cut := time.Now()
				l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src != dst })
				time.Sleep(10 * time.Second) // simulated time; more than enough for a new ring to form
				if x, ok := m.findFirst(cut.Add(1), func(viewChange) bool { return true }); ok {
					t.Fatalf("the change is visible before the device has answered: %+v", x)
				}
				var ring messaging.RingID
				for len(devices[1].views) > 0 {
					ring = (<-devices[1].views).Ring
				}
				if tc.answers {
					if err := poll(ctx, ring, tc.cast); err != nil {
						t.Fatal(err)
					}
				}
				d := l.Await(1, tc.want, 1)
				if tc.answers && d > time.Second || !tc.answers && d < 5*time.Second {
					t.Errorf("it took %v", d)
				}
			})
		})
	}
}

// blockingArbiter is a fake quorum device that blocks the engine, to imitate a paused process.
type blockingArbiter struct{ hold chan chan struct{} }

func (s *blockingArbiter) Entries() []messaging.CmapEntry               { return nil }
func (s *blockingArbiter) Run(ctx context.Context, _ engine.Poll) error { <-ctx.Done(); return nil }
func (s *blockingArbiter) Observe(engine.ArbiterView) {
	select {
	case until := <-s.hold:
		<-until
	default:
	}
}

// This test pauses a daemon for longer than its quorum lease. Afterwards, the daemon must not report quorum, even if
// its timers have not fired yet.
func TestDaemonLosesQuorumAfterLongPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &blockingArbiter{make(chan chan struct{}, 1)}
		l := conformance.NewLab(t, 2)
		l.Tune = func(c *engine.Config) {
			c.Lease = 900 * time.Millisecond
			c.Quorum.ExpectedVotes = 2
			if c.Self == 1 {
				c.Device = engine.DeviceConfig{Arbiter: s, Timeout: time.Hour, SyncTimeout: time.Second}
			}
		}
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1, 2)
		now := func() bool {
			w, err := l.Nodes[1].Bus.WatchQuorum(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = w.Close() }()
			v, err := w.Next(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return v.Quorate
		}
		until := make(chan struct{})
		s.hold <- until
		go func() { _ = l.Nodes[1].Bus.SetExpectedVotes(t.Context(), 2) }() // makes the engine call Observe
		time.Sleep(500 * time.Millisecond)                                  // simulated time
		if !now() {
			t.Error("not quorate within the lease")
		}
		time.Sleep(time.Second)
		if now() {
			t.Error("quorate after the lease, though nobody renewed it")
		}
		close(until)
		l.Await(1, true, 1, 2)
	})
}
