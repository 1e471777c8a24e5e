// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestDiskRecordEncodingAndValidation(t *testing.T) {
	r := record{Kind: kindSlot, Pass: true, Node: 1<<32 - 1, Boot: 7, Seq: 9, List: 3, RingRep: 1, RingSeq: 1 << 40}
	r.Members.set(0)
	r.Evicted.set(MaxNodes - 1)
	b := r.encode("debian")
	got, ok, err := decode(b, kindSlot, "debian")
	if d := cmp.Diff(r, got); d != "" || !ok || err != nil {
		t.Errorf("%s, %v, %v", d, ok, err)
	}
	torn := slices.Concat(b[:512], make([]byte, BlockSize-512))
	for name, x := range map[string]struct {
		b    []byte
		want error
	}{
		"torn":          {torn, ErrTorn},
		"other cluster": {r.encode("ubuntu"), ErrForeign},
		"other data":    {bytes.Repeat([]byte("x"), BlockSize), ErrForeign},
		"other place":   {(&record{Kind: kindLeader}).encode("debian"), ErrTorn},
		"blank":         {make([]byte, BlockSize), nil},
	} {
		if _, ok, err := decode(x.b, kindSlot, "debian"); ok || !errors.Is(err, x.want) {
			t.Errorf("%s: %v, %v", name, ok, err)
		}
	}
	if blank, err := CheckHeader(make([]byte, BlockSize), "c"); !blank || err != nil {
		t.Errorf("blank disk: %v, %v", blank, err)
	}
	if blank, err := CheckHeader(Header("c"), "c"); blank || err != nil {
		t.Errorf("own disk: %v, %v", blank, err)
	}
	if _, err := CheckHeader(Header("d"), "c"); !errors.Is(err, ErrForeign) {
		t.Errorf("another cluster's disk: %v", err)
	}
}

// A simNode is a simulated node with a drifting clock.
type simNode struct {
	core  *Core
	id    uint32
	rate  float64
	next  time.Duration // time of its next action, on its own clock
	start time.Duration
	queue []*Write // writes to perform before the next read
	doing *Write
	fail  bool
	image []byte // result of the read in progress
	cast  bool
	ring  [2]uint64
	dead  bool
}

// A simulation is a simulated disk, its nodes and their partitions.
type simulation struct {
	t     *testing.T
	rand  *rand.Rand
	seed  uint64
	now   time.Duration
	disk  []byte
	nodes []*simNode
	sides []int
	seq   uint64
	calm  bool
	odds  int // each kind of fault has a probability of about 1/odds
	late  []pendingWrite
}

// A pendingWrite is a disk write in flight. It reaches the disk at its scheduled time, even if the
// writer has stopped waiting for it.
type pendingWrite struct {
	at time.Duration
	w  *Write
	n  int // bytes written; less than a block for a torn write
}

const (
	tick     = 10 * time.Millisecond
	interval = 100 * time.Millisecond
)

// randomBetween returns a random number in [least, most].
func (w *simulation) randomBetween(least, most int) int { return least + w.rand.IntN(most-least+1) }

// runSeeds runs a simulation with many seeds. QUORATE_SEED selects one seed,
// and QUORATE_SEEDS sets the number of seeds.
func runSeeds(t *testing.T, count uint64, f func(w *simulation)) {
	first := uint64(0)
	if s := os.Getenv("QUORATE_SEED"); s != "" {
		_, _ = fmt.Sscan(s, &first)
		count = 1
	}
	if s := os.Getenv("QUORATE_SEEDS"); s != "" {
		_, _ = fmt.Sscan(s, &count)
	}
	for seed := first; seed < first+count && !t.Failed(); seed++ {
		w := &simulation{t: t, rand: rand.New(rand.NewPCG(seed, 7)), seed: seed}
		w.odds = []int{50, 100, 200}[w.randomBetween(0, 2)]
		f(w)
	}
}

