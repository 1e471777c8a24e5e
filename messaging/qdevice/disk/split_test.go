// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"testing"
	"time"
)

// The quorum disk's leader is cut off from the other two nodes, which keep writing to the disk but never form a new
// ring. At first the leader must not use the disk's vote, because those nodes might form a larger partition. It must
// stop waiting and use the vote within Config.Failover.
func TestIsolatedLeaderUsesDiskVoteWithinFailoverTime(t *testing.T) {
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
