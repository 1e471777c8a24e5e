// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
)

// Quorum alone does not prove that a group of replicas has every write. A group that lacks a majority of the voters
// must therefore wait for the absent nodes (ADR 32). The tests in this file show why. They use these terms:
//
//   - The "voters" are the nodes that were configured in the latest major term.
//   - A replica "trusts" its CIB if it tells its controller that the CIB is up to date.
//   - A "newcomer" is a configured node that has never taken part in a major term.

// formWithout returns a cluster of the given size in which all nodes are running except the one with the highest
// ID. That node is configured, but has never been started.
func formWithout(t *testing.T, nodes int) *simCluster {
	w := newSimCluster(t, 1, nodes)
	w.quiet = true
	for _, n := range w.nodes[:nodes-1] {
		w.start(n)
	}
	w.drain()
	w.commit(w.nodes[0], 1)
	return w
}

// trustsCIB reports whether a controller on the node would be told that its CIB is current.
func (w *simCluster) trustsCIB(n *node) bool {
	w.drain()
	delete(w.acked, "sync")
	n.asked[n.next+1] = "sync"
	w.request(n, cib.Request{Op: cib.OpSync, HeldOnly: true})
	w.drain()
	return w.acked["sync"]
}

// cutOff puts the given nodes into one partition, and all others into another.
func (w *simCluster) cutOff(nodes ...*node) {
	before := w.memberships()
	w.ring += ringStep
	for _, n := range w.nodes {
		w.part[n.id] = 0
		if slices.Contains(nodes, n) {
			w.part[n.id] = 1
		}
	}
	w.announceMembership(0, before)
	w.announceMembership(1, before)
	w.drain()
}

// reloadNodeList tells all running replicas that the node list has changed.
func (w *simCluster) reloadNodeList() {
	for _, n := range w.nodes {
		if n.core != nil {
			w.post(n, &Quorum{View: w.quorumView(w.part[n.id])})
		}
	}
	w.drain()
}

// commitOne makes a write that must be acknowledged, and returns the ID of the resource that it creates.
func (w *simCluster) commitOne(n *node) string {
	w.t.Helper()
	w.commit(n, 1)
	return n.asked[n.next]
}

// wantNoTrustWithout fails the test if node n reports an outdated CIB as up to date. The CIB counts as outdated if it
// lacks the resource with the given ID.
func (w *simCluster) wantNoTrustWithout(n *node, id string) {
	w.t.Helper()
	if w.trustsCIB(n) && !has(n.core.Root(), id) {
		w.t.Errorf("node %d trusts a CIB that lacks the acknowledged write %s", n.id, id)
	}
}

// In this test, two nodes lose a tie break and later regain quorum. They must not report their outdated CIB as up to
// date. A four-node cluster splits in half, and auto_tie_breaker gives quorum to nodes 3 and 4. Nodes 3 and 4
// acknowledge a write and lose power. The administrator replaces node 4 or removes it from the node list. Nodes 1 and 2
// then have quorum, but must wait for node 3, which is still configured and has the write. All four nodes were members
// before the split.
func TestLosersOfATieBreakDoNotTrustTheirOutdatedCIB(t *testing.T) {
	remove := func(w *simCluster, n *node) { n.absent = true; w.reloadNodeList() }
	empty := func(w *simCluster, n *node) { n.disk, n.mark, w.part[n.id] = nil, Mark{}, 1; w.start(n) }
	for name, tc := range map[string]struct {
		repair  func(*simCluster, *node)
		restart bool
	}{
		"node 4 is removed":                          {repair: remove},
		"node 4 is emptied":                          {repair: empty},
		"control: the losers restart before removal": {repair: remove, restart: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 4)
			w.quiet, w.tieBreaker = true, func(part int) bool { return part == 0 }
			a, b, c, d := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3]
			w.cutOff(a, b)
			id := w.commitOne(c)
			w.crash(c)
			w.crash(d)
			if tc.restart {
				w.crash(a)
				w.crash(b)
				w.start(a)
				w.start(b)
			}
			w.drain()
			tc.repair(w, d)
			w.wantNoTrustWithout(a, id)
		})
	}
}

// In this test, a node regains quorum through a peer whose disk was full. The node must not report its outdated CIB as
// up to date. Node 1 is cut off. Nodes 2 to 4 acknowledge a write in a major term, but node 2 cannot store the write
// because its disk is full. Nodes 2 to 4 then lose power. Node 4 is removed from the node list, and node 2 reboots and
// joins node 1. Nodes 1 and 2 have quorum, but they are only two of the four nodes of that major term, and neither has
// the write.
func TestOutdatedCIBIsNotTrustedAfterDiskFillsUp(t *testing.T) {
	for name, full := range map[string]bool{"the disk is full": true, "control: the disk works": false} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 4)
			w.quiet = true
			a, b, c, d := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3]
			b.diskFails = full
			w.isolate(a)
			w.drainWithFullDisks()
			w.createResource(c)
			id := c.asked[c.next]
			w.drainWithFullDisks()
			if !w.acked[id] {
				t.Fatal("the write was not acknowledged")
			}
			for _, n := range []*node{b, c, d} {
				w.crash(n)
			}
			b.diskFails, w.part[b.id], d.absent = false, 1, true
			w.start(b)
			w.wantNoTrustWithout(a, id)
		})
	}
}

// drainWithFullDisks is like drain, but runs a fixed number of rounds, so that it returns even if a disk keeps
// failing.
func (w *simCluster) drainWithFullDisks() {
	for range 100 {
		for _, n := range w.nodes {
			if n.core != nil {
				w.run(n, -1)
				w.deliverNext(n)
				w.save(n)
			}
		}
	}
}

