// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// Node 3 is switched off, and the disk of node 2 fails. Two nodes are added, and the last one makes a write. After a
// shutdown, the disk is repaired and node 5 is replaced. Nodes 2, 3 and 5 start first and receive no writes.
func TestWriteSurvivesIfAClusterWithoutANodeListGrowsWhileADiskFails(t *testing.T) {
	withControl(t, "no node list", func(t *testing.T, noList bool) {
		w := newSimCluster(t, 1, 5)
		w.quiet, w.noNodeList = true, noList
		failing, last := w.nodes[1], w.nodes[4]
		w.coldStart([]int{1, 2, 3}, 1, 2, 3)
		w.commit(w.nodes[0], 1)
		w.crash(w.nodes[2])
		w.drain()
		failing.diskFails = true
		for _, n := range w.nodes[3:] {
			w.start(n)
			w.drainWithFailingDisks()
		}
		w.createResource(last)
		w.drainWithFailingDisks()

		w.powerOff()
		failing.diskFails = false
		last.disk, last.mark = nil, Mark{}
		for range 3 {
			w.coldStart([]int{1, 2, 3, 4, 5}, 2, 3, 5)
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}

// Three nodes take over a configuration from Pacemaker. Node 1 loses power after it has stored the promise of the first
// term. The others accept a write. Node 3 is later replaced, and starts together with node 1. Nobody writes to these two.
func TestWriteSurvivesIfANodeCrashesBeforeItStoresTheFirstVoters(t *testing.T) {
	withControl(t, "the term is not stored", func(t *testing.T, early bool) {
		source := newRunningCluster(t, 1, nil)
		source.commit(source.nodes[0], 1)
		w := newSimCluster(t, 1, 3)
		w.quiet = true
		first, replaced := w.nodes[0], w.nodes[2]
		for _, n := range w.nodes {
			n.disk, n.next = document.Clone(source.nodes[0].disk), 100
			w.start(n)
		}
		w.drain(first, w.nodes[1], replaced)
		w.save(first) // This stores the promise.
		w.drain(first)
		if !early {
			w.drain()
		}
		w.crash(first)
		w.drain()
		w.commit(w.nodes[1], 1)

		replaced.disk, replaced.mark = nil, Mark{}
		for range 2 {
			w.coldStart([]int{1, 2, 3}, 1, 3)
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}

// Node 3 is switched off, and the disk of node 2 is full. Node 2 is rebooted twice, which does not help, so only node 1
// stores the proposed terms. After a shutdown and a repair, nodes 2 and 3 accept a write. Node 1 then gets quorum
// without them and receives no writes.
func TestWriteSurvivesIfAnOutdatedNodeHasPromisedALaterTerm(t *testing.T) {
	all := []int{1, 2, 3}
	for name, startOutdated := range map[string]func(w *simCluster){
		"with a replaced node": func(w *simCluster) {
			w.nodes[2].disk, w.nodes[2].mark = nil, Mark{}
			w.coldStart(all, 1, 3)
		},
		"with a shortened node list": func(w *simCluster) { w.coldStart([]int{1}, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			withControl(t, "the disk is full", func(t *testing.T, isFull bool) {
				w := newRunningCluster(t, 3, nil)
				w.quiet = true
				second := w.nodes[1]
				w.commit(w.nodes[0], 1)
				w.crash(w.nodes[2])
				w.drain()
				second.diskFails = isFull
				for range 2 {
					w.crash(second)
					w.drainWithFailingDisks()
					w.start(second)
					w.drainWithFailingDisks()
				}
				second.diskFails = false
				w.coldStart(all, 2, 3)
				w.commit(second, 1)

				startOutdated(w)
				w.coldStart(all, all...)
				w.wantNothingLost()
			})
		})
	}
}

// A power failure leaves a promise on node 3 alone. The cluster restarts without it and with two more nodes. Node 2
// crashes after it has stored the promise with the longer list, and the others accept a write. Node 5 is replaced, and
// starts together with nodes 2 and 3. The merge of their records must keep the longer list.
func TestMergeKeepsThePromisedNodeListDespiteAnotherPromise(t *testing.T) {
	withControl(t, "node 3 has stored a promise", func(t *testing.T, hasPromise bool) {
		w := newSimCluster(t, 1, 5)
		w.quiet = true
		all := []int{1, 2, 3, 4, 5}
		first, second, third, last := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[4]
		w.coldStart(all[:3], 1, 2, 3)
		w.commit(first, 1)
		for range 2 {
			w.kill(first)
			w.drain(first, second, third)
			w.start(first)
			w.drain(first, second, third)
		}
		if hasPromise {
			w.save(third)
		}

		w.powerOff()
		w.nodes[3].absent, last.absent = false, false
		for _, n := range []*node{first, second, w.nodes[3], last} {
			w.start(n)
		}
		w.drain(second)
		w.save(second) // This stores the promise.
		w.drain(second)
		w.crash(second)
		w.drain()
		w.commit(last, 1)

		last.disk, last.mark = nil, Mark{}
		for range 3 {
			w.coldStart(all, 2, 3, 5)
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}

// Node 3 has died, and the disk of node 2 is full. Node 3 is replaced by node 4, so two of three disks work.
func replacedWhileADiskIsFull(t *testing.T, isFull bool) *simCluster {
	w := newSimCluster(t, 1, 4)
	w.quiet = true
	w.coldStart([]int{1, 2, 3}, 1, 2, 3)
	w.commit(w.nodes[0], 1)
	w.crash(w.nodes[2])
	w.drain()
	w.nodes[1].diskFails, w.nodes[2].absent = isFull, true
	for _, n := range w.nodes[:2] {
		w.post(n, &Quorum{View: w.quorumView(0)})
	}
	w.drainWithFailingDisks()
	w.start(w.nodes[3])
	w.drainWithFailingDisks()
	return w
}

func TestTwoOfThreeDisksAcceptWritesAfterANodeWasReplaced(t *testing.T) {
	withControl(t, "one disk is full", func(t *testing.T, isFull bool) {
		w := replacedWhileADiskIsFull(t, isFull)
		first := w.nodes[0]
		w.createResource(first)
		w.drainWithFailingDisks()
		if !w.safe[first.asked[first.next]] {
			t.Error("the write was not acknowledged")
		}
	})
}

// Node 2 is then reinstalled, and all three nodes run with healthy disks. Any two of them must be able to recover.
func TestClusterToleratesALostNodeAfterTwoNodesWereReplacedInTurn(t *testing.T) {
	withControl(t, "one disk was full", func(t *testing.T, isFull bool) {
		w := replacedWhileADiskIsFull(t, isFull)
		second, list := w.nodes[1], []int{1, 2, 4}
		w.crash(second)
		w.drain()
		second.disk, second.mark, second.diskFails = nil, Mark{}, false
		w.start(second)
		w.drain()
		w.coldStart(list, list...)
		w.coldStart(list, 1, 4)
		if !w.nodes[0].core.fresh.hadAllWrites {
			t.Error("two of three nodes tell their controllers that the CIB may be outdated")
		}
	})
}

// Node 3 is switched off, and the disk of node 2 is full. Two nodes are added, and node 2 is switched off for repair.
// The administrator then stops the cluster and takes the two new nodes out of the node list again. Nobody has written
// anything meanwhile. Nodes 2 and 3 start first and accept a write, which must survive when node 1 joins them.
func TestWriteSurvivesIfAStalledGrowthIsUndone(t *testing.T) {
	withControl(t, "the disk is full", func(t *testing.T, isFull bool) {
		w := newSimCluster(t, 1, 5)
		w.quiet = true
		first, second := w.nodes[0], w.nodes[1]
		w.coldStart([]int{1, 2, 3}, 1, 2, 3)
		w.commit(first, 1)
		w.crash(w.nodes[2])
		w.drain()
		second.diskFails = isFull
		for _, n := range w.nodes[3:] {
			w.start(n)
			w.drainWithFailingDisks()
		}
		w.crash(second)
		w.drain()

		second.diskFails = false
		w.coldStart([]int{1, 2, 3}, 2, 3)
		w.createResource(second)
		w.drain()
		id := second.asked[second.next]
		w.start(first)
		w.drain()
		w.wantKeptIfAcknowledged(id)
	})
}
