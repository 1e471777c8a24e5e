// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"testing"
	"time"
)

// This test checks that a node gives up the quorum disk's vote promptly when the node is isolated and its disk
// access hangs. A delay would be dangerous, because the node keeps the quorum of its old ring and keeps feeding
// its watchdog until it gives up the vote.
func TestIsolatedNodeLosesVoteWhenDiskHangs(t *testing.T) {
	runSeeds(t, 20, func(w *simulation) {
		w.calm = true
		w.populate(2)
		w.run(5 * time.Second)
		cut, other := w.nodes[w.seed%2], w.nodes[1-w.seed%2]
		cut.next = time.Hour // its disk hangs
		w.run(time.Duration(w.randomBetween(0, 1000)) * time.Millisecond)
		w.sides[1], w.seq = 1, w.seq+1
		w.announceRing(0)
		w.announceRing(1)
		for end := w.now + other.core.cfg.Failover(); !other.cast && w.now < end; {
			w.run(tick)
		}
		if w.run(cut.core.cfg.leaseDuration()/2 + tick); !other.cast || !cut.core.decided || cut.cast {
			t.Fatalf("seed %d: told: %t; %v", w.seed, cut.core.decided, w.describe())
		}
	})
}
