// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that an acknowledged write is not lost in a merge with a replica that never received it. Nodes 1 and
// 2 acknowledge write A. Node 3 misses write A, but then applies writes B and C from its own clients. Nodes 1 and 2
// lose power and return. The merge must keep write A rather than writes B and C.
func TestAcknowledgedWriteSurvivesMessageLoss(t *testing.T) {
	for _, allLosePower := range []bool{false, true} {
		t.Run(fmt.Sprint("all lose power: ", allLosePower), func(t *testing.T) {
			w := newRunningCluster(t, 3)
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			c.paused = true
			w.createResource(a)
			for range 20 {
				for _, n := range []*node{a, b} {
					w.run(n, -1)
					w.deliverNext(n)
					w.save(n)
				}
			}
			c.inbox, c.paused = nil, false
			for range 2 {
				w.createResource(c)
				w.handle(c, &Deliver{From: c.member, Body: w.sent[c.id][0], Transitional: true})
				w.sent[c.id] = nil
			}
			w.save(c)
			w.crash(a)
			w.crash(b)
			w.drain()
			if allLosePower {
				w.powerOff()
			}
			w.healAndDrain()
			if lost := w.lostWrites(); len(lost) > 0 {
				t.Errorf("acknowledged writes are lost: %v", lost)
			}
			if unsaved := w.unsavedWrites(); len(unsaved) > 0 {
				t.Errorf("writes were discarded without being saved: %v", unsaved)
			}
		})
	}
}

// This test checks that a write is not acknowledged while it is on only two of five disks. The other three nodes could
// form a majority that lacks the write. Only nodes 1 to 3 are running, and node 1 sends the write. Node 3 fails before
// it has stored the write, and its last message is lost. Node 2 has stored the write and confirms it to node 1. Because
// that confirmation follows a lost message, the messaging layer delivers it as part of the membership change (in the
// transitional configuration).
func TestWriteOnTooFewDisksIsNotAcknowledged(t *testing.T) {
	withControl(t, "echo follows a gap", func(t *testing.T, gap bool) {
		w := newRunningCluster(t, 5)
		w.quiet = true
		first, second, third := w.nodes[0], w.nodes[1], w.nodes[2]
		w.crash(w.nodes[3])
		w.crash(w.nodes[4])
		w.drain()

		w.createResource(first)
		id := first.asked[first.next]
		w.drain(second, third)
		// Node 3 sends a message that nobody receives.
		w.request(third, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(`<node_state id="3"/>`)})
		w.save(second)
		for _, body := range w.sent[second.id] {
			for _, n := range []*node{first, second} {
				n.inbox = append(n.inbox, &Deliver{From: second.member, Body: body, Transitional: gap})
			}
		}
		w.sent[second.id] = nil
		w.crash(third)
		w.drain()

		w.powerOff()
		for _, n := range w.nodes[2:] {
			w.start(n)
		}
		w.drain()
		w.commit(third, 1)
		w.healAndDrain()
		w.wantKeptIfAcknowledged(id)
	})
}
