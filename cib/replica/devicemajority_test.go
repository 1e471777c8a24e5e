// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// A majority of the replicas must drop a ticket if an absent replica may have revoked it alone, as the quorum
// device's lms (last man standing) algorithm allows. Here, node 1 revokes the ticket alone, reboots, and joins the
// ring before its cibd starts. The ring then has quorum without the device, but no running replica knows of the
// revocation.
func TestTicketIsDroppedAfterOnlyQuorateNodeReboots(t *testing.T) {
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