func (w *simulation) populate(n int) {
	w.disk, w.sides, w.seq = make([]byte, (firstSlot+n)*BlockSize), make([]int, n), 4
	copy(w.disk, Header("c"))
	var ids []uint32
	for i := range n {
		ids = append(ids, uint32(10*(i+1)))
	}
	for i, id := range ids {
		s := &simNode{id: id, rate: 1 + float64(w.randomBetween(-5, 5))/1000}
		s.core = New(Config{Node: id, Nodes: ids, Cluster: "c", Boot: uint64(i + 1), Interval: interval, Misses: 8})
		s.next = time.Duration(w.randomBetween(0, 100)) * time.Millisecond
		w.nodes = append(w.nodes, s)
		w.announceRing(i)
	}
}

func (w *simulation) clock(s *simNode) time.Duration { return time.Duration(float64(w.now) * s.rate) }

// announceRing tells a node which ring it is currently in.
func (w *simulation) announceRing(i int) {
	s := w.nodes[i]
	ev := &Ring{Seq: w.seq*8 + uint64(w.sides[i])}
	for j := range w.sides {
		if w.sides[j] == w.sides[i] {
			ev.Members = append(ev.Members, uint32(10*(j+1)))
		}
	}
	ev.Rep = ev.Members[0]
	if ring := [2]uint64{uint64(ev.Rep), ev.Seq}; ring != s.ring {
		s.ring = ring
	} else {
		return
	}
	s.cast = false
	w.act(s, s.core.Step(w.clock(s), ev))
}

func (w *simulation) act(s *simNode, as []Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *Write:
			s.queue = append(s.queue, a)
		case *Vote:
			if [2]uint64{uint64(a.Rep), a.Seq} == s.ring {
				s.cast = a.Cast
			}
		}
	}
}

// delay returns a random duration for a disk operation.
func (w *simulation) delay(what string) time.Duration {
	if w.calm {
		return tick
	}
	// Most simulated disk operations must be fast. With a disk that is always slow, the nodes never elect a leader, and
	// the test never checks how a leader handles the injected faults.
	switch k := w.randomBetween(0, w.odds-1); k {
	case 1, 2, 3:
		return time.Duration(k) * 80 * time.Millisecond
	case 4, 5, 6:
		return time.Duration(k-3) * 700 * time.Millisecond
	}
	return tick
}

// stepNode performs a node's next action if it is due.
func (w *simulation) stepNode(s *simNode) {
	if s.dead {
		return
	}
	now := w.clock(s)
	if at, ok := s.core.Deadline(); ok && now >= at {
		w.act(s, s.core.Step(now, &Ticked{}))
	}
	if now < s.next {
		return
	}
	switch {
	case s.doing != nil:
		var err error
		if s.fail {
			err = errors.New("input/output error")
		}
		done := s.doing
		s.doing = nil
		w.act(s, s.core.Step(now, &Wrote{Write: done, Start: s.start, Err: err}))
		w.startNextWrite(s, now)
	case s.image != nil:
		b := s.image
		s.image = nil
		w.act(s, s.core.Step(now, &Read{Start: s.start, Blocks: b}))
		w.startNextWrite(s, now)
	default:
		s.start = now
		s.image = slices.Clone(w.disk)
		s.next = now + w.delay("read")
	}
}

// startNextWrite starts the node's next write, or makes the node wait for the next cycle.
func (w *simulation) startNextWrite(s *simNode, now time.Duration) {
	if len(s.queue) == 0 {
		s.next = now + interval
		return
	}
	s.doing, s.queue = s.queue[0], s.queue[1:]
	s.start = now
	d := w.delay("write")
	s.next = now + d
	s.fail = !w.calm && w.randomBetween(0, w.odds*3/4) == 1
	l := pendingWrite{at: w.now + time.Duration(w.randomBetween(0, int(d/time.Millisecond)))*time.Millisecond, w: s.doing, n: BlockSize}
	if !w.calm && w.randomBetween(0, w.odds*3/4) == 1 {
		l.n = 512
	}
	if s.fail {
		if w.randomBetween(0, 1) == 1 {
			return
		}
		l.at = w.now + time.Duration(w.randomBetween(0, 3000))*time.Millisecond
	}
	w.late = append(w.late, l)
}

