// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
)

// The tests in this file merge documents that were stored without a replication record; see [record].

// dropRecords powers nodes off, and leaves their disks as Pacemaker, 8dd9f1e or 70c3bf3 would.
func (w *simCluster) dropRecords(nodes ...*node) {
	for _, n := range nodes {
		w.crash(n)
		n.mark = Mark{}
	}
	w.drain()
}

// newImportedCluster returns a stopped cluster in which all disks have one acknowledged write and no record.
func newImportedCluster(t *testing.T, nodes int) *simCluster {
	w := newRunningCluster(t, nodes)
	w.dropRecords(w.nodes...)
	return w
}

// newPairWithDevice returns a cluster of two nodes. If the test isolates one node, the quorum device votes for the other.
func newPairWithDevice(t *testing.T) (w *simCluster, first, second *node) {
	w = newRunningCluster(t, 2)
	w.quiet = true
	w.tieBreaker = func(part int) bool { return part == 0 }
	return w, w.nodes[0], w.nodes[1]
}

// bringBack reconnects and starts a node. Like every node, it enters the ring before its replica starts.
func (w *simCluster) bringBack(n *node) {
	w.part[n.id] = 0
	w.boot(n)
	w.drain()
	w.start(n)
	w.drain()
}

func (w *simCluster) startWithQuorum(n *node) {
	w.start(n)
	w.drain()
	w.request(n, cib.Request{Op: cib.OpModify, Data: []byte(`<cib have-quorum="1"/>`)})
	w.drain()
}

// Node 2 accepts three writes without quorum, so its document has the higher version. Node 1 imports its own document
// and acknowledges one write with quorum.
func TestWriteWithQuorumOutranksImportedDocument(t *testing.T) {
	w, survivor, absent := newPairWithDevice(t)
	w.isolate(absent)
	w.drain()
	w.commit(absent, 3)
	w.dropRecords(absent, survivor)
	w.startWithQuorum(survivor)
	w.commit(survivor, 1)
	if !w.safe[survivor.asked[survivor.next]] {
		t.Fatal("the write was not acknowledged with quorum")
	}
	w.bringBack(absent)
	w.wantNothingLost()
}

// Node 1 misses three acknowledged writes, and later gets quorum but receives no change. It must not win merely because
// it has had quorum, whether or not it has a record itself.
func TestQuorumAloneDoesNotOutrankImportedDocument(t *testing.T) {
	withControl(t, "the outdated node has a record", func(t *testing.T, hasRecord bool) {
		w, outdated, newer := newPairWithDevice(t)
		w.dropRecords(w.nodes...)
		w.healAndDrain()
		w.commit(newer, 1)
		w.crash(outdated)
		if !hasRecord {
			w.dropRecords(outdated)
		}
		w.drain()
		w.commit(newer, 3)
		w.dropRecords(newer)
		w.startWithQuorum(outdated)
		w.bringBack(newer)
		w.wantNothingLost()
		if len(w.safe) != 5 {
			t.Errorf("acknowledged with quorum: %v, want five writes", w.safe)
		}
	})
}

// Node 3 misses an acknowledged write before all nodes are stopped. It starts first and accepts three writes without
// quorum, so its document has the highest version. That document must still lose, even if the other nodes' first term is
// proposed but never established.
func TestAcknowledgedWriteSurvivesOfflineUpgrade(t *testing.T) {
	withControl(t, "the first term is interrupted", func(t *testing.T, isInterrupted bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		first, second, outdated := w.nodes[0], w.nodes[1], w.nodes[2]
		w.isolate(outdated)
		w.drain()
		w.commit(first, 1)
		w.dropRecords(w.nodes...)
		w.start(outdated)
		w.drain()
		w.commit(outdated, 3)
		w.start(first)
		w.start(second)
		if isInterrupted {
			w.drain(second)
			w.crash(second)
		}
		w.drain()
		before := w.memberships()
		w.part[outdated.id] = 0
		w.ring++
		w.announceMembership(0, before)
		w.drain()
		w.wantNothingLost()
	})
}

// Node 3 was isolated and changed its configuration before the import. Nodes 1 and 2 acknowledge a write after it.
func TestMajorityWritesSurviveLateImport(t *testing.T) {
	withControl(t, "cold start", func(t *testing.T, coldStart bool) {
		w := newRunningCluster(t, 3)
		w.isolate(w.nodes[2])
		w.drain()
		w.commit(w.nodes[2], 3)
		w.dropRecords(w.nodes...)
		w.rebootOnly(w.nodes[:2]...)
		w.commit(w.nodes[0], 1)
		if coldStart {
			w.powerOff()
		}
		w.healAndDrain()
		w.wantNothingLost()
		if missing := w.unsavedWrites(); len(missing) > 0 {
			t.Errorf("discarded without being saved: %v", missing)
		}
	})
}

// Nodes 1 and 2 acknowledge a write and then lose their records. Node 3 keeps its record but lacks that write.
func TestMajorityWritesSurviveLossOfRecords(t *testing.T) {
	w := newImportedCluster(t, 3)
	w.healAndDrain()
	w.commit(w.nodes[0], 1)
	w.rebootOnly(w.nodes[:2]...)
	w.commit(w.nodes[0], 1)
	w.dropRecords(w.nodes[:2]...)
	w.rebootOnly(w.nodes[2])
	w.healAndDrain()
	w.wantNothingLost()
}

// The last node is reinstalled with an empty disk, and accepts writes before it can reach the other nodes. Its document
// must lose because it has never had quorum. That holds even if the running replicas have no record, as those of ad9bb27
// after sharing a group with an earlier release.
func TestReinstalledNodeLosesMerge(t *testing.T) {
	for _, size := range []int{2, 3} {
		withControl(t, fmt.Sprint(size, " nodes without a record"), func(t *testing.T, lacksRecord bool) {
			w := newRunningCluster(t, size)
			w.quiet = true
			w.tieBreaker = func(part int) bool { return size == 2 && part == 0 }
			last := w.nodes[size-1]
			w.crash(last)
			w.drain()
			w.commit(w.nodes[0], 1)
			last.disk, last.mark, w.part[last.id] = nil, Mark{}, 1
			w.start(last)
			w.drain()
			w.commit(last, 10)
			if lacksRecord {
				for _, n := range w.nodes[:size-1] {
					n.core.record, n.core.auth, n.core.section = record{}, quorumState{}, ""
				}
			}
			w.healAndDrain()
			w.wantNothingLost()
		})
	}
}
