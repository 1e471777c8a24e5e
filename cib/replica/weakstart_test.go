// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// putResource returns a request that creates a resource, or changes nothing if the resource exists.
func putResource(id string) cib.Request {
	return cib.Request{Op: cib.OpModify, Section: "resources", CanCreate: true, Data: []byte(`<primitive id="` + id + `" class="lsb" type="x"/>`)}
}

// failWriteDuringStart starts the replica of one node while another node is in the ring without its replica. The
// started replica receives a write, and answers it with an error.
func (w *simCluster) failWriteDuringStart(early, late *node, req cib.Request) {
	w.t.Helper()
	w.boot(late)
	w.start(early)
	w.drain()
	w.request(early, req)
	early.asked[early.next] = "during the start"
	w.drain()
	for range outdatedTicks {
		w.handle(early, &Tick{})
	}
	if w.acked["during the start"] || len(early.core.waits) > 0 {
		w.t.Fatal("the write did not fail")
	}
}

// Both nodes are needed for quorum. The disk of node 2 fails, so some acknowledged writes are only on
// the disk of node 1. Both nodes reboot, and the replica of node 2 starts first. It receives a write
// that changes nothing and is not acknowledged. That write must not make its document win the merge.
func TestWritesStoredOnOneDiskSurviveReboot(t *testing.T) {
	withControl(t, "write during the start", func(t *testing.T, write bool) {
		w := newRunningCluster(t, 2, nil)
		w.quiet = true
		good, bad := w.nodes[0], w.nodes[1]
		existing := good.asked[good.next]
		bad.diskFails = true
		for range 3 {
			w.createResource(good)
			w.drain(bad)
			w.save(bad)
			w.drain(bad)
			if !w.safe[good.asked[good.next]] || good.core.auth.standing != standingMajority {
				t.Fatal("the write was not acknowledged in a major term")
			}
		}
		w.powerOff()
		bad.diskFails = false
		if write {
			w.failWriteDuringStart(bad, good, putResource(existing))
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}

// Node 1 makes a change without quorum. A client repeats the request once there is a majority. The repeated
// request changes nothing, but is acknowledged. Node 3 misses all this. After a power failure, its replica starts
// first, and receives a write that changes nothing and is not acknowledged. That write must not make its document
// win the merge.
func TestFailedWriteAtStartupDoesNotWinMerge(t *testing.T) {
	withControl(t, "write during the start", func(t *testing.T, write bool) {
		w := newRunningCluster(t, 3, nil)
		w.quiet = true
		first, second, outdated := w.nodes[0], w.nodes[1], w.nodes[2]
		existing := first.asked[first.next]
		w.powerOff()
		w.start(first)
		w.drain()
		w.request(first, putResource("again"))
		w.drain()
		w.start(second)
		w.drain()
		w.request(first, putResource("again"))
		first.asked[first.next] = "again"
		w.drain()
		if !w.safe["again"] {
			t.Fatal("the write was not acknowledged with quorum")
		}
		w.powerOff()
		if write {
			w.failWriteDuringStart(outdated, first, putResource(existing))
		}
		w.healAndDrain()
		w.wantNothingLost()
	})
}

// Node 1's messagingd dies while its cibd keeps running. The other nodes acknowledge a write and
// reboot. When node 1's replica rejoins, the ring has quorum, but the other replicas do not run yet.
func TestReplicaWaitsForPeersAfterMessagingOutage(t *testing.T) {
	w := newRunningCluster(t, 3, nil)
	w.quiet = true
	n := w.nodes[0]
	core := n.core
	w.handle(n, &Lost{})
	w.crash(n)
	w.drain()
	w.commit(w.nodes[1], 1)
	w.powerOff()
	w.boot(w.nodes[1])
	w.boot(n)
	before := w.memberships()
	w.conns++
	n.core, n.member = core, messaging.MemberID{Node: n.id, Client: w.conns}
	n.inbox = []Event{&Joined{Self: n.member}}
	w.announceMembership(0, before)
	w.drain()
	w.createResource(n)
	id := n.asked[n.next]
	w.drain()
	w.healAndDrain()
	w.wantKeptIfAcknowledged(id)
}

// Node 1 is isolated, but never receives the quorum view that reports the loss of quorum. The other nodes
// acknowledge a write and reboot. Node 1's next view is of a ring that has quorum and no other replica.
func TestReplicaWaitsForPeersAfterUnnoticedSplit(t *testing.T) {
	w := newRunningCluster(t, 3, nil)
	w.quiet = true
	n := w.nodes[0]
	w.isolate(n)
	n.inbox = slices.DeleteFunc(n.inbox, func(ev Event) bool { _, isView := ev.(*Quorum); return isView })
	w.drain()
	w.commit(w.nodes[1], 1)
	w.crash(w.nodes[1])
	w.crash(w.nodes[2])
	w.part[w.nodes[1].id] = w.part[n.id]
	w.boot(w.nodes[1])
	w.drain()
	w.createResource(n)
	id := n.asked[n.next]
	w.drain()
	w.healAndDrain()
	w.wantKeptIfAcknowledged(id)
}
