// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// rejoinPair restarts node 2 of a pair. Both nodes store the promise of the next major term, and node 2 establishes it.
// If lost is set, node 1 never receives the promise of node 2, because the ring breaks at that moment.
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

// Node 2 of a two_node cluster is paused just after it has rejoined. Node 1 continues alone and is granted a ticket.
// The status section of node 1 must win the merge when node 2 resumes.
func TestSurvivorKeepsItsStatusIfOnlyThePausedNodeEstablishedTheTerm(t *testing.T) {
	withControl(t, "the last promise is lost", func(t *testing.T, lost bool) {
		w := newRunningCluster(t, 2, nil)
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

// Node 2 of a pair with a quorum device loses power just after it has rejoined. Node 1 continues alone, until the device
// fails. Node 2 then boots. Its empty status section must not replace that of node 1.
func TestSurvivorKeepsItsStatusIfOnlyTheRebootedNodeEstablishedTheTerm(t *testing.T) {
	withControl(t, "the last promise is lost", func(t *testing.T, lost bool) {
		w := newRunningCluster(t, 2, nil)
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

// The addition of node 2 to a cluster of one is abandoned, because node 2 dies before it has stored anything. Nodes 3 and
// 4 are added instead, and the configuration is written. Any two of the three nodes must then be able to recover.
func TestClusterToleratesALostNodeAfterAnAbandonedAddition(t *testing.T) {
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

// A two_node cluster splits just after node 2 has rejoined, and both halves keep quorum. Node 1 holds a ticket, and must keep
// it when the split heals.
func TestTicketHolderWinsIfOnlyTheOtherHalfEstablishedTheTerm(t *testing.T) {
	withControl(t, "the last promise is lost", func(t *testing.T, lost bool) {
		w := newRunningCluster(t, 2, nil)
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
