// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging/protocol"
)

// These tests show why a group that lacks a majority of the previous voters must wait for the absent nodes (ADR 32).
// A newcomer is a configured node that has never been in a major term.

// formWithout returns a cluster whose last node is configured but has never been started.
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

// wantNoTrustWithout fails the test if the node trusts a CIB that lacks the write.
func (w *simCluster) wantNoTrustWithout(n *node, id string) {
	w.t.Helper()
	if w.trustsCIB(n) && !has(n.core.Root(), id) {
		w.t.Errorf("node %d trusts a CIB that lacks the acknowledged write %s", n.id, id)
	}
}

// Four nodes split in half, and auto_tie_breaker gives quorum to nodes 3 and 4. They acknowledge a write and then lose
// power. The administrator replaces or removes node 4. Node 3 is still configured and has the write. No node is new.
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
			w := newRunningCluster(t, 4, nil)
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

// Node 1 is cut off from three nodes, which acknowledge a write in a major term although the disk of node 2 is full.
// Node 2 reboots and meets node 1. They are half of the voters, and neither has the write.
func TestRebootedVoterWithAFullDiskDoesNotVouchForAnOutdatedCIB(t *testing.T) {
	for name, full := range map[string]bool{"the disk is full": true, "control: the disk works": false} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 4, nil)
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

// drainWithFullDisks is like drain, but also ends while a disk keeps failing.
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

// The replica of node 1 drops out of the group but keeps running, so node 2 acknowledges a write alone. Node 2 then
// fails, and node 3 starts for the first time. There is no split, and no disk is emptied.
func TestReplicaThatDroppedOutDoesNotTrustItsCIBBesideANewcomer(t *testing.T) {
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

// Node 5 is being added when the other four split in half. It joins nodes 3 and 4, which then acknowledge a write. All
// three lose power, and the administrator removes two of them. The third is still configured and has the write.
func TestHalfOfTheVotersDoNotTrustTheirCIBAfterTheOtherHalfWroteWithANewNode(t *testing.T) {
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

// Node 3 is removed and configured again, so it is a newcomer whose disk is still a voter. It forms a major term with
// node 2 while node 1 is cut off, and is then emptied.
func TestReaddedNodeDoesNotHideAWriteOfAMajorTerm(t *testing.T) {
	for name, readded := range map[string]bool{"it was added again": true, "control: it was never removed": false} {
		t.Run(name, func(t *testing.T) {
			w := newRunningCluster(t, 3, nil)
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

// Node 1 cannot tell a node that has never joined from one that joined during the split and was then emptied.
func TestCutOffNodeDoesNotTrustItsCIBBesideAnEmptiedNewcomer(t *testing.T) {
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

// Node 3 is down while the others are upgraded, so it counts as a newcomer. It acknowledges a write with node 2 while
// node 1 is cut off, and is then upgraded. No disk is emptied.
func TestNodeThatMissedAnUpgradeDoesNotVouchForAnOutdatedCIB(t *testing.T) {
	for name, writes := range map[string]int{"node 1 is written to without quorum": 3, "control: it is not": 0} {
		t.Run(name, func(t *testing.T) {
			older := []protocol.Range{{Oldest: Oldest, Newest: versionTerms - 1}}
			w := newRunningCluster(t, 3, older)
			w.quiet = true
			a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
			w.crash(c)
			for _, n := range []*node{a, b} {
				w.crash(n)
				w.start(n)
				w.drain()
			}
			w.commit(a, 1)
			w.cutOff(a)
			w.commit(a, writes)
			w.releases = older
			w.start(c)
			w.releases = nil
			w.drain()
			id := w.commitOne(b)
			w.crash(b)
			w.crash(c)
			w.part[c.id] = 1
			w.start(c)
			w.wantNoTrustWithout(a, id)
		})
	}
}
