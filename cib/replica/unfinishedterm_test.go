// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that no acknowledged write is lost if a cluster without a node list grows while one disk is
// failing. Node 3 is switched off, and node 2's disk fails. Nodes 4 and 5 are added, and node 5 receives a write.
// The cluster is shut down, node 2's disk is repaired, and node 5's disk is wiped. Nodes 2, 3 and 5, none of which
// has the write, then start several times without receiving any writes. Finally, all nodes merge.
func TestWritesSurviveClusterGrowthWithoutNodeList(t *testing.T) {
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

// This test checks that an acknowledged write survives if a node crashes before it has stored the cluster's first
// term. Three nodes start with a configuration from Pacemaker. Node 1 stores the proposal for the first term, but
// loses power before it can record that the term is established. Nodes 2 and 3 acknowledge a write. Node 3's disk
// is then wiped. Nodes 1 and 3 are started twice without node 2, and receive no writes. The acknowledged write
// must survive when node 2 returns.
func TestWriteSurvivesIfANodeCrashesWhileTheClusterFirstForms(t *testing.T) {
	withControl(t, "the term is not stored", func(t *testing.T, early bool) {
		source := newRunningCluster(t, 1)
		source.commit(source.nodes[0], 1)
		w := newSimCluster(t, 1, 3)
		w.quiet = true
		first, replaced := w.nodes[0], w.nodes[2]
		for _, n := range w.nodes {
			n.disk, n.next = document.Clone(source.nodes[0].disk), 100
			w.start(n)
		}
		w.drain(first, w.nodes[1], replaced)
		w.save(first) // the node stores the proposed term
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

// This test checks that an outdated node does not win a merge merely because it has stored a proposal for a later
// term. Node 3 is switched off, and node 2's disk is full. Node 2 is rebooted twice. Each reboot leads to a
// proposal for a new term, which only node 1 can store. The cluster is shut down and node 2's disk is repaired.
// Nodes 2 and 3 start and acknowledge a write.
//
// Node 1, which lacks that write, then starts and gains quorum. In one case it starts together with node 3, whose
// disk has been wiped. In the other case it is the only node in the node list. Node 1 receives no writes. The
// acknowledged write must survive when all nodes merge.
func TestProposingATermDoesNotLetAnOutdatedNodeWinAMerge(t *testing.T) {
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
				w := newRunningCluster(t, 3)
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

// This test checks that a merge keeps the node list of a proposed term (record.NextVoters),
// even if another node has stored a different proposal. The steps are:
//
//  1. In a three-node cluster, only node 3 stores the proposal for a new term before the
//     power fails.
//  2. The cluster restarts without node 3, but with the new nodes 4 and 5. Node 2 stores a
//     proposal with the five-node list, and then crashes.
//  3. Nodes 1, 4 and 5 acknowledge a write.
//  4. Node 5's disk is wiped, and nodes 2, 3 and 5 start. None of them has the write.
//
// When these three nodes merge, they must keep the five-node list. Otherwise the write could
// be lost.
func TestMergeKeepsProposedNodeList(t *testing.T) {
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
		w.save(second) // the node stores the proposed term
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

// replacedWhileADiskIsFull returns a three-node cluster in which node 3 has died and has been replaced by node 4.
// If isFull is set, node 2's disk becomes full before the replacement and stays full. Only two of the three disks
// then work.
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

func TestOneFullDiskIsToleratedAfterReplacingNode(t *testing.T) {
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

// This test checks that a cluster tolerates the loss of one node after two nodes have been replaced in turn. Node
// 3 is replaced by node 4 while node 2's disk is full. Node 2 is then reinstalled, and all three nodes run with
// healthy disks. After a power failure, only nodes 1 and 4 start. They must treat their CIB as up to date.
func TestClusterToleratesNodeLossAfterTwoReplacements(t *testing.T) {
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

// This test checks that no acknowledged write is lost after the administrator has abandoned an attempt to add
// nodes. Node 3 is switched off, and node 2's disk is full. Nodes 4 and 5 are added, and node 2 is switched off
// for repair. The administrator then stops the cluster and removes nodes 4 and 5 from the node list. No client
// writes anything during these steps. Nodes 2 and 3 start first and receive a write. If they acknowledge the
// write, the write must survive when node 1 joins them.
func TestAbandoningAClusterExpansionLosesNoWrite(t *testing.T) {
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
