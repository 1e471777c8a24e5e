// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

// A node that has missed a write while it was paused must not acknowledge new writes, even though it never saw a loss
// of quorum. Node 1 is paused while the replica of node 2 is down. That replica starts, and nodes 2 and 3 acknowledge
// a write. Node 1 then resumes in a ring with node 3, whose replica has died.
func TestOutdatedNodeAcknowledgesNoWriteAfterPause(t *testing.T) {
	w := newRunningCluster(t, 3, nil)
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
