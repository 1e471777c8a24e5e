// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// With the quorum device's lms (last man standing) algorithm, a single node can acknowledge a ticket revocation.
// Node 1 does so, reboots, and joins the ring before its cibd starts. The ring then has quorum without the device,
// and the other replicas are a majority. They do not know of the revocation, so they must drop the ticket.
func TestLastManStandingRebootDropsTicket(t *testing.T) {
	w := newDeviceCluster(t, 3)
	w.revokeAloneAndCrash()
	w.part[1], w.tieBreaker = 0, func(int) bool { return true }
	w.boot(w.nodes[0])
	for _, n := range w.nodes[1:] {
		if !w.claimsToBeCurrent(n) {
			t.Errorf("node %d does not let its controller recover resources", n.id)
		}
		wantDropped(t, n, true, deviceVoteLost)
	}
}

// Node 1 reboots while the others keep quorum, so they cannot have missed a ticket revocation. They must keep the
// ticket when node 1 joins the ring before its cibd starts.
func TestTicketSurvivesRebootOfOneNode(t *testing.T) {
	w := newDeviceCluster(t, 3)
	w.crash(w.nodes[0])
	w.drain()
	w.boot(w.nodes[0])
	w.drain()
	w.healAndDrain()
	for _, n := range w.nodes {
		wantDropped(t, n, false, deviceVoteLost)
	}
}
