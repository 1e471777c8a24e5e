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

// failWriteDuringStart sends a write to a cluster that is still starting, and checks that the write fails. It
// boots both of the given nodes, but starts the replica only on the first node, which receives the write. The
// write must fail because the second node's replica does not join in time.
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

// This test checks that an outdated document does not win a merge because of an unacknowledged no-op write. The
// cluster has two nodes and needs both for quorum. Node 2's disk fails, so some acknowledged writes are only on
// node 1's disk. Both nodes reboot. Node 2's replica starts first, and receives a write that changes nothing. The
// acknowledged writes must survive when node 1's replica starts.
func TestWritesStoredOnOneDiskSurviveReboot(t *testing.T) {
	withControl(t, "write during the start", func(t *testing.T, write bool) {
		w := newRunningCluster(t, 2)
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

// This test checks that an acknowledged change survives a failed write on an outdated node. A client creates a resource
// on node 1, which has no quorum. After node 2 has joined, the client repeats the request, and nodes 1 and 2
// acknowledge it. Node 3 is off and misses both requests. After a power failure, node 3's replica starts first, and
// receives a third request, which changes nothing. The third request fails, and must not make node 3's document win the
// merge.
func TestFailedWriteDoesNotDecideAMerge(t *testing.T) {
	withControl(t, "write during the start", func(t *testing.T, write bool) {
		w := newRunningCluster(t, 3)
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

// This test checks that, after a messaging outage, a replica does not acknowledge a write that a later merge would
// discard. Node 1's messagingd dies while its cibd keeps running. Nodes 2 and 3 acknowledge a write and lose
// power. Node 2 boots, but its replica does not start yet. Node 1 rejoins with its outdated replica, so the ring
// has quorum. Node 1 then receives a write. If node 1 acknowledges that write, the write must survive the merge.
func TestReplicaWaitsForPeersAfterMessagingOutage(t *testing.T) {
	w := newRunningCluster(t, 3)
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

// This test checks that, after a split, a replica does not acknowledge a write that a later merge would discard.
// Node 1 is isolated, but its replica is never notified of the loss of quorum. Nodes 2 and 3 acknowledge a write
// and crash. Node 2 boots and forms a quorate ring with node 1, but node 2's replica does not start yet. Node 1
// then receives a write. If node 1 acknowledges that write, the write must survive the merge.
func TestReplicaWaitsForPeersAfterUnnoticedSplit(t *testing.T) {
	w := newRunningCluster(t, 3)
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
