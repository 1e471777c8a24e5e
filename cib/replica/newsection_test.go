// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// Node 1 must restore its attributes from its snapshot even if another node has written to its node_state in a new
// status section. The cibd of node 1 is the only one running, and dies. Before it restarts, node 2 boots with an
// empty status section and writes to that node_state, as a DC does to record an outage.
func TestOwnAttributesSurviveWritesToNewStatusSection(t *testing.T) {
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
