// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qnet"
	"github.com/quorate/quorate/messaging/qnetd"
	"github.com/quorate/quorate/messaging/transport"
)

// A witness is an in-memory arbitration server. It passes messages between the state machines of the server and its
// clients.
type witness struct {
	mu     sync.Mutex
	began  time.Time
	core   *qnetd.Core
	last   qnetd.Client
	inbox  map[qnetd.Client][]qdevice.Event
	silent map[messaging.NodeID]bool // nodes whose path to the server drops everything
}

func newWitness() *witness {
	return &witness{
		began: time.Now(), core: qnetd.New(qnetd.Config{TLS: qnet.TLSUnsupported}, 0),
		inbox: map[qnetd.Client][]qdevice.Event{}, silent: map[messaging.NodeID]bool{},
	}
}

func (w *witness) cut(ids ...messaging.NodeID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range ids {
		w.silent[id] = true
	}
}

// step passes an event from a node to the server. It drops the event if the test has disconnected that node from
// the server.
func (w *witness) step(from messaging.NodeID, ev qnetd.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.silent[from] {
		return
	}
	if o, ok := ev.(*qnetd.Opened); ok {
		w.inbox[o.Client] = []qdevice.Event{&qdevice.Connected{}}
	}
	for _, a := range w.core.Step(time.Since(w.began), ev) {
		switch a := a.(type) {
		case *qnetd.Send:
			w.inbox[a.Client] = append(w.inbox[a.Client], &qdevice.Received{Message: a.Message})
		case *qnetd.Close:
			w.inbox[a.Client] = append(w.inbox[a.Client], &qdevice.Disconnected{Reason: a.Reason})
		}
	}
}

// attach adds an arbitration client to a node's configuration. The client uses the lms algorithm and the default
// timers.
func (w *witness) attach(c *engine.Config) {
	cfg := qdevice.Config{
		Node: uint32(c.Self), Cluster: "lab", Algorithm: qnet.LMS, TieBreaker: qnet.TieBreaker{Mode: qnet.Lowest},
		TLS: qnet.TLSUnsupported, Connect: 8 * time.Second, Heartbeat: 2 * time.Second,
	}
	for _, n := range c.Nodes {
		cfg.Nodes = append(cfg.Nodes, uint32(n.ID))
	}
	c.Device.Arbiter = &witnessClient{w: w, id: c.Self, core: qdevice.New(cfg)}
}

// A witnessClient is an in-memory arbitration client. It drives a qdevice.Core in the same way as
// package qdevice/client.
type witnessClient struct {
	w    *witness
	id   messaging.NodeID
	core *qdevice.Core
	conn qnetd.Client
	view atomic.Pointer[engine.ArbiterView]
	seen engine.ArbiterView
}

func (c *witnessClient) Observe(v engine.ArbiterView)   { c.view.Store(&v) }
func (c *witnessClient) Entries() []messaging.CmapEntry { return nil }

// The events method returns the view changes and the server messages that have arrived since the method was last
// called.
func (c *witnessClient) events() (out []qdevice.Event) {
	if v := c.view.Load(); v != nil && v.Stalled {
		out = append(out, &qdevice.Stalled{})
	} else if v != nil && v.Ring.Seq != 0 {
		var members []uint32
		for _, id := range v.Members {
			members = append(members, uint32(id))
		}
		out = append(out, &qdevice.Ring{ID: qnet.RingID{Node: uint32(v.Ring.Rep), Seq: v.Ring.Seq}, Members: members})
		if v.Ring != c.seen.Ring || v.Quorate != c.seen.Quorate {
			out = append(out, &qdevice.Quorum{Quorate: v.Quorate, WaitForAll: v.WaitForAll, Members: members})
		}
		c.seen = *v
	}
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if !c.w.silent[c.id] {
		out = append(out, c.w.inbox[c.conn]...)
	}
	delete(c.w.inbox, c.conn)
	return append(out, &qdevice.Ticked{})
}

