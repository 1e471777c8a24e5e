// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// newMajorityBesideIsolatedNode returns a cluster of three nodes in which node 1 is isolated while node 3 is down.
// Node 3 has since returned and formed a majority with node 2. If node 3's disk fails, that majority can only promise
// a term, and never establishes it.
func newMajorityBesideIsolatedNode(t *testing.T, diskFails, hasTicket bool) *simCluster {
	w := newRunningCluster(t, 3)
	w.quiet = true
	first, third := w.nodes[0], w.nodes[2]
	w.crash(third)
	if hasTicket {
		w.setTicket(first, true)
	}
	w.drain()
	w.cutOff(first)
	third.diskFails = diskFails
	w.start(third)
	w.drainWithFailingDisk(third)
	if !w.nodes[1].core.fresh.hadAllWrites {
		t.Fatal("the majority may not recover resources")
	}
	return w
}

// drainWithFailingDisk runs the nodes until they are idle. The disk of the given node answers a limited number of
// times, because a failed write is retried forever.
func (w *simCluster) drainWithFailingDisk(n *node) {
	for range 3 {
		w.drain(n)
		w.save(n)
	}
	w.drain(n)
}

// Node 2 reboots and joins node 1, so the merge has to choose node 1's status section. Node 2's disk shows that a
// majority has run without node 1. Node 1's ticket must therefore not stay granted.
func TestMergeDropsTicketAfterATermThatWasOnlyPromised(t *testing.T) {
	withControl(t, "the disk of node 3 fails", func(t *testing.T, diskFails bool) {
		w := newMajorityBesideIsolatedNode(t, diskFails, true)
		first, second, third := w.nodes[0], w.nodes[1], w.nodes[2]
		w.crash(second)
		w.part[second.id] = w.part[first.id]
		w.start(second)
		w.drain(third)
		if isGranted(first.core) {
			t.Error("the ticket is still granted, although another majority may have begun to revoke it")
		}
	})
}

// The majority grants a ticket, while a client changes the configuration on the isolated node 1. Node 2 then loses
// node 3 and joins node 1. Node 2 has the most recent status section, so the ticket must stay granted.
func TestMergePrefersStatusSectionFromATermThatWasOnlyPromised(t *testing.T) {
	withControl(t, "the disk of node 3 fails", func(t *testing.T, diskFails bool) {
		w := newMajorityBesideIsolatedNode(t, diskFails, false)
		first, second, third := w.nodes[0], w.nodes[1], w.nodes[2]
		second.asked[second.next+1] = "grant"
		w.setTicket(second, true)
		w.createResource(first)
		w.drain(third)
		if !w.safe["grant"] {
			t.Fatal("the grant was not acknowledged with quorum")
		}
		w.crash(third)
		w.drain()
		w.cutOff()
		if !isGranted(second.core) {
			t.Error("the merge chose the status section of the isolated node, and dropped the ticket")
		}
	})
}

// The same must hold for a minor term. Four nodes use a tie breaker. Nodes 3 and 4 see node 2 go down, and are cut off.
// Node 2 returns and gives node 1 quorum. Node 1 then reboots and joins nodes 3 and 4.
func TestMergeDropsTicketAfterAMinorTermThatWasOnlyPromised(t *testing.T) {
	withControl(t, "the disk of node 2 fails", func(t *testing.T, diskFails bool) {
		w := newRunningCluster(t, 4)
		w.quiet = true
		first, second := w.nodes[0], w.nodes[1]
		w.tieBreaker = func(part int) bool { return first.inRing && w.part[first.id] == part && len(w.peers(part)) == 2 }
		w.crash(second)
		w.setTicket(first, true)
		w.drain()
		w.cutOff(w.nodes[2:]...)
		second.diskFails = diskFails
		w.start(second)
		w.drainWithFailingDisk(second)
		if !first.core.fresh.hadAllWrites {
			t.Fatal("nodes 1 and 2 may not recover resources")
		}
		w.crash(first)
		w.part[first.id] = 1
		w.start(first)
		w.drain(second)
		if isGranted(first.core) {
			t.Error("the ticket is still granted, although another partition has had quorum since")
		}
	})
}
