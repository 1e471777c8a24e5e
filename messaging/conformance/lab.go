// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conformance

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
	"github.com/quorate/quorate/messaging/transport/memnet"
)

// memRing stores the ring number in memory. It survives restarts of an engine.
type memRing struct {
	mu  sync.Mutex
	seq uint64
}

func (m *memRing) Load() (uint64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seq, nil
}

func (m *memRing) Save(seq uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seq = seq
	return nil
}

// A Lab runs engines on an in-process network.
type Lab struct {
	t     testing.TB
	Hub   *memnet.Hub
	rings map[messaging.NodeID]*memRing
	Nodes map[messaging.NodeID]*Node
	Count int
	// Tune, if set, is called before a node starts. The function may modify the node's configuration.
	Tune func(*engine.Config)
	Log  *slog.Logger

	clock  clock.Clock
	second func(messaging.NodeID) netip.Addr
}

// A Node is one of the engines that are running in a [Lab].
type Node struct {
	*engine.Engine
	cancel context.CancelFunc
	ended  chan error
	Bus    *engine.Bus
}

// TwoLinks gives each node a second address on the network.
func (l *Lab) TwoLinks(addr func(messaging.NodeID) netip.Addr) { l.second = addr }

// NewLab creates a lab of count nodes without starting them.
func NewLab(t testing.TB, count int) *Lab {
	return &Lab{
		t:     t,
		Hub:   memnet.NewHub(),
		rings: map[messaging.NodeID]*memRing{},
		Nodes: map[messaging.NodeID]*Node{},
		Count: count,
		Log:   slog.New(slog.DiscardHandler),
		clock: clock.Runtime(),
	}
}

// AddrOf returns the address of a node in a lab.
func AddrOf(id messaging.NodeID) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 9, byte(id)}) }

// TestKey creates a key from a repeated byte.
func TestKey(t testing.TB, fill byte) auth.Key {
	t.Helper()
	k, err := auth.NewKey(bytes.Repeat([]byte{fill}, auth.DefaultKey), "lab")
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// Config is the default configuration of one node of the lab.
func (l *Lab) Config(id messaging.NodeID) engine.Config {
	tc := totem.DefaultConfig(id, l.Count)
	tc.HoldForSync = true
	cfg := engine.Config{
		Self: id, Name: fmt.Sprintf("node%d", id), ClusterName: "lab", Transport: "udpu", Version: "test",
		Links: []engine.Link{{Number: 0, Local: AddrOf(id), Port: 5405}},
		Totem: tc, Link: link.DefaultConfig(tc.Token), Quorum: quorum.Config{Self: id, Votes: 1, ExpectedVotes: uint32(l.Count)},
		Key: TestKey(l.t, 1), Rand: rand.Reader, StrictSource: true,
		Clock: l.clock, Log: l.Log.With("self", id),
		Wire: func(h transport.Handler) (transport.Wire, error) {
			if l.second != nil {
				return l.Hub.Attach(h, AddrOf(id), l.second(id)), nil
			}
			return l.Hub.Attach(h, AddrOf(id)), nil
		},
	}
	cfg.Link.CheckLoss = true
	cfg.Waived = conf.Rules() // most scenarios check what protects a cluster after a risky change
	if l.rings[id] == nil {
		l.rings[id] = &memRing{}
	}
	cfg.Ring = l.rings[id]
	for n := messaging.NodeID(1); n <= messaging.NodeID(l.Count); n++ {
		cfg.Nodes = append(cfg.Nodes, engine.Node{
			ID:    n,
			Name:  fmt.Sprintf("node%d", n),
			Votes: 1,
			Addrs: map[int]netip.Addr{0: AddrOf(n)},
		})
	}
	if l.Tune != nil {
		l.Tune(&cfg)
	}
	return cfg
}

// Start runs a node.
func (l *Lab) Start(id messaging.NodeID) *Node {
	l.t.Helper()
	e, err := engine.New(l.Config(id))
	if err != nil {
		l.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &Node{Engine: e, cancel: cancel, ended: make(chan error, 1), Bus: e.Bus(uint32(id) * 100)}
	go func() { n.ended <- e.Run(ctx) }()
	l.Nodes[id] = n
	return n
}

// StartAll runs all nodes.
func (l *Lab) StartAll() {
	for id := messaging.NodeID(1); id <= messaging.NodeID(l.Count); id++ {
		l.Start(id)
	}
}

// replay replays a node's flight recording and checks that the protocol state machines
// behave as they did during the test.
func (l *Lab) replay(n *Node) {
	l.t.Helper()
	file, err := n.Bus.Recording(context.Background())
	if errors.Is(err, messaging.ErrInvalid) || errors.Is(err, messaging.ErrClosed) {
		return // recording is disabled, or the engine has stopped
	}
	rec, err := recorder.Parse(file)
	if err == nil {
		_, err = new(tape.Player).Replay(rec)
	}
	if err != nil {
		l.t.Errorf("cannot replay the recording of a node: %v", err)
	}
}

// Stop shuts a node down cleanly and waits for it.
func (l *Lab) Stop(id messaging.NodeID) {
	l.t.Helper()
	n := l.Nodes[id]
	l.replay(n)
	n.cancel()
	if err := <-n.ended; err != nil {
		l.t.Errorf("node %d: %v", id, err)
	}
	delete(l.Nodes, id)
}

// StopAll shuts all nodes down cleanly.
func (l *Lab) StopAll() {
	for id := messaging.NodeID(1); id <= messaging.NodeID(l.Count); id++ {
		if l.Nodes[id] != nil {
			l.Stop(id)
		}
	}
}

// Kill simulates a power loss. It drops all of a node's packets and then stops the
// node.
func (l *Lab) Kill(id messaging.NodeID) {
	dead := AddrOf(id)
	l.Hub.SetDrop(func(src, dst netip.Addr) bool { return src == dead || dst == dead })
	l.Stop(id)
}

// Await waits until a node's view has the given members and quorum state, and returns
// how long that took.
func (l *Lab) Await(id messaging.NodeID, quorate bool, members ...messaging.NodeID) time.Duration {
	l.t.Helper()
	begin := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	w, err := l.Nodes[id].Bus.WatchQuorum(ctx)
	if err != nil {
		l.t.Fatal(err)
	}
	defer w.Close()
	for {
		v, err := w.Next(ctx)
		if err != nil {
			l.t.Fatalf("node %d never saw a view with members %v and quorate=%v: %v; the last view was %+v",
				id, members, quorate, err, v)
		}
		var have []messaging.NodeID
		for _, n := range v.Nodes {
			if n.Member {
				have = append(have, n.ID)
			}
		}
		if v.Quorate == quorate && fmt.Sprint(have) == fmt.Sprint(members) {
			return time.Since(begin)
		}
	}
}

// AwaitWhole waits until all running nodes are one quorate ring.
func (l *Lab) AwaitWhole() {
	l.t.Helper()
	all := slices.Sorted(maps.Keys(l.Nodes))
	for _, id := range all {
		l.Await(id, true, all...)
	}
}

// Read reads a group's events until f returns true. It fails the test after three minutes. The
// timeout is this long because some tests first fill a queue, which is slow on a busy machine.
func Read(t testing.TB, g messaging.Group, f func(messaging.Event) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	for {
		ev, err := g.Next(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if f(ev) {
			return
		}
	}
}

// Members returns the number of members in a configuration change, or -1 for other
// events.
func Members(ev messaging.Event) int {
	if cc, ok := ev.(*messaging.ConfigChange); ok {
		return len(cc.Members)
	}
	return -1
}
