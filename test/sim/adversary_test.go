// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
)

// An adversary drops specific packets while a ring recovers from a disturbance, such as a membership change.
// Random loss would rarely hit these packets, because a recovery involves very few packets. A packet is identified
// by its number, counted from the start of the disturbance.
type adversary struct {
	disturb disturbance
	lost    []int
	late    time.Duration // delay the packets by this much; 0 drops them
}

// A disturbance is the situation in which a test drops packets: the formation of a ring, normal operation, or a
// membership change.
type disturbance struct {
	nodes int
	what  string
}

var disturbances = []disturbance{
	{3, "form"},
	{3, "steady"},
	{3, "crash 1"},
	{3, "crash 3"},
	{3, "restart 1"},
	{3, "restart 2"},
	{3, "leave 2"},
	{3, "merge"},
	{3, "flap"},
	{2, "form"},
	{2, "steady"},
	{2, "crash 2"},
	{2, "restart 1"},
	{2, "leave 2"},
	{2, "merge"},
	{2, "flap"},
}

func (a adversary) String() string {
	return fmt.Sprintf("%d nodes, %s, losing packets %v, late %v", a.disturb.nodes, a.disturb.what, a.lost, a.late)
}

// run runs the scenario and returns any violations. It also returns how many packets were sent before the ring became
// stable.
func (a adversary) run() ([]string, int) {
	n := a.disturb.nodes
	cfg := totem.DefaultConfig(1, n)
	cfg.Token, cfg.MTU, cfg.MaxMessages = 300*time.Millisecond, 300, 3
	c := newCluster(7, n, cfg)
	c.maxSteps = 100_000
	c.net.SetFaults(sim.Faults{MinDelay: 200 * time.Microsecond, MaxDelay: 200 * time.Microsecond})
	var seen *int
	if a.disturb.what == "form" {
		seen = a.startDropping(c)
	}
	for _, n := range c.nodes {
		n.start(false)
	}
	if !c.w.Run(c.w.Now()+5*time.Second, func() bool { return c.failed() || c.isOneRing() }) || c.failed() {
		return []string{"the initial ring did not form"}, 0
	}
	if a.disturb.what == "merge" {
		c.net.Partition([]int{0, 1, 1}[:n])
		c.w.Run(c.w.Now()+2*time.Second, c.failed)
		c.net.Heal()
	}
	for i, n := range c.nodes {
		for range 2 + i {
			n.submit(200)
		}
		c.w.Run(c.w.Now()+300*time.Microsecond, c.failed)
	}
	if a.disturb.what != "form" {
		seen = a.startDropping(c)
	}
	for i, n := range c.nodes {
		n.submit(150 + i) // make sure that packets are in flight during the disturbance
	}
	c.w.Run(c.w.Now()+2*time.Millisecond, c.failed)
	a.inject(c)
	settled := func() bool { return c.failed() || (c.isOneRing() && c.isDrained()) }
	c.w.Run(c.w.Now()+time.Millisecond, c.failed)
	ok := c.w.Run(c.w.Now()+10*time.Second, settled)
	c.check.expect("one ring after the faults", ok, "%s", c.describe())
	c.check.finish()
	if ok {
		c.check.checkAllDelivered()
	}
	return c.check.faults, *seen
}

// startDropping starts counting packets and dropping the chosen ones.
func (a adversary) startDropping(c *cluster) *int {
	seen, next := 0, 0
	c.net.Drop = func(from, to int, packet []byte) bool {
		seen++
		if next == len(a.lost) || a.lost[next] != seen-1 {
			return false
		}
		next++
		if a.late > 0 {
			c.w.After(a.late, func() { c.nodes[to].host.Do(func() { c.net.Recv(from, to, packet) }) })
		}
		return true
	}
	return &seen
}

func (a adversary) inject(c *cluster) {
	suspects := func(dead int) {
		for _, n := range c.nodes {
			if n.index != dead {
				n.host.After(time.Millisecond, func() { n.step(&totem.SuspectDown{Nodes: []messaging.NodeID{c.nodes[dead].id}}) })
			}
		}
	}
	what := a.disturb.what
	switch what {
	case "crash 1", "crash 2", "crash 3":
		i := int(what[6] - '1')
		c.nodes[i].crash()
		suspects(i)
	case "restart 1", "restart 2":
		n := c.nodes[what[8]-'1']
		n.crash()
		n.start(false)
	case "leave 2":
		c.nodes[1].leave()
	case "flap":
		n := c.nodes[1]
		c.nodes[0].step(&totem.SuspectDown{Nodes: []messaging.NodeID{n.id}})
	}
}

