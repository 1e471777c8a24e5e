// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
)

// grownCluster creates a cluster, adds nodes to it one at a time, and sends a write to the
// newest node. It checks that the write is acknowledged only if enough of the original nodes
// have stored the longer node list. It returns the cluster with all nodes powered off.
//
// The arguments "from" and "to" are the original and final numbers of nodes. The argument
// "failing" is the number of an original node whose disk fails. The disk fails before the
// nodes are added if failsBefore is set, and afterward otherwise.
func grownCluster(t *testing.T, from, to, failing int, failsBefore bool) *simCluster {
	w := newSimCluster(t, 1, to)
	w.quiet = true
	original := []int{1, 2, 3}[:from]
	w.coldStart(original, original...)
	w.commit(w.nodes[0], 1)
	if from == 3 {
		w.crash(w.nodes[2]) // Node 3 is switched off for maintenance.
		w.drain()
	}
	w.nodes[failing-1].diskFails = failsBefore
	for _, n := range w.nodes[from:] {
		w.start(n)
		w.drainWithFailingDisks()
	}
	w.nodes[failing-1].diskFails = true
	last := w.nodes[to-1]
	w.createResource(last)
	w.drainWithFailingDisks()
	if isAcknowledged := w.safe[last.asked[last.next]]; isAcknowledged == failsBefore {
		t.Errorf("the write was acknowledged with quorum: %t", isAcknowledged)
	}
	w.powerOff()
	w.nodes[failing-1].diskFails = false
	return w
}

// drainWithFailingDisks is like drain, but runs a fixed number of rounds, so that it returns even if a disk keeps
// failing.
func (w *simCluster) drainWithFailingDisks() { w.runRounds(200) }

// runRounds lets each node run, receive one message and save its CIB, as many times as given.
func (w *simCluster) runRounds(rounds int) {
	for range rounds {
		for _, n := range w.nodes {
			w.run(n, -1)
			w.deliverNext(n)
			w.save(n)
		}
	}
}

// This test checks that no acknowledged write is lost if the disk of an original node fails while nodes are added.
// After a shutdown, the failed disk is repaired, and the disk of the newest node is wiped. The test then starts a
// majority of the nodes three times, and sends no writes. Each node in that majority has either an outdated CIB or
// a wiped disk. Any acknowledged write must survive when the remaining nodes return, because most nodes have kept
// their disks.
func TestWriteSurvivesDiskFailureWhileNodesAreAdded(t *testing.T) {
	for _, tc := range []struct {
		from, to, failing int
		first             []int
	}{
		{from: 1, to: 3, failing: 1, first: []int{1, 3}},
		{from: 3, to: 5, failing: 2, first: []int{2, 3, 5}},
	} {
		t.Run(fmt.Sprintf("from %d to %d nodes", tc.from, tc.to), func(t *testing.T) {
			withControl(t, "the disk fails before the growth", func(t *testing.T, failsBefore bool) {
				w := grownCluster(t, tc.from, tc.to, tc.failing, failsBefore)
				replaced := w.nodes[tc.to-1]
				replaced.disk, replaced.mark = nil, Mark{}
				for range 3 {
					w.coldStart([]int{1, 2, 3, 4, 5}[:tc.to], tc.first...)
				}
				if !failsBefore && replaced.core.fresh.hadAllWrites {
					t.Error("the outdated and emptied nodes tell their controllers that the CIB is up to date")
				}
				w.healAndDrain()
				w.wantNothingLost()
			})
		})
	}
}

// This test checks that an acknowledged write survives if the original node crashes while nodes are added. Node 1
// is the only node at first, and nodes 2 and 3 are added. Node 1 stores the proposal for the new term. It then
// loses power before it can store the established term and the new list of voters. Nodes 2 and 3 acknowledge a
// write. Node 3's disk is then wiped, and nodes 1 and 3 start without node 2. The write must survive when node 2
// returns.
func TestWriteSurvivesCrashWhileNodesAreAdded(t *testing.T) {
	withControl(t, "the term is not stored", func(t *testing.T, early bool) {
		w := newSimCluster(t, 1, 3)
		w.quiet = true
		original, replaced := w.nodes[0], w.nodes[2]
		w.coldStart([]int{1}, 1)
		w.commit(original, 1)
		w.nodes[1].absent, replaced.absent = false, false
		w.start(w.nodes[1])
		w.start(replaced)
		w.drain(original)
		w.save(original) // the node stores the proposed term
		w.drain(original)
		if !early {
			w.drain()
		}
		w.crash(original)
		w.drain()
		w.commit(replaced, 1)

		replaced.disk, replaced.mark = nil, Mark{}
		for range 3 {
			w.coldStart([]int{1, 2, 3}, 1, 3)
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}
