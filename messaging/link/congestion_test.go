// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A slowNetwork is a simulated network that connects link monitors. Each node sends through one queue that drains
// at a fixed bit rate, and no packet is lost.
type slowNetwork struct {
	cores     map[messaging.NodeID]*Core
	perByte   time.Duration
	latency   time.Duration
	now       time.Duration
	busyUntil map[messaging.NodeID]time.Duration
	queued    []queuedBeat

	longestWait time.Duration // the longest time that a packet has spent in a queue
	smallestMTU int           // the smallest path MTU that any node has assumed
}

type queuedBeat struct {
	*SendBeat
	from    messaging.NodeID
	arrival time.Duration
}

const slowNetworkSize = 5

func newSlowNetwork(t *testing.T, bitsPerSecond int, latency time.Duration) *slowNetwork {
	n := &slowNetwork{
		cores:       map[messaging.NodeID]*Core{},
		perByte:     8 * time.Second / time.Duration(bitsPerSecond),
		latency:     latency,
		busyUntil:   map[messaging.NodeID]time.Duration{},
		smallestMTU: MaxMTU,
	}
	cfg := DefaultConfig(1100 * time.Millisecond)
	cfg.MTU, cfg.CheckLoss = 1500, true
	for id := messaging.NodeID(1); id <= slowNetworkSize; id++ {
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		for peer := messaging.NodeID(1); peer <= slowNetworkSize; peer++ {
			if peer != id {
				c.Add(peer, 0)
			}
		}
		n.cores[id] = c
	}
	return n
}

// send adds the heartbeats that a node's actions request to that node's send queue. It ignores all other actions.
func (n *slowNetwork) send(from messaging.NodeID, actions []Action) {
	for _, a := range actions {
		if b, ok := a.(*SendBeat); ok {
			n.busyUntil[from] = max(n.busyUntil[from], n.now) + time.Duration(max(int(b.Size), smallBeat))*n.perByte
			n.longestWait = max(n.longestWait, n.busyUntil[from]-n.now)
			n.queued = append(n.queued, queuedBeat{b, from, n.busyUntil[from] + n.latency})
		}
	}
}

func (n *slowNetwork) run(d time.Duration) {
	for end := n.now + d; n.now < end; n.now += time.Millisecond {
		queued := n.queued
		n.queued = nil
		for _, q := range queued {
			if q.arrival > n.now {
				n.queued = append(n.queued, q)
			}
		}
		for _, q := range queued {
			if c := n.cores[q.Peer]; q.arrival <= n.now {
				n.send(q.Peer, c.Heard(q.from, 0))
				n.send(q.Peer, c.Beat(n.now, q.from, 0, q.Beat))
			}
		}
		for id := messaging.NodeID(1); id <= slowNetworkSize; id++ {
			if c := n.cores[id]; n.now%c.cfg.Tick() < time.Millisecond {
				n.send(id, c.Tick(n.now))
				for _, s := range c.States() {
					n.smallestMTU = min(n.smallestMTU, s.MTU)
				}
			}
		}
	}
}

// This test checks that path MTU probes do not congest a slow link. A link monitor must not treat a probe as lost
// while the probe is merely waiting in a queue. Otherwise, the monitor would repeat the probe and search for the
// MTU again, and the additional probes would keep the queue full permanently.
func TestProbesDoNotCongestSlowLinks(t *testing.T) {
	for name, tc := range map[string]struct {
		bitsPerSecond int
		latency       time.Duration
	}{
		"1 Mbit/s":               {1_000_000, 0},
		"a round trip of 300 ms": {10_000_000, 150 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSlowNetwork(t, tc.bitsPerSecond, tc.latency)
			n.run(5 * time.Second)
			n.busyUntil[1] = n.now + 500*time.Millisecond // Node 1 sends a large message.
			n.run(5 * time.Second)
			if n.smallestMTU < baseMTU {
				t.Errorf("a path MTU fell to %d although no packet was lost", n.smallestMTU)
			}
			if n.longestWait > 700*time.Millisecond {
				t.Errorf("a packet waited for %v", n.longestWait)
			}
			for id, c := range n.cores {
				for _, s := range c.States() {
					if size, settled := c.MTU(s.Peer, 0); size != 1500 || !settled || !c.Up(s.Peer) {
						t.Errorf("node %d: the MTU to node %d is %d, settled=%v, up=%v", id, s.Peer, size, settled, c.Up(s.Peer))
					}
				}
			}
		})
	}
}
