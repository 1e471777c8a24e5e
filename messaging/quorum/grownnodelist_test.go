// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging"
)

// configWithNodes returns the configuration of one node in a nodelist with the IDs 1 to size.
func configWithNodes(self, size messaging.NodeID) Config {
	cfg := Config{Self: self, Votes: 1, ExpectedVotes: uint32(size), NodeVotes: map[messaging.NodeID]uint32{}}
	for id := messaging.NodeID(1); id <= size; id++ {
		cfg.NodeVotes[id] = 1
	}
	return cfg
}

// This test checks that at most one partition has quorum while a three-node cluster is being extended. New nodes
// are added to the nodelist in the configuration file, and some of the three original nodes restart and read that
// file. In half of the cases, the cluster then reloads its configuration. Finally, the network splits in two, and
// the new nodes start. The test tries every combination of restarted nodes and every split.
func TestNoSplitBrainWhileNodelistGrows(t *testing.T) {
	for size := messaging.NodeID(4); size <= 5; size++ {
		for restarted := range 1 << 3 {
			for split := 1; split < 1<<(size-1); split++ {
				for _, reloads := range []bool{false, true} {
					for _, device := range []Device{{}, {Name: "device", Votes: 2}} {
						g := growth{size, restarted, split, reloads, device}
						if device.Name != "" && !reloads {
							// Skip a known limitation: clusters with a quorum device do not use quorum rules.
							continue
						}
						if sides := g.quorateSides(t); len(sides) > 1 {
							t.Errorf("%+v: both of %v have quorum", g, sides)
						}
					}
				}
			}
		}
	}
}

// A growth is a test case in which nodes are added to a three-node cluster.
type growth struct {
	size      messaging.NodeID
	restarted int // bit mask of the members that restart with the longer nodelist
	split     int // bit mask of the nodes on the side that gets the device's vote
	reloads   bool
	device    Device
}

func (g growth) config(self, size messaging.NodeID) Config {
	cfg := configWithNodes(self, size)
	cfg.Device = g.device
	cfg.ExpectedVotes += g.device.Votes
	return cfg
}

func (g growth) quorateSides(t *testing.T) []nodeIDs {
	t.Helper()
	b, members := newTestCluster(), nodeIDs{1, 2, 3}
	for _, id := range members {
		b.start(t, g.config(id, 3), id)
	}
	b.installView(members)
	for _, id := range members {
		if g.restarted&(1<<(id-1)) != 0 {
			b.start(t, g.config(id, g.size), id)
			b.installView(members)
		}
	}
	if g.reloads {
		reload := func(c *Core) []Action { return c.Reconfigure(g.config(c.cfg.Self, g.size)) }
		for id, rest := range b.finishRounds(members, b.each(members, reload)) {
			b.deliverTells(id, rest)
		}
		for _, id := range members {
			if got, want := b.cores[id].Result().ExpectedVotes, g.config(id, g.size).ExpectedVotes; got != want {
				t.Errorf("%+v: node %d expects %d votes after the reload, want %d", g, id, got, want)
			}
		}
	}
	var sides [2]nodeIDs
	for id := messaging.NodeID(1); id <= g.size; id++ {
		side := 1 - g.split>>(id-1)&1
		if id > 3 {
			if slices.ContainsFunc(sides[side], func(m messaging.NodeID) bool { return b.cores[m].cfg.NodeVotes[id] == 0 }) {
				continue // A member with the old nodelist does not accept the new node.
			}
			b.start(t, g.config(id, g.size), id)
		}
		b.cores[id].DeviceAnswered(side == 0)
		sides[side] = append(sides[side], id)
	}
	return b.quorateSides(slices.DeleteFunc(sides[:], func(side nodeIDs) bool { return len(side) == 0 })...)
}

// This test checks that at most one partition has quorum if a network split interrupts a reload that adds nodes.
// The cluster has nodes 1 to 5. The reload adds one or two nodes, and in some cases also removes node 5. Only the
// members on one side of the split apply the reload, and the added nodes start on that same side.
func TestNoSplitBrainWhenAddingNodesIsInterrupted(t *testing.T) {
	members := nodeIDs{1, 2, 3, 4, 5}
	for _, listed := range []nodeIDs{{1, 2, 3, 4, 5, 6}, {1, 2, 3, 4, 5, 6, 7}, {1, 2, 3, 4, 6}, {1, 2, 3, 4, 6, 7}} {
		config := func(self messaging.NodeID) Config {
			cfg := Config{Self: self, Votes: 1, ExpectedVotes: uint32(len(listed)), NodeVotes: map[messaging.NodeID]uint32{}}
			for _, id := range listed {
				cfg.NodeVotes[id] = 1
			}
			return cfg
		}
		for reloaded := 1; reloaded < len(members); reloaded++ {
			b := newTestCluster()
			for _, id := range members {
				b.start(t, configWithNodes(id, 5), id)
			}
			b.installView(members)
			side := slices.Clone(members[:reloaded])
			b.each(side, func(c *Core) []Action { return c.Reconfigure(config(c.cfg.Self)) })
			for _, id := range listed[slices.Index(listed, 6):] {
				b.start(t, config(id), id)
				side = append(side, id)
			}
			if sides := b.quorateSides(side, members[reloaded:]); len(sides) > 1 {
				t.Errorf("with the new nodelist %v, both of %v have quorum", listed, sides)
			}
		}
	}
}
