// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
)

// This test checks that a merge keeps the newest ticket revocation even if the list of revocations has reached its
// maximum length. Node 3 is cut off. Nodes 1 and 2 acknowledge a revocation, and lose power before the ring
// notices the split. Node 1 then restarts and merges with node 3. The older entries in node 3's list must not push
// the new revocation out of the merged list.
func TestNewestRevocationIsKeptWhenListIsFull(t *testing.T) {
	for _, earlier := range []int{1, maxRevoked} {
		t.Run(fmt.Sprint(earlier, " earlier revocations"), func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			first, cutOff := w.nodes[0], w.nodes[2]
			for range earlier {
				w.setTicket(first, true)
				w.setTicket(first, false)
				w.drain()
			}
			w.setTicket(first, true)
			w.drain()

			w.part[cutOff.id] = 1
			first.asked[first.next+1] = "revocation"
			w.setTicket(first, false)
			w.drain()
			if !w.acked["revocation"] {
				t.Fatal("the revocation was not acknowledged")
			}
			w.part[cutOff.id] = 0
			w.crash(first)
			w.crash(w.nodes[1])
			w.drain()
			w.start(first)
			w.drain()
			if isGranted(first.core) {
				t.Error("the revoked ticket is granted again")
			}
		})
	}
}

// cleanUpTicket deletes the ticket's state, and expects the deletion to be acknowledged with quorum.
func (w *simCluster) cleanUpTicket(n *node) {
	w.t.Helper()
	n.asked[n.next+1] = "cleanup"
	w.request(n, cib.Request{Op: cib.OpDelete, Section: "status", Data: []byte(`<ticket_state id="main"/>`)})
	w.drain()
	if !w.safe["cleanup"] {
		w.t.Fatal("the deletion was not acknowledged with quorum")
	}
}

// This test checks that an old snapshot does not restore a ticket that a majority deleted
// after the snapshot was taken. The steps are:
//
//  1. cibd dies on nodes 2 and 3.
//  2. On node 1, cibd saves a snapshot in which the ticket is granted, and dies too.
//  3. On nodes 2 and 3, cibd restarts with an empty status section, acknowledges the
//     deletion of the ticket, and dies again.
//  4. cibd starts on all three nodes together. Node 1 must drop the ticket.
func TestOldSnapshotDoesNotRestoreDeletedTicket(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	holder, others := w.nodes[0], w.nodes[1:]
	w.setTicket(holder, true)
	w.drain()
	for _, n := range others {
		w.kill(n)
	}
	w.drain()
	snapshot := holder.core.Snapshot().Encode()
	w.kill(holder)
	for _, n := range others {
		w.start(n)
	}
	w.drain()
	w.cleanUpTicket(others[0])
	for _, n := range others {
		w.kill(n)
	}
	for _, n := range others {
		w.start(n)
	}
	w.start(holder)
	holder.core = Start(Config{
		Root: document.Clone(holder.disk), Mark: holder.mark, Seed: "restart", Snapshot: snapshot, SnapshotAge: 30 * time.Second,
	})
	w.drain()
	wantDropped(t, holder, true, outdatedStatus)
}