// applyDueWrites completes the pending writes whose time has come, by copying their data to the
// disk.
func (w *simulation) applyDueWrites() {
	w.late = slices.DeleteFunc(w.late, func(l pendingWrite) bool {
		if w.now < l.at {
			return false
		}
		copy(w.disk[l.w.Block*BlockSize:], l.w.Data[:l.n])
		return true
	})
}

// check verifies that at most one partition has the vote. It ignores nodes that have not
// learned of their current ring yet.
func (w *simulation) check() {
	side := -1
	for i, s := range w.nodes {
		if !s.cast || s.dead || s.ring[1]/8 != w.seq {
			continue
		}
		if side >= 0 && w.sides[i] != side {
			w.t.Fatalf("seed %d: at %v two sides have the vote: %v", w.seed, w.now, w.describe())
		}
		side = w.sides[i]
	}
}

func (w *simulation) describe() (out []string) {
	for i, s := range w.nodes {
		out = append(out, fmt.Sprintf("node %d side %d ring %v cast %v leading %v evicted %v leader %d of ring %d seen %v ago until %v",
			s.id, w.sides[i], s.ring, s.cast, s.core.leading,
			s.core.evicted, s.core.leader.rec.Node, s.core.leader.rec.RingSeq, w.clock(s)-s.core.leader.since, s.core.trustedUntil()-w.clock(s)))
	}
	return out
}

// injectFault changes the partitions, changes a node's heuristics, or pauses a node.
func (w *simulation) injectFault() {
	i := w.randomBetween(0, len(w.nodes)-1)
	switch w.randomBetween(0, 5) {
	case 0:
		for j := range w.sides {
			w.sides[j] = w.randomBetween(0, 1)
		}
		w.seq++
		if w.randomBetween(0, 1) == 0 {
			for j := range w.nodes {
				w.announceRing(j)
			}
		}
	case 1, 2, 3:
		w.announceRing(i)
	case 4:
		s := w.nodes[i]
		w.act(s, s.core.Step(w.clock(s), &Checked{Pass: (w.randomBetween(0, 1) == 1)}))
	case 5:
		w.pause(w.nodes[i])
	}
}

// pause stops a node's process for a while. Writes in progress still reach the disk.
func (w *simulation) pause(s *simNode) {
	for range w.randomBetween(1, 200) {
		w.now += tick
		w.applyDueWrites()
		for _, o := range w.nodes {
			if o != s {
				w.stepNode(o)
			}
		}
		was := s.cast
		s.cast = false // a paused node cannot act on its vote
		w.check()
		s.cast = was
	}
	if at, ok := s.core.Deadline(); ok && w.clock(s) >= at {
		w.act(s, s.core.Step(w.clock(s), &Ticked{}))
	}
}

func (w *simulation) run(d time.Duration) {
	for end := w.now + d; w.now < end; w.now += tick {
		w.applyDueWrites()
		for _, s := range w.nodes {
			w.stepNode(s)
		}
		w.check()
	}
}

// This test checks that at most one partition has the disk's vote, whatever faults occur. In the simulation, disk
// writes can be slow, fail or complete only partly. Nodes can be partitioned or paused, and their heuristics can
// fail.
func TestAtMostOnePartitionGetsDiskVote(t *testing.T) {
	runSeeds(t, 300, func(w *simulation) {
		w.populate(w.randomBetween(2, 4))
		for range w.randomBetween(1, 40) {
			w.run(time.Duration(w.randomBetween(0, 3000)) * time.Millisecond)
			for range w.randomBetween(1, 4) {
				w.injectFault()
				w.check()
			}
		}
	})
}

