// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that no write is lost if two series of major terms (see record.Series) are merged twice, in separate
// partitions. The term numbers that result from the two merges must not be compared with each other. The steps are:
//  1. The first series begins. Node 2 misses all of its major terms, and node 5 misses the last write.
//  2. The power fails, and the disks of nodes 3 and 4 are wiped. Nobody writes after this step.
//  3. Nodes 2, 3 and 4 start a second series, and node 4 is then cut off.
//  4. Node 5 joins nodes 2 and 3. This is the first merge.
//  5. Node 1, which has the last write, starts and joins node 4. This is the second merge.
//
// In the control case, node 1 starts only after the partition has healed.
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
		w.reboot(node5) // a reboot, which starts another term
		if meets {
			w.part[node1.id] = w.part[node4.id]
			w.startInTurn(node1)
		}

		w.healAndDrain()
		w.wantNothingLost()
	})
}

// This test checks that an acknowledged no-op write survives if other nodes restart the numbering of major terms (see
// record.Series). The steps are:
//  1. Nodes 1 and 2 gain quorum through a quorum device, and acknowledge write A.
//  2. Node 2 is switched off. Node 1 loses quorum, and then accepts write B, which creates a resource.
//  3. Nodes 1, 3 and 4 form a majority. A client repeats write B, which now changes nothing and is acknowledged.
//  4. The power fails, and node 4's disk is wiped. Nodes 2, 4 and 5 start a second series of terms, without writes.
//  5. All nodes merge. Write B must survive.
//
// In the control case, the majority also acknowledges a real change in step 3.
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
		w.reboot(node5) // a reboot, which starts another term

		w.healAndDrain()
		w.wantNothingLost()
	})
}

// storeOnlyPromise runs the nodes until they are idle. The given nodes store the proposal for the first major term, and
// their disks then hang. These nodes therefore never store the fact that the term was established.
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

// This test checks that a power failure during the first major term does not start a second series of terms (see
// record.Series). No disk is lost. The steps are:
//  1. Node 2 has quorum through a quorum device, and acknowledges write A.
//  2. The other nodes establish the first major term without write A.
//  3. Only node 1 stores the established term. It also stores write B, which is never acknowledged. The power fails.
//  4. Nodes 2 to 5 start and establish later major terms. They all have write A.
//  5. Node 1 returns. Write A must survive.
//
// In the control case, nodes 3, 4 and 5 also store the established term in step 3.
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
