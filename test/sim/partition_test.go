// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"time"

	"github.com/quorate/quorate/messaging/totem"
)

// partitionRounds is how many times a run partitions the network if quorum depends on earlier memberships.
const partitionRounds = 3

// runPartitions partitions the network and waits until all rings are stable. If quorum
// depends on earlier memberships, the method repeats this with different partitions.
func (s *scenario) runPartitions(c *cluster) {
	c.w.Run(c.w.Now()+2*time.Second, func() bool { return c.failed() || c.isOneRing() })
	rounds := 1
	if !c.options.static {
		rounds = partitionRounds
	}
	if s.options.lease > 0 && s.evidence > 0 {
		// Isolate every node briefly, so that the next rings form by merging. This tests a special case of the quorum
		// lease. A node must wait until the leases of the absent nodes have expired. That wait is required even if the
		// node's latest ring change only added members.
		alone := make([]int, len(c.nodes))
		for i := range alone {
			alone[i] = i
		}
		c.net.Partition(alone)
		c.w.Run(c.w.Now()+c.w.Between(s.evidence, s.evidence+s.cfg.Token), c.failed)
	}
	for range rounds {
		s.partitionOnce(c)
	}
	c.net.Heal()
}

func (s *scenario) partitionOnce(c *cluster) {
	r := c.w.Rand()
	sides := make([][]*node, 2)
	places := make([]int, len(c.nodes))
	for i := range places {
		places[i] = r.IntN(2)
		sides[places[i]] = append(sides[places[i]], c.nodes[i])
	}
	if len(sides[0]) == 0 || len(sides[1]) == 0 || c.failed() {
		return
	}
	c.net.Partition(places)
	settled := func() bool { return c.isSettledRing(sides[0]) && c.isSettledRing(sides[1]) }
	long := 4 * s.cfg.Token
	if c.arbiter != nil {
		long += deviceSync + deviceTimeout
	}
	if c.options.cfg.LastManStanding {
		long += c.options.cfg.Window
	}
	if c.w.Run(c.w.Now()+5*time.Second, func() bool { return c.failed() || settled() }) && !c.failed() {
		c.w.Run(c.w.Now()+long, c.failed)
		if settled() && !c.failed() {
			c.quorumCheck.checkPartitions(sides)
		}
	}
}

// isSettledRing reports whether these nodes form one ring and have counted its votes.
func (c *cluster) isSettledRing(side []*node) bool {
	for _, n := range side {
		if n.state != totem.Operational || n.ring != side[0].ring || len(n.membs) != len(side) || n.groups.votes.ring != n.ring {
			return false
		}
	}
	return true
}
