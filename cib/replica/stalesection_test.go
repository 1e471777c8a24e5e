// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// This test checks that a node restores its own attributes if a merge chooses an outdated status section. Node 3
// is isolated while node 1 sets and deletes attributes. The partitions merge while the cibd processes of nodes 1
// and 2 are restarting, so the merge chooses node 3's status section. If node 1 did not restore its attributes,
// its resources would be demoted or stopped.
func TestLocalAttributesAreRestoredAfterAMerge(t *testing.T) {
	withControl(t, "node 2 returns first", func(t *testing.T, late bool) {
		w := newRunningCluster(t, 3)
		w.quiet = true
		n, other, cutOff := w.nodes[0], w.nodes[1], w.nodes[2]
		w.setAttrOf(n, n, "pingd", "0")
		w.setAttrOf(n, n, "deleted", "1")
		w.drain()
		w.isolate(cutOff)
		w.drain()
		w.setAttrOf(n, n, "pingd", "1000")
		w.setAttrOf(n, n, "master-db", "100")
		w.setAttrOf(n, n, "deleted", "")
		w.drain()
		w.mergeDuringRestart(n, other, late)
		if score, ping := attrOf(cutOff, n, "master-db"), attrOf(cutOff, n, "pingd"); score != "100" || ping != "1000" {
			t.Errorf("the values are %q and %q, want 100 and 1000", score, ping)
		}
		if attrOf(cutOff, n, "deleted") != "" {
			t.Error("the deleted attribute is back")
		}
	})
}
