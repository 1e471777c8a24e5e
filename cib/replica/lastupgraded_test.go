// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
)

// This test checks that a reinstalled node's document loses the merge at the end of a rolling upgrade. All nodes
// but one are upgraded, and acknowledge a write. The remaining node is reinstalled with the new release and an
// empty disk, and accepts writes before it can reach the other nodes. The reinstalled node's document must lose
// because it has never had quorum. This holds even if the other nodes have not yet established a term with the new
// release.
func TestReinstalledNodeLosesMerge(t *testing.T) {
	for _, size := range []int{2, 3} {
		for title, isUpgrade := range map[string]bool{"upgrade": true, "only this release": false} {
			t.Run(fmt.Sprint(size, " nodes, ", title), func(t *testing.T) {
				releases := withoutTerms
				if !isUpgrade {
					releases = nil
				}
				w := newRunningCluster(t, size, releases)
				w.quiet = true
				w.tieBreaker = func(part int) bool { return size == 2 && part == 0 }
				last := w.nodes[size-1]
				for _, n := range w.nodes[:size-1] {
					w.upgradeWithQuorum(n)
				}
				w.commit(w.nodes[0], 1)
				w.crash(last)
				w.drain()
				if size == 2 {
					w.commit(w.nodes[0], 1) // A replica that is alone does not start a term, even for a write.
				}
				last.disk, last.mark, w.part[last.id] = nil, Mark{}, 1
				w.start(last)
				w.drain()
				w.commit(last, 10)
				w.healAndDrain()
				w.wantNothingLost()
			})
		}
	}
}

// This test checks that an acknowledged write survives if the first term after an upgrade is proposed but never
// established. Node 3 is isolated and misses a write that nodes 1 and 2 acknowledge. Node 3 is then upgraded, and
// accepts three writes without quorum. Node 2 is upgraded last, and nodes 1 and 2 propose the first term. Node 1
// stores the proposal, but node 2 fails before it can store the proposal. Node 1's document must still win the
// merge with node 3.
func TestWriteSurvivesANodeFailureRightAfterAnUpgrade(t *testing.T) {
	for title, isInterrupted := range map[string]bool{"interrupted term": true, "no term": false} {
		t.Run(title, func(t *testing.T) {
			w := newRunningCluster(t, 3, withoutTerms)
			w.quiet = true
			first, second, last := w.nodes[0], w.nodes[1], w.nodes[2]
			w.upgrade(first)
			w.isolate(last)
			w.drain()
			w.commit(first, 1)
			w.upgrade(last)
			w.commit(last, 3)
			w.crash(second)
			w.drain()
			if isInterrupted {
				w.start(second)
				w.drain(second)
				w.crash(second)
				w.drain()
			}
			before := w.memberships()
			w.part[last.id] = 0
			w.ring++
			w.announceMembership(0, before)
			w.drain()
			w.wantNothingLost()
		})
	}
}
