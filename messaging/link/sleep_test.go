// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/quorate/quorate/messaging"
)

const sleepToken = 900 * time.Millisecond

// A sleepingCluster is a set of link monitors that tick only when NextTick and IsTickDue require it. Packets arrive at
// once.
type sleepingCluster struct {
	cfg   Config
	cores []*Core // indexed by node ID minus 1
	now   time.Duration
	isCut bool // node 1 can neither send nor receive

	wakeups    map[time.Duration]bool // the times at which any node ticked
	lastHeard  map[[3]int]time.Duration
	longestGap time.Duration // between two packets on one link in one direction
	downAfter  []time.Duration
	downAt     map[int]time.Duration // when each node last declared a peer down
}

func newSleepingCluster(t *rapid.T) *sleepingCluster {
	links := rapid.IntRange(1, 2).Draw(t, "links")
	cfg := DefaultConfig(sleepToken)
	if links == 1 {
		cfg.Interval = LoneInterval(sleepToken)
	}
	cfg.NodeLimit, cfg.CheckLoss = NodeLimit(sleepToken, cfg), true
	cfg.MTU = rapid.SampledFrom([]int{0, 1500}).Draw(t, "mtu")
	r := &sleepingCluster{
		cfg: cfg, wakeups: map[time.Duration]bool{}, lastHeard: map[[3]int]time.Duration{}, downAt: map[int]time.Duration{},
	}
	r.cores = make([]*Core, rapid.IntRange(2, 3).Draw(t, "nodes"))
	for i := range r.cores {
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		for peer := range r.cores {
			for l := 0; l < links && peer != i; l++ {
				c.Add(messaging.NodeID(peer+1), l)
			}
		}
		c.SetMembers([]messaging.NodeID{1, 2, 3}[:len(r.cores)])
		r.cores[i] = c
		r.now += drawTime(t, "start", cfg.Tick())
		c.Tick(r.now)
	}
	r.run(time.Second + drawTime(t, "phase", 2*cfg.Interval))
	clear(r.wakeups)
	r.longestGap = 0
	return r
}

func drawTime(t *rapid.T, name string, limit time.Duration) time.Duration {
	return time.Duration(rapid.Int64Range(0, limit.Milliseconds()).Draw(t, name)) * time.Millisecond
}

func (r *sleepingCluster) run(d time.Duration) {
	for end := r.now + d; ; {
		first := 0
		for i, c := range r.cores {
			if c.NextTick() < r.cores[first].NextTick() {
				first = i
			}
		}
		if r.now = max(r.now, min(r.cores[first].NextTick(), end)); r.now == end {
			return
		}
		r.wake(first)
	}
}

func (r *sleepingCluster) wake(node int) {
	if c := r.cores[node]; c.IsTickDue(r.now) {
		r.wakeups[r.now] = true
		r.act(node, c.Tick(r.now))
	}
}

func (r *sleepingCluster) act(node int, as []Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *PeerDown:
			r.downAt[node] = r.now
			last := max(r.lastHeard[[3]int{int(a.Peer) - 1, node, 0}], r.lastHeard[[3]int{int(a.Peer) - 1, node, 1}])
			if node != 0 || len(r.cores) == 2 { // a node that loses several peers waits for the last of them
				r.downAfter = append(r.downAfter, r.now-last)
			}
		case *SendBeat:
			to, from := int(a.Peer)-1, messaging.NodeID(node+1)
			if r.isCut && (node == 0 || to == 0) {
				continue
			}
			way := [3]int{node, to, a.Link}
			r.longestGap, r.lastHeard[way] = max(r.longestGap, r.now-r.lastHeard[way]), r.now
			r.wake(to)
			r.act(to, r.cores[to].Heard(from, a.Link))
			r.act(to, r.cores[to].Beat(r.now, from, a.Link, a.Beat))
		}
	}
}

// disturb wakes random nodes for other reasons than heartbeats.
func (r *sleepingCluster) disturb(t *rapid.T) {
	for range rapid.IntRange(0, 10).Draw(t, "events") {
		r.run(drawTime(t, "pause", r.cfg.Interval))
		r.wake(rapid.IntRange(0, len(r.cores)-1).Draw(t, "node"))
	}
}

func TestHealthyNodeTicksOncePerHeartbeat(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newSleepingCluster(t)
		r.disturb(t)
		const rounds = 12
		r.run(time.Second)
		clear(r.wakeups)
		r.run(rounds * r.cfg.Interval)
		// Three groups of nodes can keep each other from sleeping for half an interval, and then never unite.
		if len(r.cores) == 2 && len(r.wakeups) > rounds+1 {
			t.Errorf("%d nodes woke up at %d different times in %d rounds of heartbeats", len(r.cores), len(r.wakeups), rounds)
		}
		if limit := r.cfg.Interval + r.cfg.Tick()/2; r.longestGap > limit {
			t.Errorf("a link was idle for %v, want at most %v", r.longestGap, limit)
		}
	})
}

func TestSleepingNodeDeclaresSilentPeerDownOnTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newSleepingCluster(t)
		r.disturb(t)
		r.isCut = true
		r.run(2 * r.cfg.NodeLimit)
		if len(r.downAfter) < len(r.cores)-1 {
			t.Fatalf("only %d of %d nodes noticed the silence", len(r.downAfter), len(r.cores))
		}
		for _, silence := range r.downAfter {
			if least, most := r.cfg.NodeLimit-r.cfg.Tick(), r.cfg.NodeLimit+r.cfg.Tick(); silence < least || silence > most {
				t.Errorf("a peer was down after %v of silence, want %v to %v", silence, least, most)
			}
		}
		// Without fencing, the others rely on the isolated node noticing the fault when they do; see ADR 5.
		for node := 1; node < len(r.cores); node++ {
			if lag, limit := r.downAt[0]-r.downAt[node], r.cfg.Interval+r.cfg.Tick(); lag > limit {
				t.Errorf("the isolated node noticed the silence %v after node %d, want at most %v", lag, node+1, limit)
			}
		}
	})
}

func TestSleepingNodesSurviveShortOutageAndCommonPause(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newSleepingCluster(t)
		r.disturb(t)
		if r.isCut = rapid.Bool().Draw(t, "outage"); r.isCut {
			r.run((sleepToken * nodeLimitPercent / 100).Truncate(r.cfg.Interval))
		} else {
			r.now += time.Minute
		}
		r.isCut = false
		r.run(2 * r.cfg.NodeLimit)
		if len(r.downAfter) > 0 {
			t.Errorf("peers were declared down after silences of %v", r.downAfter)
		}
	})
}
