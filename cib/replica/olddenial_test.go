// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that an old ticket revocation does not cancel a newer grant of the same ticket in the majority
// partition. After a cold start, a ticket manager revokes a ticket that is not granted, to record that this site does
// not hold the ticket. Only node 1 stores that revocation before all nodes lose power. Nodes 2 and 3 start and are
// granted the ticket. They must keep the ticket when node 1 returns.
func TestOldRevocationDoesNotCancelANewerTicketGrant(t *testing.T) {
	for name, revoke := range map[string]func(w *simCluster, n *node){
		"control": func(*simCluster, *node) {},
		"the other replicas have not started": func(w *simCluster, n *node) {
			w.boot(w.nodes[1])
			w.start(n)
			w.drain()
			w.setTicket(n, false)
			w.drain()
		},
		"the other disks are slower": func(w *simCluster, n *node) {
			w.healAndDrain()
			w.setTicket(n, false)
			w.drain(w.nodes[1:]...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			absent, holder := w.nodes[0], w.nodes[1]
			w.powerOff()
			revoke(w, absent)
			w.powerOff()
			w.start(holder)
			w.start(w.nodes[2])
			w.drain()
			w.setTicket(holder, true)
			w.drain()
			if !isGranted(holder.core) || !holder.core.auth.established {
				t.Fatal("the ticket was not granted in a term")
			}
			w.start(absent)
			w.drain()
			if !isGranted(holder.core) {
				t.Error("nobody revoked the ticket after it was granted, but the merge did")
			}
		})
	}
}

// This test revokes a ticket on a node that does not know that the ticket is granted. Once acknowledged, the revocation
// must still take effect. Node 1 is down while the majority is granted the ticket. Node 1 then starts in a separate
// partition, and a client revokes the ticket there. The revocation might be acknowledged before or after the partitions
// merge. In either case, the ticket must not be granted in the merged document.
func TestOutdatedNodeCanRevokeTicket(t *testing.T) {
	withControl(t, "minor term", func(t *testing.T, minor bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		outdated, other, holder := w.nodes[0], w.nodes[1], w.nodes[2]
		w.crash(outdated)
		w.drain()
		w.setTicket(holder, true)
		w.drain()
		w.isolate(holder)
		w.crash(other)
		if minor {
			w.tieBreaker = func(part int) bool { return part == 0 }
		} else {
			w.boot(other)
		}
		w.start(outdated)
		w.drain()
		outdated.asked[outdated.next+1] = "revocation"
		w.setTicket(outdated, false)
		w.drain()
		if w.acked["revocation"] != minor {
			t.Fatalf("acknowledged before the merge: %t", !minor)
		}
		w.split(1)
		w.drain()
		if w.acked["revocation"] && isGranted(holder.core) {
			t.Error("the revocation was acknowledged, but the ticket is still granted")
		}
	})
}
