// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"fmt"
	"testing"
)

// The last node is upgraded by a reinstallation, and is written to before it can reach the others. Its document has never
// had quorum, so it must lose the merge even if the others have had no term since the older release left.
func TestReinstalledLastNodeLosesMerge(t *testing.T) {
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
					w.commit(w.nodes[0], 1) // A lone replica begins no term, even for a write.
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

// Node 2 fails while the upgraded nodes begin their first term, so node 1 has stored only the promise. Its document must
// still beat that of node 3, which has missed a write and was written to without quorum after its upgrade.
func TestWriteSurvivesInterruptedFirstTerm(t *testing.T) {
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
