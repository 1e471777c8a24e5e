// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"slices"
	"testing"
	"time"
)

// killLeaderOfHalf splits four nodes into two halves, and then kills the quorum disk's leader while it is writing a
// lease renewal. It returns the unfinished write, which has not reached the disk.
func (w *simulation) killLeaderOfHalf() *Write {
	w.calm = true
	w.populate(4)
	leader := w.nodes[0]
	w.run(2 * leader.core.cfg.Failover())
	w.sides, w.seq = []int{0, 0, 1, 1}, w.seq+1
	for i := range w.nodes {
		w.announceRing(i)
	}
	w.run(time.Second)
	for leader.doing == nil || !leader.doing.lead {
		w.run(tick)
	}
	w.late = slices.DeleteFunc(w.late, func(l pendingWrite) bool { return l.w == leader.doing })
	leader.dead = true
	return leader.doing
}

func (w *simulation) runUntil(done func() bool) {
	for !done() {
		if w.run(tick); w.now > time.Minute {
			w.t.Fatalf("seed %d: timed out: %v", w.seed, w.describe())
		}
	}
}

// This test checks that a node notices the loss of the quorum disk's vote before another partition gets the vote.
// The cluster is split into {1, 2} and {3, 4}. Node 1, the leader, dies, and node 2 forms a ring alone. Node 3
// then becomes the leader.
//
// Node 2 must give up the vote before node 3 gets it. The order matters because node 2 keeps the quorum of its
// previous ring while it waits for the disk's vote.
func TestNodeLosesVoteBeforeOtherPartitionTakesOverDisk(t *testing.T) {
	runSeeds(t, 20, func(w *simulation) {
		w.killLeaderOfHalf()
		waiting, next := w.nodes[1], w.nodes[2]
		w.sides[1] = 2
		w.announceRing(1)
		w.runUntil(func() bool { return next.cast })
		if !waiting.core.decided || waiting.cast {
			t.Fatalf("seed %d: the node still waits: %v", w.seed, w.describe())
		}
	})
}

// This test checks that a node with hanging disk access loses the quorum disk's vote before another partition gets
// the vote. The cluster is split into {1, 2} and {3, 4}. Node 1, the leader, dies while it is writing a lease
// renewal. That write reaches the disk just as node 3 claims the leadership. Node 2 reads the renewal, but never
// sees node 3's claim, because node 2's next disk access hangs. Node 2 must still lose the vote before node 3 gets
// it.
func TestNodeWithHungDiskLosesVoteBeforeTakeover(t *testing.T) {
	runSeeds(t, 20, func(w *simulation) {
		late := w.killLeaderOfHalf()
		reader, next := w.nodes[1], w.nodes[2]
		w.act(reader, reader.core.Step(w.clock(reader), &Checked{Pass: false}))
		w.runUntil(func() bool { return next.core.claimed != 0 })
		copy(w.disk[late.Block*BlockSize:], late.Data)
		now := w.clock(reader)
		w.act(reader, reader.core.Step(now, &Read{Start: now, Blocks: slices.Clone(w.disk)}))
		reader.next = time.Hour
		w.runUntil(func() bool { return next.cast })
	})
}