// isDrained reports whether all running nodes have empty send queues and keep no messages for
// retransmission.
func (c *cluster) isDrained() bool {
	for _, n := range c.nodes {
		if !n.host.Up() {
			continue
		}
		if st := n.core.Stats(); st.QueuedMessages > 0 || st.Unreleased > 0 {
			return false
		}
	}
	return true
}

// tripleLossPercent returns how many of the ways to lose three packets the test tries, as a percentage. The test always
// covers all losses of one or two packets.
func tripleLossPercent(t *testing.T) int {
	percent := 5
	if !tier.IsFull() {
		percent = 1
	}
	if v := os.Getenv("QUORATE_SIM_DEPTH"); v != "" {
		n, err := strconv.Atoi(v)
		if err != nil || n < 0 || n > 100 {
			t.Fatalf("QUORATE_SIM_DEPTH=%q: want a percentage", v)
		}
		percent = n
	}
	return percent
}

// A lossSweep tests all combinations of lost packets for one kind of disturbance.
type lossSweep struct {
	t       *testing.T
	d       disturbance
	percent int
	// These fields count the runs with one, two or three lost packets, the runs with
	// delayed packets, and the failed runs.
	singles, pairs, triples, late, bad atomic.Int64
}

// runWithLosses runs the scenario with one combination of lost packets. It returns the number of
// packets that were sent until the ring was stable.
func (s *lossSweep) runWithLosses(count *atomic.Int64, late time.Duration, lost ...int) int {
	count.Add(1)
	a := adversary{s.d, lost, late}
	faults, packets := a.run()
	if len(faults) > 0 {
		s.bad.Add(1)
		s.t.Errorf("%v:\n  %.600s", a, faults[0])
	}
	return packets
}

// sweepFrom tests the loss of packet i, both alone and together with the loss of one or two later packets. Losing a
// packet changes which packets are sent afterward. Before it picks another packet to drop, sweepFrom therefore runs the
// scenario with the losses chosen so far, to see which packets follow. It ignores packets that are sent after the ring
// has become stable, because losing those packets makes no difference.
func (s *lossSweep) sweepFrom(i int) {
	n := s.runWithLosses(&s.singles, 0, i)
	for late := 500 * time.Microsecond; late < 20*time.Millisecond; late = late * 3 / 2 {
		s.runWithLosses(&s.late, late, i)
	}
	for j := i + 1; j < n && uint64(s.bad.Load()) < maxFailures(); j++ {
		m := s.runWithLosses(&s.pairs, 0, i, j)
		s.runWithLosses(&s.late, 3*time.Millisecond, i, j)
		for k := j + 1; k < m && uint64(s.bad.Load()) < maxFailures(); k++ {
			if (i*31+j*17+k*7)%100 < s.percent {
				s.runWithLosses(&s.triples, 0, i, j, k)
			}
		}
	}
}

// TestRingRecoversFromEveryPacketLoss checks that a ring recovers from a disturbance, such as a membership change,
// no matter which packets are lost during the recovery. The test drops each single packet, each pair of packets
// and some triples. With QUORATE_SIM_DEPTH=100, it drops all triples. The test also delays single packets and
// pairs instead of dropping them.
func TestRingRecoversFromEveryPacketLoss(t *testing.T) {
	percent := tripleLossPercent(t)
	step := int64(1)
	if !tier.IsFull() {
		step = 6
	}
	total := int64(0)
	for _, d := range disturbances {
		s := &lossSweep{t: t, d: d, percent: percent}
		_, packets := adversary{d, nil, 0}.run()
		var next atomic.Int64
		var wg sync.WaitGroup
		for range runtime.GOMAXPROCS(0) {
			wg.Go(func() {
				for i := int(next.Add(step) - step); i < packets && uint64(s.bad.Load()) < maxFailures(); i = int(next.Add(step) - step) {
					s.sweepFrom(i)
				}
			})
		}
		wg.Wait()
		runs := s.singles.Load() + s.pairs.Load() + s.triples.Load() + s.late.Load()
		total += runs
		t.Logf("%d nodes, %s: the ring is stable after %d packets; tested the loss of %d single packets, "+
			"%d pairs and %d triples, and %d delays", d.nodes, d.what, packets,
			s.singles.Load(), s.pairs.Load(), s.triples.Load(), s.late.Load())
		if s.bad.Load() > 0 && maxFailures() == 1 {
			return
		}
	}
	t.Logf("%d runs", total)
}
