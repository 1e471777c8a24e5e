// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// newOlderPair returns a cluster of two nodes that run an older release. If the test isolates one node, the quorum
// device votes for the other.
func newOlderPair(t *testing.T) (w *simCluster, first, second *node) {
	w = newRunningCluster(t, 2, withoutTerms)
	w.quiet = true
	w.tieBreaker = func(part int) bool { return part == 0 }
	return w, w.nodes[0], w.nodes[1]
}

// bootOlderNode starts a node with an older release. Like every node, it enters the ring before its replica starts.
func (w *simCluster) bootOlderNode(n *node) {
	w.part[n.id] = 0
	w.boot(n)
	w.drain()
	w.releases = withoutTerms
	w.start(n)
	w.drain()
}

func (w *simCluster) upgradeWithQuorum(n *node) {
	w.upgrade(n)
	w.request(n, cib.Request{Op: cib.OpModify, Data: []byte(`<cib have-quorum="1"/>`)})
	w.drain()
}

// This test checks that a write that was acknowledged with quorum survives a merge with an older release. Node 2
// runs an older release and accepts three writes without quorum, so its document has the higher version. Node 1 is
// upgraded and acknowledges one write with quorum. Node 1's document must win the merge.
func TestWriteMadeWithQuorumSurvivesMixedVersionMerge(t *testing.T) {
	w, survivor, absent := newOlderPair(t)
	w.isolate(absent)
	w.drain()
	w.commit(absent, 3)
	w.crash(absent)
	w.upgradeWithQuorum(survivor)
	w.commit(survivor, 1)
	if !w.safe[survivor.asked[survivor.next]] {
		t.Fatal("the write was not acknowledged with quorum")
	}
	w.bootOlderNode(absent)
	w.wantNothingLost()
}

// This test merges an upgraded node with a node that runs an older release. The upgraded node's document is outdated,
// and must not win merely because that node has had quorum. Node 1 is down while node 2, which runs an older release,
// acknowledges writes. Node 2 then fails. Node 1 is upgraded and gains quorum, but receives no configuration changes.
// Node 2's writes must survive when node 2 returns.
func TestOutdatedNodeLosesMixedVersionMerge(t *testing.T) {
	w, outdated, newer := newOlderPair(t)
	w.crash(outdated)
	w.drain()
	w.commit(newer, 3)
	w.isolate(newer)
	w.crash(newer)
	w.upgradeWithQuorum(outdated)
	w.bootOlderNode(newer)
	w.wantNothingLost()
}

// This test checks that an acknowledged write survives the upgrade of an isolated node. Nodes 1 and 2 are
// upgraded, while node 3 still runs an older release. Node 3 is isolated, and nodes 1 and 2 acknowledge one write.
// Node 3 is then upgraded, and accepts three writes without quorum. The merge must keep the write of nodes 1 and
// 2.
func TestWriteSurvivesUpgradeOfIsolatedNode(t *testing.T) {
	w := newRunningCluster(t, 3, withoutTerms)
	w.quiet = true
	first, last := w.nodes[0], w.nodes[2]
	w.upgrade(first)
	w.upgrade(w.nodes[1])
	w.isolate(last)
	w.drain()
	w.commit(first, 1)
	for range compareAfter {
		w.handle(first, &Tick{})
		w.drain()
	}
	w.upgrade(last)
	w.commit(last, 3)
	w.healAndDrain()
	w.wantNothingLost()
}

// This test checks that a write survives if it was acknowledged by a node that was temporarily running an older
// release. While node 1 is off, node 2 is downgraded, acknowledges the write with the quorum device's vote, and
// crashes. Node 1, which is now outdated, starts and gets the device's vote, but receives no configuration changes.
// Node 2 is then upgraded again and rejoins.
func TestWriteDuringDowngradeIsNotLost(t *testing.T) {
	w, outdated, newer := newOlderPair(t)
	w.upgrade(outdated)
	w.upgrade(newer)
	w.commit(newer, 1)
	w.crash(outdated)
	w.releases = withoutTerms
	w.upgradeWithQuorum(newer)
	w.commit(newer, 1)
	w.releases = nil
	w.crash(newer)
	w.upgradeWithQuorum(outdated)
	w.upgrade(newer)
	w.wantNothingLost()
	if len(w.safe) != 3 {
		t.Errorf("acknowledged with quorum: %v, want three writes", w.safe)
	}
}

// This test checks that an acknowledged write survives when all nodes are upgraded while the cluster is stopped.
// Node 3 has missed the write. It starts first after the upgrade and accepts three writes without quorum, so its
// document has the highest version. That document must still lose the merge.
func TestAcknowledgedWriteSurvivesOfflineUpgrade(t *testing.T) {
	w := newRunningCluster(t, 3, withoutTerms)
	w.quiet = true
	outdated := w.nodes[2]
	w.isolate(outdated)
	w.drain()
	w.commit(w.nodes[0], 1)
	for _, n := range w.nodes[:2] {
		w.isolate(n)
		w.crash(n)
	}
	w.upgrade(outdated)
	w.commit(outdated, 3)
	w.upgrade(w.nodes[0])
	w.upgrade(w.nodes[1])
	w.healAndDrain()
	w.wantNothingLost()
}
