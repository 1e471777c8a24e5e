// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// missMajority makes node 1 miss a write. It pauses node 1 while nodes 2 and 3 acknowledge the write, and then
// powers off nodes 2 and 3. The argument voter is node 2 or node 3. That node boots again and joins node 1's ring,
// where it provides a quorum vote but does not start its replica.
//
// The function returns the membership event and the quorum event that node 1 has yet to receive. The membership event
// is nil if node 1 was alone in its process group.
func (w *simCluster) missMajority(voter *node) (change, quorum Event) {
	paused := w.nodes[0]
	group := w.members(0)
	w.part[paused.id] = 1
	w.ring += 4
	for _, n := range w.nodes[1:] {
		n.core = nil
	}
	w.start(w.nodes[1])
	w.start(w.nodes[2])
	inbox := paused.inbox
	paused.inbox = nil
	w.drain()
	w.commit(w.nodes[1], 1)
	paused.inbox = inbox
	for _, n := range w.nodes[1:] {
		n.core, n.inRing = nil, n == voter
	}
	w.part[paused.id] = 0
	w.ring += 4
	left := &messaging.ConfigChange{Ring: messaging.RingID{Rep: 1, Seq: w.ring}, Members: group[:1]}
	for _, m := range group[1:] {
		left.Left = append(left.Left, messaging.MemberChange{Member: m, Reason: messaging.ReasonNodeDown})
		change = &View{Change: left}
	}
	return change, &Quorum{View: w.quorumView(0)}
}

// claimsToBeCurrent reports whether a replica tells its controller that the CIB is up to date in the current ring.
func (w *simCluster) claimsToBeCurrent(n *node) bool {
	w.drain()
	id := fmt.Sprint("sync", n.next)
	n.asked[n.next+1] = id
	w.request(n, cib.Request{Op: cib.OpSync, HeldOnly: true, Data: fmt.Appendf(nil, `<ring seq="%d"/>`, w.ring)})
	w.drain()
	return w.acked[id]
}

// Node 1 is paused while a majority acknowledges a write. After it resumes, it must not tell its controller
// that its CIB is up to date until it has synchronized with a majority.
func TestPausedReplicaDoesNotClaimToBeUpToDate(t *testing.T) {
	for name, fault := range map[string]func(w *simCluster, paused, second, third *node){
		"the quorum view is late": func(w *simCluster, paused, second, _ *node) {
			change, _ := w.missMajority(second)
			w.post(paused, change)
		},
		"the quorum view is late, and the group has not changed": func(w *simCluster, _, second, third *node) {
			w.crash(third)
			w.drain()
			w.kill(second)
			w.drain()
			w.missMajority(third)
		},
		"the voter had no replica before the pause": func(w *simCluster, paused, _, third *node) {
			w.kill(third)
			w.drain()
			change, quorum := w.missMajority(third)
			w.post(paused, change)
			w.post(paused, quorum)
		},
		"the voter had no replica before the pause, and the quorum view comes first": func(w *simCluster, paused, _, third *node) {
			w.kill(third)
			w.drain()
			change, quorum := w.missMajority(third)
			w.post(paused, quorum)
			w.post(paused, change)
		},
		"a report from the old ring is still queued": func(w *simCluster, paused, second, third *node) {
			w.crash(third)
			w.drain()
			w.handle(second, &Quorum{View: w.quorumView(0)})
			w.deliverNext(second)
			change, quorum := w.missMajority(third)
			w.handle(paused, quorum)
			w.post(paused, change)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			paused := w.nodes[0]
			fault(w, paused, w.nodes[1], w.nodes[2])
			if w.claimsToBeCurrent(paused) {
				t.Error("the replica lacks an acknowledged write, but tells the controller that it is current")
			}
			w.post(paused, &Quorum{View: w.quorumView(0)})
			w.start(w.nodes[1])
			if !w.claimsToBeCurrent(paused) {
				t.Error("the replica is not current after it has synchronized with a majority")
			}
		})
	}
}

// After a gap in the ring sequence numbers, a replica treats its document as possibly outdated. This test checks that
// it does so only until the next ring forms. When node 2 boots, the sequence number increases by more than the normal
// step. To node 1, this gap suggests that the other nodes formed a ring without it, in which they might have accepted
// writes. Node 3 then fails, and another ring forms, this time without a gap. In this last ring, node 1 must treat its
// document as up to date.
func TestReplicaTrustsItsCIBAgainOnceRingNumbersAreConsecutive(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	w.crash(w.nodes[1])
	w.drain()
	w.ring += 100
	w.boot(w.nodes[1])
	w.drain()
	w.crash(w.nodes[2])
	if !w.claimsToBeCurrent(w.nodes[0]) {
		t.Error("the replica does not trust its document, although no majority can have formed without it")
	}
}
