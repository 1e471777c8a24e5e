// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging"
)

func idsUpTo(size messaging.NodeID) (ids nodeIDs) {
	for id := range size {
		ids = append(ids, id+1)
	}
	return ids
}

func (b *testCluster) reloadWith(members nodeIDs, config func(messaging.NodeID) Config) {
	for id, rest := range b.finishRounds(members, b.each(members, func(c *Core) []Action { return c.Reconfigure(config(c.cfg.Self)) })) {
		b.deliverTells(id, rest)
	}
}

// A cluster of five permanently loses three nodes, and a reload removes them. The other two must regain quorum, whether or
// not the cluster has grown before.
func TestRemovalOfLostNodesRestoresQuorumAfterGrowth(t *testing.T) {
	for name, first := range map[string]messaging.NodeID{"control": 5, "grown": 4} {
		t.Run(name, func(t *testing.T) {
			b := newTestCluster()
			for _, id := range idsUpTo(first) {
				b.start(t, configWithNodes(id, first), id)
			}
			b.installView(idsUpTo(first))
			if first < 5 {
				b.reloadWith(idsUpTo(first), func(id messaging.NodeID) Config { return configWithNodes(id, 5) })
				b.start(t, configWithNodes(5, 5), 5)
				b.installView(idsUpTo(5))
			}
			b.installView(nodeIDs{1, 2})
			b.reloadWith(nodeIDs{1, 2}, func(id messaging.NodeID) Config { return configWithNodes(id, 2) })
			if r := b.cores[1].Result(); !r.Quorate {
				t.Errorf("the two remaining nodes have no quorum: %+v", r)
			}
		})
	}
}

// A split interrupts a reload that adds nodes, with several sizes and options. The added nodes start one at a time on the
// side that has applied the reload. At most one side may have quorum.
func TestInterruptedGrowthWithOptionsLeavesOneQuorum(t *testing.T) {
	options := map[string]func(*Config){
		"plain":       func(*Config) {},
		"tie breaker": func(c *Config) { c.AutoTieBreaker = true },
		"last man":    func(c *Config) { c.LastManStanding, c.WaitForAll = true, true },
		"downscale":   func(c *Config) { c.AllowDownscale, c.WaitForAll = true, true },
		"tracking":    func(c *Config) { c.Tracking = true },
	}
	for name, set := range options {
		for from := messaging.NodeID(3); from <= 6; from++ {
			for to := from + 1; to <= from+3; to++ {
				for reloaded := 1; reloaded < int(from); reloaded++ {
					t.Run(fmt.Sprintf("%s/%d to %d/%d", name, from, to, reloaded), func(t *testing.T) {
						config := func(id, size messaging.NodeID) Config {
							cfg := configWithNodes(id, size)
							set(&cfg)
							cfg, _ = cfg.Normalize()
							return cfg
						}
						b, members := newTestCluster(), idsUpTo(from)
						for _, id := range members {
							b.start(t, config(id, from), id)
						}
						b.installView(members)
						rest, side := members[:len(members)-reloaded], slices.Clone(members[len(members)-reloaded:])
						b.each(side, func(c *Core) []Action { return c.Reconfigure(config(c.cfg.Self, to)) })
						b.installView(side)
						for id := from + 1; id <= to; id++ {
							b.start(t, config(id, to), id)
							side = append(side, id)
							b.installView(side)
						}
						if sides := b.quorateSides(side, rest); len(sides) > 1 {
							t.Errorf("both of %v have quorum", sides)
						}
					})
				}
			}
		}
	}
}
