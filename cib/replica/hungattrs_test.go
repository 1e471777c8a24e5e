// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// drainRunning runs the nodes until all but the paused ones are idle.
func (w *simCluster) drainRunning() {
	for moved := true; moved; {
		moved = false
		for _, n := range w.nodes {
			moved = moved || !n.paused && len(n.inbox) > 0 || len(w.sent[n.id]) > 0 || len(n.saves) > 0
			w.run(n, -1)
			w.deliverNext(n)
			w.save(n)
		}
	}
}

// mergeWhileHung merges all partitions while one replica does not respond. The argument hung is the node of the
// unresponsive replica. The argument witness is a second node, whose replica times out and tells the group to
// synchronize without the unresponsive replica.
func (w *simCluster) mergeWhileHung(hung, witness *node) {
	w.t.Helper()
	hung.paused = true
	w.split(1)
	w.drainRunning()
	for range skipAfter {
		w.handle(witness, &Tick{})
		w.drainRunning()
	}
	if witness.core.Mode() != ModeReady {
		w.t.Fatal("the group did not continue without the replica that hangs")
	}
	hung.paused = false
	w.drain()
}

// This test checks that a node keeps its transient attributes if its cibd hangs during a merge. Nodes 1 and 2
// merge with the majority partition, and the merge chooses the majority's status section. Node 2's cibd hangs, so
// the group synchronizes without node 2. If node 2 lost its attributes, its resources would be demoted for lack of
// a promotion score, or stopped for lack of pingd.
func TestAttributesOfHungMemberSurviveMerge(t *testing.T) {
	withControl(t, "the majority reboots", func(t *testing.T, reboots bool) {
		w := newRunningCluster(t, 5)
		w.quiet = true
		witness, hung, majority := w.nodes[0], w.nodes[1], w.nodes[2:]
		w.setAttrOf(hung, hung, "master-db", "100")
		w.setAttrOf(hung, hung, "pingd", "0")
		w.drain()
		w.isolate(witness)
		w.isolate(hung)
		w.drain()
		w.setAttrOf(hung, hung, "pingd", "1000")
		w.setAttrOf(hung, hung, "terminate", "true")
		w.drain()
		if reboots {
			for _, n := range majority {
				w.crash(n)
			}
			for _, n := range majority {
				w.start(n)
			}
			w.drain()
		}
		w.mergeWhileHung(hung, witness)
		for _, n := range w.nodes {
			if score, ping := attrOf(n, hung, "master-db"), attrOf(n, hung, "pingd"); score != "100" || ping != "1000" {
				t.Errorf("node %d has the values %q and %q, want 100 and 1000", n.id, score, ping)
			}
			if attrOf(n, hung, "terminate") != "" {
				t.Errorf("node %d has restored an attribute that the cluster sets", n.id)
			}
			if n.core.digest() != witness.core.digest() {
				t.Errorf("node %d differs from node %d", n.id, witness.id)
			}
		}
	})
}
