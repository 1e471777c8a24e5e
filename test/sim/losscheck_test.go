// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// separatesWithin runs the simulation for at most the given period, and reports whether the given nodes became
// separated. The nodes are separated if any of them is in a ring that does not contain all of them.
func separatesWithin(c *cluster, period time.Duration, nodes []*node) bool {
	return c.w.Run(c.w.Now()+period, func() bool {
		return slices.ContainsFunc(nodes, func(a *node) bool {
			return slices.ContainsFunc(nodes, func(b *node) bool { return !slices.Contains(a.membs, b.id) })
		})
	})
}

// checkSeeds runs a three-node scenario for many seeds, both with and without the named
// condition. The callback runs the scenario for one seed and returns true if the scenario
// failed. The callback's last argument is true if the condition must be applied.
func checkSeeds(t *testing.T, condition string, seeds uint64, fails func(c *cluster, nodes []*node, applies bool) bool) {
	if !tier.IsFull() {
		seeds /= 10
	}
	for _, applies := range []bool{false, true} {
		t.Run(fmt.Sprint(condition, "=", applies), func(t *testing.T) {
			var failed []uint64
			for seed := range seeds {
				if c, nodes := formStaggeredRing(t, seed, 3); fails(c, nodes, applies) {
					failed = append(failed, seed)
				}
			}
			if len(failed) > 0 {
				t.Errorf("%d of %d seeds failed: %v", len(failed), seeds, failed)
			}
		})
	}
}

func setLossCheck(c *cluster, isOn bool) {
	c.link.CheckLoss = isOn
	for _, n := range c.nodes {
		if err := n.wire.links.Reconfigure(c.link); err != nil {
			panic(err)
		}
	}
}

// This test checks that two healthy nodes stay in one ring when the third node loses most of its incoming packets.
// This must hold even if the daemon on one of the healthy nodes has recently restarted.
func TestLossyNodeDoesNotSplitPeersAfterOneOfThemRestarts(t *testing.T) {
	checkSeeds(t, "restart", 10, func(c *cluster, nodes []*node, restarts bool) bool {
		c.w.Run(c.w.Now()+3*time.Minute, nil)
		if restarts {
			nodes[1].crash()
			c.w.After(200*time.Millisecond, func() { nodes[1].start(false) })
		}
		c.w.Run(c.w.Now()+30*time.Second, nil)
		c.net.Drop = func(_, to int, _ []byte) bool { return to == nodes[0].index && c.w.Chance(0.7) }
		return separatesWithin(c, 15*time.Second, nodes[1:])
	})
}

// This test checks that two seconds of congestion on the network switch do not split the cluster into single-node
// rings.
func TestBriefCongestionDoesNotSplitCluster(t *testing.T) {
	checkSeeds(t, "check", 20, func(c *cluster, nodes []*node, checks bool) bool {
		setLossCheck(c, checks)
		c.net.Drop = func(from, to int, _ []byte) bool { return from != to && c.w.Chance(0.7) }
		c.w.After(2*time.Second, func() { c.net.Drop = nil })
		return c.w.Run(c.w.Now()+7*time.Second, func() bool {
			return !slices.ContainsFunc(nodes, func(n *node) bool { return len(n.membs) > 1 })
		})
	})
}

// This test checks that two healthy nodes stay in one ring while the third node has two short outages. During each
// outage, the third node receives no packets. Each outage is shorter than node_down_timeout.
func TestPeersStayTogetherDuringTwoShortOutages(t *testing.T) {
	checkSeeds(t, "check", 100, func(c *cluster, nodes []*node, checks bool) bool {
		setLossCheck(c, checks)
		for range 2 {
			c.net.Drop = func(_, to int, _ []byte) bool { return to == nodes[0].index }
			if separatesWithin(c, c.w.Between(500*time.Millisecond, 800*time.Millisecond), nodes[1:]) {
				return true
			}
			c.net.Drop = nil
			if separatesWithin(c, c.w.Between(130*time.Millisecond, 200*time.Millisecond), nodes[1:]) {
				return true
			}
		}
		return separatesWithin(c, 4*time.Second, nodes[1:])
	})
}

// This test checks that the healthy nodes stay in one ring when another node boots with a faulty network port.
// That situation arises when a node with a faulty port is rebooted by fencing.
func TestNodeThatBootsWithFaultyPortDoesNotSplitPeers(t *testing.T) {
	checkSeeds(t, "reboot", 40, func(c *cluster, nodes []*node, reboots bool) bool {
		loss := []float64{0.7, 0.8, 0.9, 0.95}[c.w.Rand().IntN(4)]
		c.net.Drop = func(from, to int, _ []byte) bool { return from != to && to == nodes[0].index && c.w.Chance(loss) }
		if reboots {
			nodes[0].crash()
			c.w.After(4*time.Second, func() { nodes[0].start(false) })
		}
		return separatesWithin(c, 25*time.Second, nodes[1:])
	})
}

// The link layer checks each peer for packet loss. This test verifies that the loss check does not delay a merge after
// an outage. If the loss check discarded the first packets from a returning node, the merge would stall for one token
// timeout.
func TestPacketLossCheckDoesNotDelayAMerge(t *testing.T) {
	checkSeeds(t, "check", 60, func(c *cluster, nodes []*node, checks bool) bool {
		setLossCheck(c, checks)
		c.net.Drop = func(from, to int, _ []byte) bool { return from == nodes[0].index || to == nodes[0].index }
		c.w.Run(c.w.Now()+c.w.Between(1500*time.Millisecond, 2500*time.Millisecond), nil)
		c.net.Drop = nil
		return !c.w.Run(c.w.Now()+c.cfg.Token/2, c.isOneRing)
	})
}
