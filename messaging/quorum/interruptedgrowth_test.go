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

// This test checks that a reload that removes lost nodes from the nodelist restores quorum. A five-node cluster
// permanently loses nodes 3, 4 and 5, and a reload removes them. Nodes 1 and 2 must then be quorate. In the
// subtest "grown", the cluster starts with four nodes and gains node 5 through an earlier reload. In the subtest
// "control", it has five nodes from the start.
func TestRemovingLostNodesFromNodelistRestoresQuorum(t *testing.T) {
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

// This test checks that at most one partition has quorum if a network split interrupts a reload that adds nodes.
// Only one side of the split applies the reload, and the added nodes start on that side one at a time. The test
// covers several cluster sizes and quorum options.
func TestAddingNodesDuringASplitIsSafe(t *testing.T) {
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