func (c *witnessClient) Run(ctx context.Context, poll engine.Poll) error {
	var vote *qdevice.Vote
	give := func() {
		if vote != nil {
			_ = poll(ctx, messaging.RingID{Rep: messaging.NodeID(vote.Ring.Node), Seq: vote.Ring.Seq}, vote.Cast)
		}
	}
	tick, again := time.NewTicker(20*time.Millisecond), time.NewTicker(conf.DefaultDeviceTimeout/2)
	defer tick.Stop()
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			c.w.step(c.id, &qnetd.Closed{Client: c.conn, Orderly: true})
			return nil
		case <-again.C:
			give()
		case <-tick.C:
		}
		c.w.step(0, &qnetd.Ticked{})
		for _, ev := range c.events() {
			for _, a := range c.core.Step(time.Since(c.w.began), ev) {
				switch a := a.(type) {
				case *qdevice.Vote:
					vote = a
					give()
				case *qdevice.Dial:
					c.w.mu.Lock()
					c.w.last++
					c.conn = c.w.last
					c.w.mu.Unlock()
					c.w.step(c.id, &qnetd.Opened{Client: c.conn})
				case *qdevice.Send:
					c.w.step(c.id, &qnetd.Received{Client: c.conn, Message: a.Message})
				case *qdevice.HangUp:
					c.w.step(c.id, &qnetd.Closed{Client: c.conn, Orderly: true})
				}
			}
		}
	}
}

const lmsDevice = "device {\nmodel: net\nnet {\nhost: 192.0.2.100\nalgorithm: lms\n}\n}"

// This test checks that a node drops the arbitration server's vote when the node loses its
// connection to the server. Nodes 1 and 2 are partitioned from each other, and the server
// votes for node 1. Node 1 then loses its connection, and the server moves the vote to node 2.
// If node 1 kept the vote, both nodes would be quorate.
//
// The test enables wait_for_all to show that this option alone does not prevent the split brain. That option affects
// only a node that has lost quorum, and node 2 might never lose quorum. With a quorum lease, node 2 postpones counting
// its votes until node 1's lease has expired, and the server's vote can reach node 2 during that wait.
func TestNodeDropsVoteAfterLosingArbitrationServer(t *testing.T) {
	withControl(t, func(t *testing.T, lease bool) {
		options := "wait_for_all: 1\n"
		if lease {
			options += "lease: 6000\n"
		}
		w := newWitness()
		l := votingLab(t, 2, options+lmsDevice, w.attach)
		splitInto(l, side{1}, side{2})
		time.Sleep(2 * time.Second)
		w.cut(1)
		requireOneQuorateSide(t, l, side{1}, side{2})
	})
}

// This test checks that a node regains quorum after a reload has restarted its arbitration client. Node 2 is shut
// down, and node 1 keeps quorum with the arbitration server's vote. A reload then changes a setting of the quorum
// device, which restarts the client on node 1.
func TestQuorumReturnsAfterQuorumDeviceRestart(t *testing.T) {
	withControl(t, func(t *testing.T, replaced bool) {
		w := newWitness()
		l := votingLab(t, 2, "wait_for_all: 1\n"+lmsDevice, func(c *engine.Config) {
			w.attach(c)
			c.Device.Key = "old"
			onReload(c, func(next *engine.Config) {
				w.attach(next)
				if replaced {
					next.Device.Key = "new"
				}
			})
		})
		l.Stop(2)
		l.Await(1, true, 1)
		time.Sleep(5 * time.Second)
		if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		s, err := l.Nodes[1].Bus.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if v := s.View; !v.Quorate {
			t.Errorf("a minute after the reload, node 1 has %d of %d votes and no quorum", v.TotalVotes, v.ExpectedVotes)
		}
	})
}

// onReload lets a node reload its configuration with the given changes.
func onReload(c *engine.Config, change func(*engine.Config)) {
	next := *c
	c.Read = func(context.Context) (*engine.Draft, error) {
		change(&next)
		bind := netip.AddrPortFrom(next.Links[0].Local, next.Links[0].Port)
		return &engine.Draft{
			Config: next, Wire: []transport.LinkConfig{{Bind: bind}}, Publish: func() error { return nil },
			Compare: func(messaging.NodeID, []byte) []string { return nil },
		}, nil
	}
}

// A scriptedArbiter is a fake quorum device. The test decides when the device votes and when the vote expires.
type scriptedArbiter struct {
	view    atomic.Pointer[engine.ArbiterView]
	poll    atomic.Pointer[engine.Poll]
	expired atomic.Bool
}

func (a *scriptedArbiter) Observe(v engine.ArbiterView)   { a.view.Store(&v) }
func (a *scriptedArbiter) Entries() []messaging.CmapEntry { return nil }
func (a *scriptedArbiter) VoteExpired() bool              { return a.expired.Load() }
func (a *scriptedArbiter) Run(ctx context.Context, poll engine.Poll) error {
	a.poll.Store(&poll)
	<-ctx.Done()
	return nil
}

