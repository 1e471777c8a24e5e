// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that a restarted cibd restores its node's attributes from its snapshot, even if a peer's new
// status section already has data for that node. Node 2 is down, and node 1's cibd dies. Node 2 then boots with an
// empty status section and writes to node 1's node_state element, as a DC does to record an outage. Finally, node
// 1's cibd restarts from its snapshot.
func TestSnapshotRestoresAttributesIntoNewStatusSection(t *testing.T) {
	w := newPairWithTicket(t)
	n, other := w.nodes[0], w.nodes[1]
	w.setAttrOf(n, n, "master-db", "100")
	w.setAttrOf(n, n, "changed", "1")
	w.drain()
	w.crash(other)
	w.drain()
	restart := w.killKeepingSnapshot(n)
	w.start(other)
	w.drain()
	w.setAttrOf(other, n, "changed", "2")
	w.drain()
	restart()
	if score, changed := attrOf(other, n, "master-db"), attrOf(other, n, "changed"); score != "100" || changed != "2" {
		t.Errorf("the values are %q and %q, want 100 and 2", score, changed)
	}
}
