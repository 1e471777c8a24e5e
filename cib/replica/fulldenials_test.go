// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
)

// grantAndDeleteTickets grants the given number of new tickets in one write, and deletes them in another.
func (w *simCluster) grantAndDeleteTickets(n *node, count int) {
	data := []byte("<tickets>")
	for i := range count {
		data = fmt.Appendf(data, `<ticket_state id="t%d" granted="true"/>`, i)
	}
	w.request(n, cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: append(data, "</tickets>"...)})
	w.drain()
	w.request(n, cib.Request{Op: cib.OpDelete, Section: "status", XPath: "/cib/status/tickets"})
	w.drain()
}

// A two_node cluster has granted and deleted many tickets in the past. Node 2 loses power, and node 1 is granted a new
// ticket. Node 2 boots with quorum but without reaching node 1, and revokes that ticket. The merge must end the grant.
func TestRevocationEndsUnknownGrantAfterManyEarlierTickets(t *testing.T) {
	withControl(t, "the list of revocations is full", func(t *testing.T, full bool) {
		w := newRunningCluster(t, 2)
		w.quiet = true
		w.tieBreaker = func(int) bool { return true }
		holder, other := w.nodes[0], w.nodes[1]
		count := maxDenials/len(w.nodes) - 1
		if full {
			count++
		}
		for _, n := range w.nodes {
			w.grantAndDeleteTickets(n, count)
		}
		w.crash(other)
		w.drain()
		w.setTicket(holder, true)
		w.drain()
		w.cutOff(other)
		w.start(other)
		w.drain()
		other.asked[other.next+1] = "revocation"
		w.setTicket(other, false)
		w.drain()
		w.cutOff()
		if w.safe["revocation"] && isGranted(holder.core) {
			t.Error("the revocation was acknowledged with quorum, but the ticket is granted after the merge")
		}
		if !full && !w.safe["revocation"] {
			t.Error("the revocation was not acknowledged with quorum")
		}
	})
}
