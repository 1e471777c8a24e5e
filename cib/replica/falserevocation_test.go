// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
)

// This test checks that the majority keeps its ticket when it merges with a minority that has dropped the ticket
// only as a precaution. Nodes 1 to 3 hold the ticket throughout, and no client revokes it. Node 4 is isolated, and
// node 5 later reboots and joins node 4. Nodes 4 and 5 drop the ticket because their status section is outdated.
// The partitions then merge.
func TestMajorityKeepsTicketThatMinorityDropped(t *testing.T) {
	withControl(t, "node 5 reboots", func(t *testing.T, reboots bool) {
		w := newRunningCluster(t, 5)
		w.quiet = true
		holder, early, late := w.nodes[0], w.nodes[3], w.nodes[4]
		w.setTicket(holder, true)
		w.drain()
		w.isolate(early)
		w.drain()
		if reboots {
			w.crash(late)
			w.part[late.id] = w.part[early.id]
			w.start(late)
		} else {
			w.isolate(late)
		}
		w.drain()
		if !isGranted(holder.core) {
			t.Fatal("the ticket is not granted before the merge")
		}
		w.healAndDrain()
		if !isGranted(holder.core) {
			t.Errorf("nobody revoked the ticket, but the merge did: %v", slices.Contains(holder.log, "revoked a ticket while merging the CIBs of partitions"))
		}
	})
}

// This test checks that a ticket revocation in a minority partition takes effect in the majority when the
// partitions merge. Before the revocation, the minority (nodes 4 and 5) has already dropped the ticket as a
// precaution, because its status section is outdated. The majority still holds the ticket.
func TestTicketRevocationInMinoritySurvivesMerge(t *testing.T) {
	for name, tc := range map[string]struct {
		write   func(w *simCluster, n *node)
		granted bool
	}{
		"revoke": {write: func(w *simCluster, n *node) { w.setTicket(n, false) }},
		"delete": {write: func(w *simCluster, n *node) {
			w.request(n, cib.Request{Op: cib.OpDelete, Section: "status", Data: []byte(`<ticket_state id="main"/>`)})
		}},
		"grant and revoke": {write: func(w *simCluster, n *node) {
			w.setTicket(n, true)
			w.setTicket(n, false)
		}},
		"revoke after another merge": {write: func(w *simCluster, n *node) {
			w.kill(n)
			w.start(n)
			w.drain()
			w.kill(w.nodes[4])
			w.drain()
			w.setTicket(n, false)
		}},
		"grant": {granted: true, write: func(w *simCluster, n *node) { w.setTicket(n, true) }},
		"set another attribute": {granted: true, write: func(w *simCluster, n *node) {
			w.request(n, cib.Request{Op: cib.OpModify, Section: "status", Data: []byte(`<ticket_state id="main" owner="1"/>`)})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 5)
			w.quiet = true
			holder, early, late := w.nodes[0], w.nodes[3], w.nodes[4]
			w.setTicket(holder, true)
			w.drain()
			w.isolate(early)
			w.drain()
			w.crash(late)
			w.part[late.id] = w.part[early.id]
			w.start(late)
			w.drain()
			wantDropped(t, early, true, outdatedStatus)
			tc.write(w, early)
			w.drain()
			w.healAndDrain()
			if isGranted(holder.core) != tc.granted {
				t.Errorf("granted: %t", !tc.granted)
			}
		})
	}
}

// This test checks that a merge revokes a ticket, and logs the reason, if it cannot tell
// whether a grant came before or after a revocation. In a two_node cluster, a client on node 2
// revokes a ticket that is not granted. Node 2 stores the revocation, but loses power before
// node 1 has received it. A client on node 1 then grants the ticket. Finally, node 2 returns
// and merges with node 1.
func TestMergeRevokesTicketIfWriteOrderIsUnknown(t *testing.T) {
	withControl(t, "node 2 stores a revocation", func(t *testing.T, stores bool) {
		w := newRunningCluster(t, 2)
		w.quiet = true
		w.tieBreaker = func(int) bool { return true }
		survivor, lost := w.nodes[0], w.nodes[1]
		if stores {
			w.setTicket(lost, false)
			w.handle(lost, &Deliver{From: lost.member, Body: w.sent[lost.id][0]})
			w.save(lost)
		}
		w.crash(lost)
		w.drain()
		w.setTicket(survivor, true)
		w.drain()
		w.start(lost)
		w.drain()
		wantDropped(t, survivor, stores, unorderedRevocation)
	})
}
