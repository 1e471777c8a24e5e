// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// startWithRecords starts nodes of a cluster of the given size. Each keeps the device terms that it has saved.
func (b *testCluster) startWithRecords(t *testing.T, size messaging.NodeID, shrinks bool, ids ...messaging.NodeID) {
	t.Helper()
	for _, id := range ids {
		cfg := configWithNodes(id, size)
		cfg.DeviceID, cfg.LastManStanding, cfg.AutoTieBreaker, cfg.WaitForAll = 1, shrinks, shrinks, shrinks
		if old := b.cores[id]; old != nil {
			cfg.AgreedDevice = old.deviceChange.agreed
		}
		b.start(t, cfg, id)
	}
}

// This test checks that at most one partition has quorum while last_man_standing is being removed. Some nodes restart
// without the option and rejoin. The nodes then stop one at a time, so that the others can lower the expected votes.
// Finally, the stopped nodes start without the option, in a partition of their own.
func TestNoSplitBrainWhileLastManStandingIsRemoved(t *testing.T) {
	for size := messaging.NodeID(3); size <= 5; size++ {
		for restarted := range 1 << size {
			for left := 1; left < int(size); left++ {
				b, all := newTestCluster(), idsUpTo(size)
				b.startWithRecords(t, size, true, all...)
				b.installView(all)
				for _, id := range all {
					if restarted&(1<<(id-1)) != 0 {
						b.startWithRecords(t, size, false, id)
						b.installView(all)
					}
				}
				for n := len(all) - 1; n >= left; n-- {
					b.installView(all[:n])
					b.finishRounds(all[:n], b.each(all[:n], (*Core).WindowExpired))
				}
				b.startWithRecords(t, size, false, all[left:]...)
				if sides := b.quorateSides(all[:left], all[left:]); len(sides) > 1 {
					t.Errorf("restarted nodes %05b: both of %v have quorum", restarted, sides)
				}
			}
		}
	}
}

// This test checks that a rolling restart without last_man_standing never interrupts quorum, and that a majority can
// start alone afterward.
func TestRollingRemovalOfLastManStanding(t *testing.T) {
	for _, order := range []nodeIDs{{1, 2, 3}, {3, 2, 1}, {2, 4, 1, 5, 3}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			size := messaging.NodeID(len(order))
			b, all := newTestCluster(), idsUpTo(size)
			requireQuorum := func(ring nodeIDs) {
				t.Helper()
				b.installView(ring)
				for _, id := range ring {
					if !b.cores[id].Result().Quorate {
						t.Fatalf("node %d has no quorum in the ring %v", id, ring)
					}
				}
			}
			b.startWithRecords(t, size, true, all...)
			requireQuorum(all)
			for _, id := range order {
				requireQuorum(slices.DeleteFunc(slices.Clone(all), func(other messaging.NodeID) bool { return other == id }))
				b.startWithRecords(t, size, false, id)
				requireQuorum(all)
			}
			b.startWithRecords(t, size, false, all...)
			requireQuorum(all[:size/2+1])
		})
	}
}

func TestCancelingWaitForAllCompletesRemovalOfLastManStanding(t *testing.T) {
	b, majority := newTestCluster(), nodeIDs{1, 2}
	b.startWithRecords(t, 3, true, 1, 2, 3)
	b.installView(nodeIDs{1, 2, 3})
	b.startWithRecords(t, 3, false, majority...)
	if len(b.quorateSides(majority)) > 0 {
		t.Fatal("the restarted nodes have quorum although node 3 may have lowered the expected votes")
	}
	b.finishRounds(majority, b.each(majority, (*Core).CancelWaitForAll))
	if !b.cores[1].Result().Quorate {
		t.Error("the nodes have no quorum after the wait was canceled")
	}
	b.startWithRecords(t, 3, false, majority...)
	if len(b.quorateSides(majority)) == 0 {
		t.Error("the nodes wait again at their next start")
	}
}