// This test injects random faults and then stops injecting them. Within about three times Config.Failover, all
// nodes of exactly one partition must have the disk's vote.
func TestLeaderIsElectedAfterFaultsEnd(t *testing.T) {
	runSeeds(t, 100, func(w *simulation) {
		w.populate(w.randomBetween(2, 4))
		for range w.randomBetween(0, 10) {
			w.run(time.Duration(w.randomBetween(0, 1500)) * time.Millisecond)
			w.injectFault()
		}
		w.calm = true
		for i, s := range w.nodes {
			w.announceRing(i)
			w.act(s, s.core.Step(w.clock(s), &Checked{Pass: true}))
		}
		// Allow time for three things: hung operations must end, an outnumbered leader
		// must step down, and a new leader must take over.
		w.run(4*time.Second + 3*w.nodes[0].core.cfg.Failover())
		side := -1
		for i, s := range w.nodes {
			if s.core.leading {
				side = w.sides[i]
			}
		}
		for i, s := range w.nodes {
			if s.cast != (w.sides[i] == side) {
				t.Fatalf("seed %d: not exactly the leader's side has the vote: %v", w.seed, w.describe())
			}
		}
	})
}

// This test kills the quorum disk's leader in a two-node cluster. The surviving node must get the vote within
// Config.Failover, but not before the dead leader's lease has expired.
func TestSurvivorGetsVoteAfterLeaseExpires(t *testing.T) {
	runSeeds(t, 50, func(w *simulation) {
		w.populate(2)
		w.calm = true
		cfg := &w.nodes[0].core.cfg
		w.run(2 * cfg.Failover())
		if !w.nodes[0].cast || !w.nodes[1].cast || !w.nodes[0].core.leading {
			t.Fatalf("no leader: %v", w.describe())
		}
		w.nodes[0].dead = true
		w.sides[1], w.seq = 1, w.seq+1
		w.announceRing(1)
		died := w.now
		w.run(cfg.leaseDuration() - 2*interval)
		if w.nodes[1].cast {
			t.Fatalf("node 2 has the vote %v after the death of the leader, whose lease is %v", w.now-died, cfg.leaseDuration())
		}
		w.run(cfg.Failover() - cfg.leaseDuration() + 3*interval)
		if !w.nodes[1].cast {
			t.Fatalf("node 2 has no vote after %v", w.now-died)
		}
	})
}

// This test checks that a delayed write does not renew the lease of the quorum disk's leader after the leader has died.
// The cluster is split into {1, 2} and {3, 4}. Node 1, the leader, dies while one of its writes is in flight. Node 2
// stops reading the disk, and node 3 becomes the new leader. After that, node 1's write reaches the disk, and node 2
// resumes reading. To node 2, the write looks like a lease renewal by node 1. Node 2 must nevertheless not get the
// vote.
func TestDelayedWriteDoesNotRenewLease(t *testing.T) {
	runSeeds(t, 50, func(w *simulation) {
		w.populate(4)
		w.calm = true
		cfg := &w.nodes[0].core.cfg
		w.run(2 * cfg.Failover())
		w.sides, w.seq = []int{0, 0, 1, 1}, w.seq+1
		for i := range w.nodes {
			w.announceRing(i)
		}
		w.run(time.Second)
		dead, reader, next := w.nodes[0], w.nodes[1], w.nodes[2]
		for dead.doing == nil || !dead.doing.lead {
			w.run(tick)
		}
		late := dead.doing
		w.late = slices.DeleteFunc(w.late, func(l pendingWrite) bool { return l.w == late })
		dead.dead = true
		for !next.core.leading {
			if reader.image == nil && reader.doing == nil && w.clock(reader)+interval+3*tick-reader.core.leader.since >= cfg.takeoverDelay() {
				reader.next = w.clock(reader) + time.Hour
			}
			w.run(tick)
			if w.now > time.Minute {
				t.Fatalf("seed %d: no new leader: %v", w.seed, w.describe())
			}
		}
		w.run(4 * tick) // the new leader writes the leader block
		w.late = append(w.late, pendingWrite{at: w.now, w: late, n: BlockSize})
		reader.next = w.clock(reader)
		w.run(time.Second)
	})
}
