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

// This test randomly restarts nodes, reloads their configuration and splits the network. Each
// restart randomly enables or disables auto_tie_breaker in the configuration. At most one
// partition may have quorum, and the members of a partition must agree on whether they have it.
func TestTogglingAutoTieBreakerCausesNoSplitBrain(t *testing.T) {
	for _, option := range []string{"none", "wait_for_all", "last_man_standing"} {
		t.Run(option, func(t *testing.T) {
			for seed := range uint64(1000) {
				rollTieBreaker(t, option, seed)
			}
		})
	}
}

func rollTieBreaker(t *testing.T, option string, seed uint64) {
	r, b := rand.New(rand.NewPCG(seed, 1)), newTestCluster() //nolint:gosec // a seed must be repeatable
	size := messaging.NodeID(2 + r.IntN(5))
	var trace []string
	config := func(id messaging.NodeID, hasTie bool) Config {
		cfg := configWithNodes(id, size)
		cfg.AutoTieBreaker, cfg.WaitForAll, cfg.LastManStanding = hasTie, option != "none", option == "last_man_standing"
		cfg, _ = cfg.Normalize()
		return cfg
	}
	hasTie := r.IntN(2) == 0
	for _, id := range idsUpTo(size) {
		b.start(t, config(id, hasTie), id)
	}
	b.installView(idsUpTo(size))
	for range 14 {
		var sides [2]nodeIDs
		for _, id := range idsUpTo(size) {
			if r.IntN(7) == 0 {
				hasTie = r.IntN(2) == 0
				b.start(t, config(id, hasTie), id)
				trace = append(trace, fmt.Sprint("restart ", id, " ", hasTie))
			}
			side := min(r.IntN(3), 1)
			sides[side] = append(sides[side], id)
		}
		quorate := 0
		for _, side := range sides {
			if len(side) == 0 {
				continue
			}
			b.installView(side)
			step := r.IntN(5)
			trace = append(trace, fmt.Sprint(side, step))
			if step == 0 && option != "last_man_standing" {
				b.reloadWith(side, func(id messaging.NodeID) Config { return config(id, hasTie) })
			} else if step < 3 {
				b.finishRounds(side, b.each(side, (*Core).WindowExpired))
			}
			first := b.cores[side[0]].Result().Quorate
			if slices.ContainsFunc(side, func(id messaging.NodeID) bool { return b.cores[id].Result().Quorate != first }) {
				t.Fatalf("seed %d: the members disagree: %q", seed, trace)
			}
			if first {
				quorate++
			}
		}
		if quorate > 1 {
			t.Fatalf("seed %d: two quorums: %q", seed, trace)
		}
	}
}
