// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// newEmptyDeviceCluster returns a new cluster in which no node has started yet. A quorum device gives quorum to any
// running node, as the algorithm lms does.
func newEmptyDeviceCluster(t *testing.T, size uint32) *simCluster {
	w := newSimCluster(t, 1, int(size))
	w.quiet = true
	w.deviceVotes, w.tieBreaker = size-1, func(int) bool { return true }
	return w
}

// startInTurn starts the nodes one after the other.
func (w *simCluster) startInTurn(nodes ...*node) {
	for _, n := range nodes {
		w.start(n)
		w.drain()
	}
}

// commitWithMajority makes one write, and expects it to be acknowledged in a major term.
func (w *simCluster) commitWithMajority(n *node) {
	w.t.Helper()
	w.commit(n, 1)
	if !w.safe[n.asked[n.next]] || n.core.auth.standing != standingMajority {
		w.t.Fatal("the write was not acknowledged in a major term")
	}
}

// This test checks that an outdated node cannot win a merge by forming a majority with nodes whose disks are empty. The
// outdated node has seen only minor terms, in which a group has quorum without a majority. All writes in the test are
// made with quorum, on an up-to-date document. Only one of five disks is lost.
//
// Nodes 1 and 2 are set up first, and get quorum from a quorum device. Node 2 is then switched off, and nodes 1, 3 and
// 4 acknowledge a write. After a power failure, node 4 returns with an emptied disk, together with nodes 2 and 5. No
// client writes to these three nodes. The acknowledged write must survive when all nodes merge. In the control case,
// node 2 stays up until it has seen a major term.
func TestOutdatedNodeCannotWinAMergeByJoiningWipedNodes(t *testing.T) {
	withControl(t, "node 2 misses the first major term", func(t *testing.T, misses bool) {
		w := newEmptyDeviceCluster(t, 5)
		node1, node2, node3, node4, node5 := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3], w.nodes[4]
		w.startInTurn(node1, node2)
		w.commit(node1, 1)
		if misses {
			w.crash(node2)
		}
		w.startInTurn(node3, node4)
		if !misses {
			w.crash(node2)
			w.drain()
		}
		w.commitWithMajority(node1)

		w.powerOff()
		node4.disk, node4.mark = nil, Mark{}
		w.startInTurn(node2, node4, node5)
		w.reboot(node5) // a reboot, which starts another term

		w.healAndDrain()
		w.wantNothingLost()
	})
}

// This test checks that an outdated node cannot win a merge by forming a majority with a node whose disk is empty. The
// cluster has three nodes. Node 1 is set up alone, and gets quorum from a quorum device. Its disk hangs while the other
// nodes join, so node 1 never stores a major term. Nodes 2 and 3 acknowledge a write. After a power failure, nodes 1
// and 3 return, but node 3's disk is empty. Node 3 is then rebooted twice. The acknowledged write must survive when
// node 2 returns.
func TestNodeWhoseDiskHungCannotWinAMergeByJoiningAWipedNode(t *testing.T) {
	withControl(t, "the disk of node 1 hangs", func(t *testing.T, hangs bool) {
		w := newEmptyDeviceCluster(t, 3)
		node1, node2, node3 := w.nodes[0], w.nodes[1], w.nodes[2]
		w.startInTurn(node1)
		w.commit(node1, 1)
		w.start(node2)
		w.start(node3)
		if hangs {
			w.drain(node1)
		} else {
			w.drain()
		}
		w.crash(node1)
		w.drain()
		w.commitWithMajority(node2)

		w.powerOff()
		node3.disk, node3.mark = nil, Mark{}
		w.startInTurn(node1, node3)
		for range 2 {
			w.reboot(node3)
		}

		w.healAndDrain()
		w.wantNothingLost()
	})
}

// This test checks that a node with an empty CIB cannot win a merge by forming a majority with nodes whose disks are
// empty. There is no quorum device, and no client writes before the first major term. Two of five disks are lost.
//
// Nodes 1 and 2 synchronize before the new cluster has quorum, so their empty documents have the same identity. Node 2
// is then switched off. Nodes 1, 3, 4 and 5 acknowledge write A. Nodes 1, 3 and 4 acknowledge write B. After a power
// failure, nodes 3 and 4 return with emptied disks, together with node 2. Node 5 joins them, and node 1 returns last.
// No client writes after the power failure. Writes A and B must both survive. In the control case, node 2 stays up
// until it has seen a major term.
func TestNodeWithAnEmptyCIBCannotWinAMergeByJoiningWipedNodes(t *testing.T) {
	withControl(t, "node 2 misses the first major term", func(t *testing.T, misses bool) {
		w := newSimCluster(t, 1, 5)
		w.quiet = true
		node1, node2, node3, node4, node5 := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3], w.nodes[4]
		w.startInTurn(node1, node2)
		if misses {
			w.crash(node2)
		}
		w.startInTurn(node3, node4, node5)
		if !misses {
			w.crash(node2)
			w.drain()
		}
		w.commitWithMajority(node1)
		w.crash(node5)
		w.drain()
		w.commitWithMajority(node1)

		w.powerOff()
		node3.disk, node3.mark = nil, Mark{}
		node4.disk, node4.mark = nil, Mark{}
		w.startInTurn(node2, node3, node4, node5)
		w.reboot(node5) // a reboot, which starts further terms

		w.healAndDrain()
		w.wantNothingLost()
	})
}
