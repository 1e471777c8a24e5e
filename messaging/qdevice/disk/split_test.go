// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"testing"
	"time"
)

// This test checks that an isolated leader of the quorum disk does not wait forever before it uses the disk's vote.
// Node 1, the leader, is cut off from nodes 2 and 3, which keep writing to the disk but never form a new ring. At first
// node 1 must not use the vote, because nodes 2 and 3 might form a larger partition. Node 1 must stop waiting and use
// the vote within Config.Failover.
func TestIsolatedLeaderEventuallyUsesTheQuorumDiskVote(t *testing.T) {
	runSeeds(t, 3, func(w *simulation) {
		w.calm = true
		w.populate(3)
		w.run(5 * time.Second)
		leader := w.nodes[0]
		if !leader.core.leading {
			t.Fatalf("the first node does not lead: %v", w.describe())
		}
		w.sides[0] = 1
		w.seq++
		w.announceRing(0)
		failover := leader.core.cfg.Failover()
		if w.run(failover / 2); leader.cast {
			t.Error("the leader uses the vote although it may be outnumbered")
		}
		if w.run(failover / 2); !leader.cast {
			t.Error("the leader still waits")
		}
	})
}
