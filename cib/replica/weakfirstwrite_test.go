// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that a document that has never had quorum cannot replace the first write of a new cluster. That must
// hold even if the first write is a weak write (see stamp.Weak).
//
// Node 2 accepts writes without quorum, and is switched off. Node 1 then gains quorum through a quorum device. Node 2
// boots, and node 1 acknowledges its first write before node 2's replica has joined. In the control case, node 1
// acknowledges the write before node 2 boots.
func TestDocumentWithoutQuorumCannotOutrankFirstWeakWrite(t *testing.T) {
	withControl(t, "the write is made while the peer boots", func(t *testing.T, isBooting bool) {
		w := newEmptyDeviceCluster(t, 2)
		node1, node2 := w.nodes[0], w.nodes[1]
		w.tieBreaker = func(int) bool { return false }
		w.startInTurn(node2)
		w.commit(node2, 3)
		w.crash(node2)

		w.tieBreaker = func(int) bool { return true }
		w.startInTurn(node1)
		if isBooting {
			w.boot(node2)
			w.drain()
		}
		w.commit(node1, 1)
		if len(w.safe) != 1 || !w.safe[node1.asked[node1.next]] {
			t.Fatal("only the write of node 1 should have been acknowledged with quorum")
		}

		w.startInTurn(node2)
		w.wantNothingLost()
		if missing := w.unsavedWrites(); len(missing) > 0 {
			t.Errorf("changes were discarded without being saved: %v", missing)
		}
	})
}