func (a *scriptedArbiter) vote(t *testing.T, cast bool) {
	t.Helper()
	if err := (*a.poll.Load())(t.Context(), a.view.Load().Ring, cast); err != nil {
		t.Fatal(err)
	}
}

// scriptedLab starts two nodes, each with a fake quorum device that has granted its vote. It returns the cluster and
// node 1's device. If the test reloads the configuration, the devices are replaced with ones that never vote.
func scriptedLab(t *testing.T, options string) (*conformance.Lab, *scriptedArbiter) {
	t.Helper()
	devices := map[messaging.NodeID]*scriptedArbiter{1: {}, 2: {}}
	l := votingLab(t, 2, options+lmsDevice, func(c *engine.Config) {
		c.Device.Arbiter, c.Device.Key, c.Device.Timeout = devices[c.Self], "old", time.Hour
		onReload(c, func(next *engine.Config) { next.Device.Arbiter, next.Device.Key = &scriptedArbiter{}, "new" })
	})
	devices[1].vote(t, true)
	devices[2].vote(t, true)
	return l, devices[1]
}

// leaveWithTheVote stops node 2, and makes the quorum device vote for node 1. It then waits until node 1 is
// quorate alone.
func leaveWithTheVote(t *testing.T, l *conformance.Lab, device *scriptedArbiter) {
	t.Helper()
	l.Stop(2)
	time.Sleep(time.Second)
	// The new ring takes longer if node 2 stops while the ring is still forming after another change. A vote for an
	// earlier ring would not count.
	for deadline := time.Now().Add(10 * time.Second); len(device.view.Load().Members) > 1 && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
	device.vote(t, true)
	l.Await(1, true, 1)
}

func isQuorate(t *testing.T, l *conformance.Lab, id messaging.NodeID) bool {
	t.Helper()
	s, err := l.Nodes[id].Bus.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s.View.Quorate
}

// This test checks that a node drops the vote of a quorum device when a reload replaces the device. The stopped
// device does not renew the vote, so another partition could get the vote.
func TestNodeDropsVoteOfReplacedQuorumDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, device := scriptedLab(t, "")
		leaveWithTheVote(t, l, device)
		if _, err := l.Nodes[1].Bus.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		if isQuorate(t, l, 1) {
			t.Error("node 1 keeps the vote of the old device")
		}
		device.vote(t, true)
		if isQuorate(t, l, 1) {
			t.Error("node 1 accepts a late vote of the old device")
		}
	})
}

// This test checks that an expired vote does not count toward quorum, even if the quorum device has not withdrawn
// the vote yet. When the daemon resumes from a pause, a client might read the quorum view before the device's
// goroutine runs again.
func TestQuorumEndsAsSoonAsDeviceVoteExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, device := scriptedLab(t, "")
		device.expired.Store(true)
		if !isQuorate(t, l, 1) {
			t.Error("both nodes together need the device")
		}
		device.expired.Store(false)
		leaveWithTheVote(t, l, device)
		device.expired.Store(true)
		if isQuorate(t, l, 1) {
			t.Error("node 1 is quorate with an expired vote")
		}
		// The call to Await starts a quorum watch. The watch first reports a loss of quorum, because the device's
		// vote has expired. The vote is renewed a second later, and the watch must then report that quorum is
		// back.
		time.AfterFunc(time.Second, func() { device.expired.Store(false) })
		l.Await(1, true, 1)
	})
}

// This test checks that a node loses quorum as soon as the quorum device withdraws its vote, even while the node
// is waiting for a quorum lease to expire. After a split, node 1 waits for node 2's lease to expire. During that
// wait, the device grants its vote to node 1 and then withdraws the vote.
func TestNodeWaitingForALeaseLosesQuorumIfTheDeviceWithdrawsItsVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, device := scriptedLab(t, "lease: 20000\n")
		splitInto(l, side{1}, side{2})
		time.Sleep(5 * time.Second)
		device.vote(t, true)
		if !isQuorate(t, l, 1) {
			t.Fatal("node 1 has lost quorum although it has the vote")
		}
		device.vote(t, false)
		if isQuorate(t, l, 1) {
			t.Error("node 1 keeps the quorum of the previous ring")
		}
	})
}