// In this test, an outdated replica reconnects to its group, and then gains quorum through a new node. The replica must
// not report its CIB as up to date. Node 1's replica drops out of the group but keeps running, and node 2 acknowledges
// a write alone. Node 2 then fails, node 1's replica reconnects, and node 3 starts for the first time. Node 1 thus
// misses a write although the network never splits and no disk is wiped.
func TestOutdatedCIBIsNotTrustedAfterReplicaReconnects(t *testing.T) {
	for name, restart := range map[string]bool{"the replica reconnects": false, "control: the replica restarts": true} {
		t.Run(name, func(t *testing.T) {
			w := formWithout(t, 3)
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			w.handle(a, &Lost{})
			process := a.core
			w.kill(a)
			w.drain()
			id := w.commitOne(b)
			w.crash(b)
			w.start(a)
			if !restart {
				a.core = process
			}
			w.start(c)
			w.wantNoTrustWithout(a, id)
		})
	}
}

// This test checks that two of four nodes do not report their outdated CIB as up to date after an even split. The
// other two nodes might have gained quorum through a new node. In the test, nodes 1 to 4 are running, and node 5
// is configured but has never run. Nodes 1 and 2 are cut off. Node 5 starts and joins nodes 3 and 4, and these
// three nodes acknowledge a write and lose power. The administrator removes nodes 4 and 5 from the node list.
// Nodes 1 and 2 then have quorum, but must wait for node 3, which is still configured and has the write.
func TestOutdatedCIBIsNotTrustedAfterEvenSplit(t *testing.T) {
	for name, restart := range map[string]bool{"they keep running": false, "control: they restart": true} {
		t.Run(name, func(t *testing.T) {
			w := formWithout(t, 5)
			a, b, c, d, e := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3], w.nodes[4]
			w.cutOff(a, b)
			w.start(e)
			w.drain()
			id := w.commitOne(c)
			for _, n := range []*node{c, d, e} {
				w.crash(n)
			}
			if restart {
				w.crash(a)
				w.crash(b)
				w.start(a)
				w.start(b)
			}
			d.absent, e.absent = true, true
			w.reloadNodeList()
			w.wantNoTrustWithout(a, id)
		})
	}
}

// This test checks that an isolated node does not report its outdated CIB as up to date when a re-added node gives
// it quorum. While node 3 is down, it is removed from the node list and added again. Nodes 1 and 2 then regard
// node 3 as a new node, although node 3's disk still records that it took part in a major term. Node 1 is cut off,
// and nodes 2 and 3 establish a major term and acknowledge a write. Nodes 2 and 3 lose power, and node 3 restarts
// with an empty disk and joins node 1.
func TestOutdatedCIBIsNotTrustedWhenReaddedNodeJoins(t *testing.T) {
	for name, readded := range map[string]bool{"it was added again": true, "control: it was never removed": false} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3)
			w.quiet = true
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			w.crash(c)
			w.drain()
			for _, absent := range []bool{readded, false} {
				c.absent = absent
				w.reloadNodeList()
			}
			w.cutOff(a)
			w.start(c)
			w.drain()
			id := w.commitOne(b)
			if b.core.record.Written.withoutMajority() {
				t.Fatal("the write does not belong to a major term")
			}
			w.crash(b)
			w.crash(c)
			c.disk, c.mark, w.part[c.id] = nil, Mark{}, 1
			w.start(c)
			w.wantNoTrustWithout(a, id)
		})
	}
}

// This test checks that an isolated node does not report its CIB as up to date when a node with an empty disk
// gives it quorum. Node 1 is cut off. Node 3 starts for the first time, and acknowledges a write together with
// node 2. Both lose power, and node 3 restarts with an empty disk and joins node 1. Node 1 cannot tell this case
// from one in which node 3 has never run.
func TestOutdatedCIBIsNotTrustedWhenWipedNodeJoins(t *testing.T) {
	for name, emptied := range map[string]bool{"it is emptied": true, "control: it keeps its disk": false} {
		t.Run(name, func(t *testing.T) {
			w := formWithout(t, 3)
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			w.cutOff(a)
			w.start(c)
			w.drain()
			id := w.commitOne(b)
			w.crash(b)
			w.crash(c)
			if emptied {
				c.disk, c.mark = nil, Mark{}
			}
			w.part[c.id] = 1
			w.start(c)
			w.wantNoTrustWithout(a, id)
		})
	}
}

// In this test, node 1 gains quorum through a node whose document has no record. Node 1 must not report its outdated CIB
// as up to date. Node 1 is cut off and accepts writes without quorum. Node 3 acknowledges a write together with node 2.
// Both lose power, and node 3 loses its record and joins node 1. No disk is wiped.
func TestOutdatedCIBIsNotTrustedWhenAnImportedDocumentJoins(t *testing.T) {
	for name, writes := range map[string]int{"node 1 is written to without quorum": 3, "control: it is not": 0} {
		t.Run(name, func(t *testing.T) {
			w := newImportedCluster(t, 3)
			w.quiet = true
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			w.rebootOnly(a, b)
			w.commit(a, 1)
			w.cutOff(a)
			w.commit(a, writes)
			w.start(c)
			w.drain()
			id := w.commitOne(b)
			w.crash(b)
			w.dropRecords(c)
			w.part[c.id] = 1
			w.start(c)
			w.wantNoTrustWithout(a, id)
		})
	}
}
