// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that two separate merges of the same two series do not produce comparable major terms. Two of five
// disks are lost, and nobody writes after the power failure.
//
// Node 2 misses all major terms, and node 5 misses the last write. After a power failure, node 2 starts a second series
// with the emptied nodes 3 and 4. Node 4 is then cut off, and node 5 joins nodes 2 and 3. Node 1, which has the last
// write, starts in the partition of node 4. In the control case, node 1 starts only after the partition has healed.
func TestSeparateMergesOfTwoSeriesCannotOutrankWrites(t *testing.T) {
	withControl(t, "node 1 meets node 4 first", func(t *testing.T, meets bool) {
		w := newSimCluster(t, 1, 5)
		w.quiet = true
		node1, node2, node3, node4, node5 := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3], w.nodes[4]
		w.startInTurn(node1, node2)
		w.crash(node2)
		w.startInTurn(node3, node4, node5)
		w.commitWithMajority(node1)
		w.crash(node5)
		w.drain()
		w.commitWithMajority(node1)

		w.powerOff()
		node3.disk, node3.mark = nil, Mark{}
		node4.disk, node4.mark = nil, Mark{}
		w.startInTurn(node2, node3, node4)
		w.isolate(node4)
		w.drain()
		w.startInTurn(node5)
		w.upgrade(node5) // a reboot, which starts another term
		if meets {
			w.part[node1.id] = w.part[node4.id]
			w.startInTurn(node1)
		}

		w.healAndDrain()
		w.wantNothingLost()
	})
}

// This test checks that a write that was acknowledged by repeating it survives a second series of major terms.
//
// A quorum device lets nodes 1 and 2 write. Node 2 is switched off, and node 1 creates a resource without quorum. Nodes
// 1, 3 and 4 then form a majority, and acknowledge a repetition of that write, which changes nothing. After a power
// failure, node 4 returns with an emptied disk, together with nodes 2 and 5. Nobody writes to these three nodes. In the
// control case, the majority also acknowledges a real change.
func TestSecondSeriesCannotOutrankRepeatedWrite(t *testing.T) {
	withControl(t, "the only write of the majority changes nothing", func(t *testing.T, onlyRepeats bool) {
		w := newEmptyDeviceCluster(t, 5)
		node1, node2, node3, node4, node5 := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3], w.nodes[4]
		write := func() {
			node1.next++
			node1.asked[node1.next] = "repeated"
			data := []byte(`<resources><primitive id="repeated" class="lsb" type="x"/></resources>`)
			w.handle(node1, &Write{ID: node1.next, Req: cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: data}})
			w.drain()
		}
		w.startInTurn(node1, node2)
		w.commit(node1, 1)
		w.tieBreaker = func(int) bool { return false }
		w.crash(node2)
		w.drain()
		write()
		w.tieBreaker = func(int) bool { return true }
		w.startInTurn(node3, node4)
		write()
		if !w.safe["repeated"] || node1.core.auth.standing != standingMajority {
			t.Fatal("the repeated write was not acknowledged in a major term")
		}
		if !onlyRepeats {
			w.commitWithMajority(node1)
		}

		w.powerOff()
		node4.disk, node4.mark = nil, Mark{}
		w.startInTurn(node2, node4, node5)
		w.upgrade(node5) // a reboot, which starts another term

		w.healAndDrain()
		w.wantNothingLost()
	})
}

// storeOnlyPromise runs the nodes until they are idle. The disks of the given nodes hang as soon as they have stored
// the promise of the first major term.
func (w *simCluster) storeOnlyPromise(slow ...*node) {
	for range 3 {
		w.drain(slow...)
		for _, n := range slow {
			if !n.core.auth.established {
				w.save(n)
			}
		}
	}
}

// This test checks that a power failure during the first major term does not start a second series. No disk is lost.
//
// Node 2 acknowledges a write with the vote of a quorum device. The other nodes then establish the first major term
// without that write. The power fails when only node 1 has stored the established term, together with a write that
// is never acknowledged. Nodes 2, 3, 4 and 5 establish later major terms with the write of node 2, and node 1 returns
// last. In the control case, nodes 3, 4 and 5 also store the established term.
func TestInterruptedFirstMajorTermCannotOutrankLaterTerms(t *testing.T) {
	withControl(t, "only node 1 stores the established term", func(t *testing.T, interrupted bool) {
		w := newEmptyDeviceCluster(t, 5)
		node1, node2, node3, node4, node5 := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3], w.nodes[4]
		w.startInTurn(node1, node2)
		w.commit(node1, 1)
		w.crash(node1)
		w.drain()
		w.commit(node2, 1)
		w.powerOff()

		w.start(node1)
		w.start(node3)
		w.start(node4)
		w.start(node5)
		w.storeOnlyPromise(node3, node4, node5)
		if !interrupted {
			w.drain()
		}
		w.createResource(node1)
		w.drain(node3, node4, node5)
		if node1.core.record.Written.Term.Major == 0 || w.acked[node1.asked[node1.next]] {
			t.Fatal("node 1 should have an unacknowledged write of a major term")
		}
		w.powerOff()

		w.startInTurn(node2, node3, node4, node5)
		if node2.core.auth.standing != standingMajority || !has(node5.core.Root(), node2.asked[node2.next]) {
			t.Fatal("a majority should share the write of node 2")
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}
