// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that even a majority of the replicas drops a ticket if an absent replica might have revoked the
// ticket. The quorum device's lms (last man standing) algorithm gives node 1 quorum on its own, and node 1 revokes
// the ticket. Node 1 then reboots and rejoins the ring, but its cibd does not start yet. The ring now has quorum
// without the device, but no running replica knows of the revocation. Nodes 2 and 3 must therefore drop the
// ticket.
func TestTicketIsDroppedIfAnAbsentNodeMightHaveRevokedIt(t *testing.T) {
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

// This test checks that a ticket stays granted when one of three nodes reboots. Node 1 crashes, and rejoins the
// ring before its cibd starts. Nodes 2 and 3 have quorum throughout, so they cannot have missed a ticket
// revocation and must keep the ticket.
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
