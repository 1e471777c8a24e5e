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

// An unacknowledged write that changes nothing must not make an outdated document win a merge. In this cluster, both
// nodes are needed for quorum. The disk of node 2 fails, so some acknowledged writes are only on the disk of node 1.
// Both nodes reboot, and the replica of node 2 starts first and receives the no-op write.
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

// An acknowledged change must survive a failed write on an outdated node. Node 1 makes the change without quorum, and
// a majority acknowledges it when the client repeats the request. Node 3 misses both requests. After a power failure,
// the replica of node 3 starts first, and receives a write that changes nothing and fails.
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

// After a messaging outage, a replica must not acknowledge a write that a later merge would discard. Node 1's
// messagingd dies while its cibd keeps running. The other nodes acknowledge a write and reboot. When node 1's
// outdated replica rejoins, the ring has quorum, but the other replicas do not run yet.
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

// After a split, a replica must not acknowledge a write that a later merge would discard, even if it was never told
// that it had lost quorum. Node 1 is isolated while the other nodes acknowledge a write and reboot. The next ring
// that node 1 sees has quorum, but no other replica runs in it.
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
