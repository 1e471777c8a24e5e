// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// startWithRecords starts or restarts the given nodes of a cluster of the given size. If
// shrinks is true, they use last_man_standing, auto_tie_breaker and wait_for_all. A restarted
// node gets back the [DeviceTerms] that it saved in its previous run.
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

// This test checks that at most one partition has quorum while last_man_standing is being
// removed. Some nodes restart without the option and rejoin. Several nodes then stop one at a
// time, and the remaining nodes lower the expected votes after each stop. Finally, the stopped
// nodes start without the option and form a separate partition.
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

// This test checks that quorum is never lost while one rolling restart adds last_man_standing
// and a second one removes it. In some cases, a node is down during the second restart. Once
// all nodes have been in one ring again, the implied wait_for_all must be gone: after a full
// restart, a majority must get quorum without the other nodes.
func TestRollingChangeOfLastManStandingKeepsQuorum(t *testing.T) {
	for _, tc := range []struct {
		size  messaging.NodeID
		order nodeIDs
	}{{3, nodeIDs{1, 2, 3}}, {3, nodeIDs{3, 2, 1}}, {5, nodeIDs{2, 4, 1, 5, 3}}, {5, nodeIDs{2, 4, 1, 3}}, {5, nodeIDs{1, 2, 3, 4}}} {
		t.Run(fmt.Sprint(tc), func(t *testing.T) {
			b, all := newTestCluster(), idsUpTo(tc.size)
			requireQuorum := func(ring nodeIDs) {
				t.Helper()
				b.installView(ring)
				for _, id := range ring {
					if !b.cores[id].Result().Quorate {
						t.Fatalf("node %d has no quorum in the ring %v", id, ring)
					}
				}
			}
			b.startWithRecords(t, tc.size, false, all...)
			requireQuorum(all)
			restartInTurn := func(order nodeIDs, shrinks bool) {
				present := slices.Sorted(slices.Values(order))
				for _, id := range order {
					requireQuorum(slices.DeleteFunc(slices.Clone(present), func(other messaging.NodeID) bool { return other == id }))
					b.startWithRecords(t, tc.size, shrinks, id)
					requireQuorum(present)
				}
			}
			restartInTurn(slices.Concat(tc.order, all[len(tc.order):]), true)
			restartInTurn(tc.order, false)
			b.startWithRecords(t, tc.size, false, all[len(tc.order):]...)
			requireQuorum(all)
			b.startWithRecords(t, tc.size, false, all...)
			requireQuorum(all[:tc.size/2+1])
		})
	}
}

func TestAdministratorCanRestoreQuorumWithoutLastManStanding(t *testing.T) {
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

// This test checks that at most one partition has quorum if only some nodes use
// last_man_standing. The members of a ring must also agree on whether they are quorate. The
// test randomly restarts nodes with or without the option, pauses nodes, splits the network,
// and breaks rings before they have confirmed a quorum rule.
func TestMixedLastManStandingSettingsAreSafe(t *testing.T) {
	for seed := range uint64(3000) {
		runMixedLastManStanding(t, seed)
	}
	// With this seed, one node is paused while the other nodes gain last_man_standing. The
	// paused node later forms a ring with two nodes that have just restarted.
	runMixedLastManStanding(t, 34699)
}

func runMixedLastManStanding(t *testing.T, seed uint64) {
	t.Helper()
	const paused = 2
	r := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // a seed must be repeatable
	size := messaging.NodeID(3 + r.IntN(3))
	b, all := newTestCluster(), idsUpTo(size)
	b.startWithRecords(t, size, r.IntN(4) == 0, all...)
	b.installView(all)
	sideOf := map[messaging.NodeID]int{}
	for step := range 20 {
		id := all[r.IntN(len(all))]
		if r.IntN(2) == 0 {
			b.startWithRecords(t, size, r.IntN(3) != 0, id)
		}
		sideOf[id] = []int{0, 0, 0, 1, 1, paused}[r.IntN(6)]
		var quorate []nodeIDs
		for side := range 2 {
			ring := slices.DeleteFunc(slices.Clone(all), func(id messaging.NodeID) bool { return sideOf[id] != side })
			switch {
			case len(ring) == 0:
			case r.IntN(5) == 0:
				b.synchronize(ring, ring)
			default:
				b.installView(ring)
				b.finishRounds(ring, b.each(ring, (*Core).WindowExpired))
			}
			waiting := slices.DeleteFunc(slices.Clone(ring), func(id messaging.NodeID) bool { return b.cores[id].Result().Quorate })
			if len(waiting) == len(ring) {
				continue
			}
			if len(waiting) > 0 {
				t.Fatalf("seed %d, step %d: %v have no quorum in the quorate ring %v", seed, step, waiting, ring)
			}
			quorate = append(quorate, ring)
		}
		if len(quorate) > 1 {
			t.Fatalf("seed %d, step %d: both of %v have quorum", seed, step, quorate)
		}
	}
}

// After last_man_standing has been removed, the nodes keep using wait_for_all until all of
// them have been in one ring. This test checks that they stop using it even if a reload has
// added a quorum device in the meantime. Node 4 is down during both changes, and then returns.
// After a full restart, three of the four nodes must get quorum. In the control case, node 4
// is never down.
func TestTemporaryWaitForAllEndsEvenIfAQuorumDeviceIsAdded(t *testing.T) {
	for _, isNodeDown := range []bool{false, true} {
		t.Run(fmt.Sprint("node down: ", isNodeDown), func(t *testing.T) {
			b, all, majority := newTestCluster(), idsUpTo(4), idsUpTo(3)
			config := func(id messaging.NodeID, hasDevice bool) Config {
				cfg := configWithNodes(id, 4)
				cfg.DeviceID = 1
				if hasDevice {
					cfg.DeviceID, cfg.Device, cfg.ExpectedVotes = 2, Device{Name: "Qdevice", Votes: 1}, 5
				}
				if old := b.cores[id]; old != nil {
					cfg.AgreedDevice = old.deviceChange.agreed
				}
				return cfg
			}
			for _, id := range all {
				cfg := config(id, false)
				cfg.LastManStanding, cfg.WaitForAll = true, true
				b.start(t, cfg, id)
			}
			b.installView(all)
			present := map[bool]nodeIDs{false: all, true: majority}[isNodeDown]
			b.installView(present)
			b.finishRounds(present, b.each(present, (*Core).WindowExpired))
			for _, id := range present {
				b.start(t, config(id, false), id)
				b.installView(present)
			}
			actions := b.each(present, func(c *Core) []Action { return c.Reconfigure(config(c.cfg.Self, true)) })
			for _, id := range present {
				b.deliverTells(id, actions[id])
			}
			b.start(t, config(4, true), 4)
			if len(b.quorateSides(all)) == 0 {
				t.Fatal("the complete cluster has no quorum")
			}
			for _, id := range majority {
				b.start(t, config(id, true), id)
			}
			b.installView(majority)
			b.each(majority, func(c *Core) []Action { return c.Poll(true) })
			if r := b.cores[1].Result(); !r.Quorate {
				t.Errorf("no quorum with %d of %d votes; flags: %v", r.TotalVotes, r.ExpectedVotes, r.Flags)
			}
		})
	}
}
