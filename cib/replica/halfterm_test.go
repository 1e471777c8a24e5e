// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// rejoinPair reboots node 2 of a two-node cluster, after which the two nodes propose a new major term. Each node
// stores the proposal and then sends a confirmation, which is called a promise. Node 2 receives both promises and
// establishes the term. If the argument lost is true, node 2's promise never reaches node 1, so node 1 does not
// establish the term.
func rejoinPair(w *simCluster, lost bool) {
	first, second := w.nodes[0], w.nodes[1]
	w.crash(second)
	w.drain()
	w.start(second)
	w.drain(second)
	w.save(second)
	for len(w.sent[second.id]) > 0 {
		w.deliverNext(second)
	}
	if lost {
		first.inbox = nil
	}
	w.run(second, -1)
	w.save(second)
	w.run(first, -1)
}

// This test checks which status section wins a merge between a running node and a node that was paused. The running
// node's section must win, even if the paused node has the later major term. Node 2 of a two_node cluster rejoins, and
// both nodes propose a major term. Only node 2 establishes that term, and node 2 is then paused. Node 1 continues alone
// and is granted a ticket. Node 1 must still hold the ticket after node 2 has resumed.
func TestMergeWithPausedPeerKeepsTicket(t *testing.T) {
	withControl(t, "the last promise is lost", func(t *testing.T, lost bool) {
		w := newRunningCluster(t, 2)
		w.quiet, w.tieBreaker = true, func(int) bool { return true }
		survivor, paused := w.nodes[0], w.nodes[1]
		w.request(survivor, cib.Request{Op: cib.OpModify, HeldOnly: true, Data: []byte(`<cib have-quorum="1"/>`)})
		w.drain()
		rejoinPair(w, lost)
		w.isolate(paused)
		paused.inbox = nil
		w.drain()
		w.setTicket(survivor, true)
		w.drain()
		if !isGranted(survivor.core) {
			t.Fatal("the ticket is not granted before the merge")
		}
		w.split(1)
		for _, ev := range paused.inbox {
			if view, ok := ev.(*View); ok {
				view.Change.Left = []messaging.MemberChange{{Member: survivor.member, Reason: messaging.ReasonNodeDown}}
			}
		}
		w.drain()
		wantDropped(t, survivor, false, otherStatus)
	})
}

// This test checks that the empty status section of a rebooted node loses a merge, even if
// that node has the later major term. The cluster has two nodes and a quorum device. Node 2
// rejoins, and both nodes propose a major term, but only node 2 establishes it. Node 2 then
// loses power. Node 1 continues alone and writes to its status section. Finally, the quorum
// device fails, and node 2 boots and merges with node 1.
func TestMergeWithRebootedPeerKeepsStatusSection(t *testing.T) {
	withControl(t, "the last promise is lost", func(t *testing.T, lost bool) {
		w := newRunningCluster(t, 2)
		hasDevice := true
		w.quiet, w.deviceVotes, w.tieBreaker = true, 1, func(part int) bool { return hasDevice && part == 0 }
		survivor, rebooted := w.nodes[0], w.nodes[1]
		rejoinPair(w, lost)
		w.crash(rebooted)
		w.drain()
		w.request(survivor, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="remote1"/>`)})
		w.drain()
		hasDevice = false
		w.isolate(rebooted)
		w.start(rebooted)
		w.drain()
		w.split(1)
		w.drain()
		if !has(survivor.core.Root(), "remote1") {
			t.Error("the empty status section of the rebooted node has replaced that of the survivor")
		}
	})
}

// This test checks that a cluster can tolerate the loss of one node even though an earlier
// attempt to add a node has failed. Node 2 is added to a one-node cluster, dies before it has
// stored anything, and is removed from the node list again. Nodes 3 and 4 are added instead,
// and a client changes the configuration. After a power failure, only nodes 1 and 3 start.
// They are a majority of the three configured nodes, so they must treat their CIB as up to
// date.
func TestFailureToAddNodeDoesNotReduceFaultTolerance(t *testing.T) {
	withControl(t, "node 2 joins and dies", func(t *testing.T, joins bool) {
		w := newSimCluster(t, 1, 4)
		w.quiet = true
		first, abandoned := w.nodes[0], w.nodes[1]
		w.coldStart([]int{1}, 1)
		w.commit(first, 1)
		if joins {
			w.start(abandoned)
			w.drain(abandoned)
			w.crash(abandoned)
			w.drain()
		}
		w.coldStart([]int{1}, 1)
		for _, n := range w.nodes[2:] {
			w.start(n)
			w.drain()
		}
		w.commit(first, 1)
		w.coldStart([]int{1, 3, 4}, 1, 3)
		if !first.core.fresh.hadAllWrites {
			t.Error("two of three nodes tell their controllers that the CIB may be outdated")
		}
	})
}

// This test checks that a node keeps its ticket in a merge, even if its peer has the later major term. Node 2 of a
// two_node cluster rejoins, and both nodes propose a major term. The cluster splits when only node 2 has
// established that term, and both nodes keep quorum. Node 1 is granted a ticket, and must still hold it after the
// split has healed.
func TestTicketSurvivesSplitDuringTermChange(t *testing.T) {
	withControl(t, "the last promise is lost", func(t *testing.T, lost bool) {
		w := newRunningCluster(t, 2)
		w.quiet, w.tieBreaker = true, func(int) bool { return true }
		holder := w.nodes[0]
		rejoinPair(w, lost)
		w.isolate(w.nodes[1])
		w.drain()
		w.setTicket(holder, true)
		w.drain()
		w.split(1)
		w.drain()
		wantDropped(t, holder, false, otherStatus)
	})
}
