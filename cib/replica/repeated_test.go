// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that a change becomes durable when a client repeats it with quorum, even though the repeated
// request changes nothing. Node 1's quorum lease expires briefly, and node 1 makes the change without quorum,
// while the other nodes stay in their term. Node 1 regains quorum, the client repeats the request, and node 1
// acknowledges it. All nodes lose power before node 3 has stored the change. Node 3 starts first and accepts
// writes without quorum. The change must survive when the other nodes return.
func TestRepeatingAnInquorateWriteWithQuorumMakesItDurable(t *testing.T) {
	for name, second := range map[string]cib.Request{"same write": putResource("again"), "sync": {Op: cib.OpSync}} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			first, slow := w.nodes[0], w.nodes[2]
			for i, req := range []cib.Request{putResource("again"), second} {
				view := w.quorumView(0)
				view.Quorate = i > 0
				w.handle(first, &Quorum{View: view})
				w.drain(slow)
				first.asked[first.next+1] = "again"
				w.request(first, req)
				w.drain(slow)
			}
			if !w.safe["again"] {
				t.Fatal("the repetition was not acknowledged with quorum")
			}
			w.powerOff()
			w.start(slow)
			w.drain()
			w.commit(slow, 2)
			w.healAndDrain()
			w.wantKeptIfAcknowledged("again")
		})
	}
}

// This test checks that a node with an outdated status section does not acknowledge a ticket revocation that a
// later merge would undo. Node 1 is isolated, and misses the grant of the ticket. Node 2 reboots and joins node
// 1's ring, which then has quorum although node 2's replica is not running yet. A client revokes the ticket on
// node 1. Node 3, which has the grant, then merges with the other nodes.
func TestTicketRevokedOnOutdatedNodeStaysRevokedAfterMerge(t *testing.T) {
	modify := func(attrs string) cib.Request {
		data := []byte(`<tickets><ticket_state id="main" ` + attrs + `/></tickets>`)
		return cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data}
	}
	for name, req := range map[string]cib.Request{
		"revoke":                 modify(`granted="false"`),
		"revoke and set another": modify(`granted="false" owner="2"`),
		"delete":                 {Op: cib.OpDelete, Section: "status", Data: []byte(`<ticket_state id="main"/>`)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			outdated, other, holder := w.nodes[0], w.nodes[1], w.nodes[2]
			w.setTicket(holder, true)
			w.setTicket(holder, false)
			w.drain()
			w.isolate(outdated)
			w.drain()
			w.setTicket(holder, true)
			w.drain()
			w.crash(other)
			w.part[other.id] = w.part[outdated.id]
			w.boot(other)
			w.drain()
			outdated.asked[outdated.next+1] = "revocation"
			w.request(outdated, req)
			w.drain()
			w.healAndDrain()
			if w.acked["revocation"] && isGranted(holder.core) {
				t.Error("the revocation was acknowledged with quorum, but the ticket is still granted")
			}
		})
	}
}

// While a ticket revocation is waiting for slow disks, the ticket manager sends it again with a new
// expiry time. The second request must wait for the disks too. Until the revocation is stored, a power
// loss could bring the grant back.
func TestRepeatedTicketRevocationWaitsForDisks(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	first := w.nodes[0]
	w.setTicket(first, true)
	w.drain()
	w.setTicket(first, false)
	first.asked[first.next+1] = "revocation"
	data := []byte(`<ticket_state id="main" granted="false" expires="2"/>`)
	w.request(first, cib.Request{Op: cib.OpModify, Section: "status", Data: data})
	w.drain(w.nodes...)
	if w.acked["revocation"] {
		t.Error("the revocation was acknowledged before any disk had it")
	}
	w.drain()
	if !w.acked["revocation"] {
		t.Error("the revocation was never acknowledged")
	}
}
