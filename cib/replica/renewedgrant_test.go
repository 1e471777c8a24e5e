// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// mustRevoke revokes the ticket on node n, and expects the revocation to be acknowledged with quorum.
func (w *simCluster) mustRevoke(n *node) {
	w.t.Helper()
	n.asked[n.next+1] = "revocation"
	w.setTicket(n, false)
	w.drain()
	if !w.safe["revocation"] {
		w.t.Fatal("the revocation was not acknowledged with quorum")
	}
}

// wantRevokedEverywhere checks that no replica shows the ticket as granted.
func (w *simCluster) wantRevokedEverywhere() {
	w.t.Helper()
	for _, n := range w.nodes {
		if isGranted(n.core) {
			w.t.Errorf("node %d has the ticket, although the latest acknowledged write revoked it", n.id)
		}
	}
}

// A two_node cluster that holds a ticket splits. Node 2's cibd is down at that moment, so it drops the grant when it
// restarts. The ticket manager renews the ticket on node 2, and later revokes it there. The revocation is the latest
// write, so the merge must not bring back node 1's grant. In the control, the ticket is revoked without a renewal.
func TestRevocationOfRenewedTicketEndsTheEarlierGrant(t *testing.T) {
	withControl(t, "the ticket is renewed first", func(t *testing.T, renews bool) {
		w := newRunningCluster(t, 2)
		w.quiet = true
		w.tieBreaker = func(int) bool { return true }
		holder, other := w.nodes[0], w.nodes[1]
		w.setTicket(holder, true)
		w.drain()
		restart := w.killKeepingSnapshot(other)
		w.drain()
		w.cutOff(other)
		restart()
		w.waitForOthers(other)
		if renews {
			w.setTicket(other, true)
			w.drain()
		}
		w.mustRevoke(other)
		w.cutOff()
		w.wantRevokedEverywhere()
	})
}

// Node 2 of a two_node cluster revokes a ticket that has no state yet, and loses power before it has stored that write.
// Node 1 is then granted the ticket. Node 2 boots with quorum but without reaching node 1, and revokes the ticket again.
// That revocation must end the grant in the merge. In the control, node 2 has stored its first revocation.
func TestRevocationEndsGrantAfterEarlierRevocationWasNotStored(t *testing.T) {
	withControl(t, "the first revocation is not stored", func(t *testing.T, unstored bool) {
		w := newRunningCluster(t, 2)
		w.quiet = true
		w.tieBreaker = func(int) bool { return true }
		holder, other := w.nodes[0], w.nodes[1]
		w.setTicket(other, false)
		if unstored {
			w.drain(other)
		} else {
			w.drain()
		}
		w.crash(other)
		w.drain()
		w.setTicket(holder, true)
		w.drain()
		w.cutOff(other)
		w.start(other)
		w.drain()
		w.mustRevoke(other)
		w.cutOff()
		w.wantRevokedEverywhere()
	})
}
