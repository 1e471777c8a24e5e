// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// In this test, a node misses a write while it is paused, and never sees a loss of quorum. After the node resumes, it
// must not acknowledge new writes. Node 1 is paused while node 2's replica is down. Node 2's replica starts, and nodes
// 2 and 3 acknowledge a write. Node 2 then fails, and node 3's replica dies. Node 1 resumes in a ring with node 3, and
// receives a write.
func TestOutdatedNodeAcknowledgesNoWriteAfterPause(t *testing.T) {
	w := newRunningCluster(t, 3)
	w.quiet = true
	paused, second, third := w.nodes[0], w.nodes[1], w.nodes[2]
	w.crash(third)
	w.drain()
	w.kill(second)
	w.drain()
	w.part[paused.id] = 1
	w.ring++
	w.start(second)
	w.start(third)
	w.drain()
	w.commit(second, 1)
	w.crash(second)
	w.kill(third)
	w.part[paused.id] = 0
	w.ring++
	w.post(paused, &Quorum{View: w.quorumView(0)})
	w.drain()
	w.createResource(paused)
	id := paused.asked[paused.next]
	w.drain()
	w.healAndDrain()
	w.wantKeptIfAcknowledged(id)
}
