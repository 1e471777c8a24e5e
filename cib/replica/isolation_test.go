// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// Node 1 outlives node 2. Node 2 then starts alone, gets the vote of a quorum device, and accepts changes, as it does if they are
// forced. They survive the merge unless node 1 has acknowledged a change. Both nodes restart before the merge.
func TestIsolatedWritesYieldOnlyToAcknowledgedWrites(t *testing.T) {
	withControl(t, "the survivor has acknowledged a write", func(t *testing.T, hasWritten bool) {
		w := newEmptyDeviceCluster(t, 2)
		survivor, outdated := w.nodes[0], w.nodes[1]
		w.startInTurn(survivor, outdated)
		w.commitWithMajority(survivor)
		w.kill(outdated)
		outdated.inRing = false
		w.isolate(survivor)
		w.drain()
		if hasWritten {
			w.commit(survivor, 1)
		}
		acknowledged := survivor.asked[survivor.next]
		w.powerOff()

		w.startInTurn(outdated)
		if outdated.core.Isolation() == "" {
			t.Fatal("node 2 is not isolated")
		}
		w.commit(outdated, 3)
		forced := outdated.asked[outdated.next]
		w.powerOff()

		w.part[survivor.id] = w.part[outdated.id]
		w.startInTurn(outdated, survivor)
		for _, n := range w.nodes {
			if root := n.core.Root(); !has(root, acknowledged) || has(root, forced) == hasWritten {
				t.Errorf("node %d has the acknowledged write: %t, the forced write: %t", n.id, has(root, acknowledged), has(root, forced))
			}
		}
		if missing := w.unsavedWrites(); len(missing) > 0 {
			t.Errorf("changes were discarded without being saved: %v", missing)
		}
	})
}
