// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// formDefaultRing forms a ring with the daemon's default timers, and returns its nodes in random order.
func formDefaultRing(t *testing.T, seed uint64, size, links int, checks bool) (*cluster, []*node) {
	cfg := totem.DefaultConfig(1, size)
	cfg.Derive()
	cfg.Patience = min(2*cfg.Token, max(cfg.Consensus, 2*time.Second))
	c := newCluster(seed, size, cfg)
	c.sealed, c.link, c.skipsLossCheck = true, link.DefaultConfig(cfg.Token), !checks
	if links == 1 {
		c.link.Interval = link.LoneInterval(cfg.Token)
		c.link.Limit = max(c.link.Limit, link.MinIntervals*c.link.Interval)
		c.link.NodeLimit = link.NodeLimit(cfg.Token, c.link)
	}
	c.createNetworks(links)
	c.net.SetFaults(lan)
	var nodes []*node
	for _, i := range c.w.Rand().Perm(size) {
		n := c.nodes[i]
		n.ports, nodes = links, append(nodes, n)
		c.w.After(c.w.Between(0, 500*time.Millisecond), func() { n.start(false) })
	}
	c.w.Run(c.w.Between(4*time.Second, 5*time.Second), nil)
	if !c.w.Run(20*time.Second, c.isOneRing) {
		t.Fatalf("seed %d: no ring was formed", seed)
	}
	return c, nodes
}

// loseFor drops the given fraction of the matching packets on all links for a period.
func loseFor(c *cluster, period time.Duration, share float64, matches func(from, to int) bool) {
	end := c.w.Now() + period
	for _, l := range c.net.links {
		l.Drop = func(from, to int, _ []byte) bool {
			return c.w.Now() < end && from != to && matches(from, to) && c.w.Chance(share)
		}
	}
}

// compareLossCheck runs a scenario for many seeds, first without and then with the link layer's packet loss check.
// The function "fails" runs the scenario for one seed, and reports whether the scenario failed.
func compareLossCheck(t *testing.T, size int, fails func(c *cluster, nodes []*node) bool) {
	seeds := 40
	if !tier.IsFull() {
		seeds = 4
	}
	for _, checks := range []bool{false, true} {
		t.Run(fmt.Sprint("check=", checks), func(t *testing.T) {
			var failed []uint64
			var example string
			for seed := range uint64(seeds) {
				if c, nodes := formDefaultRing(t, seed, size, 1, checks); fails(c, nodes) {
					failed, example = append(failed, seed), c.describe()
				}
			}
			if len(failed) > 0 {
				t.Errorf("%d of %d seeds failed: %v; the last one: %s", len(failed), seeds, failed, example)
			}
		})
	}
}

func everyPacket(_, _ int) bool { return true }

// This test checks that two nodes stay in one ring if the third node crashes or leaves during a period of packet
// loss. The loss rate is low enough for the ring to tolerate.
func TestSurvivorsStayTogetherDuringModerateLoss(t *testing.T) {
	for name, stop := range map[string]func(*node){"stay": func(*node) {}, "crash": (*node).crash, "leave": (*node).leave} {
		t.Run(name, func(t *testing.T) {
			compareLossCheck(t, 3, func(c *cluster, nodes []*node) bool {
				stop(nodes[2])
				loseFor(c, 2*time.Second, 0.45, everyPacket)
				return separatesWithin(c, 6*time.Second, nodes[:2])
			})
		})
	}
}

// This test checks that two nodes stay in one ring during repeated outages in one direction. Each outage is
// shorter than node_down_timeout.
func TestTwoNodesSurviveShortOutages(t *testing.T) {
	compareLossCheck(t, 2, func(c *cluster, nodes []*node) bool {
		for range 3 {
			outage := c.w.Between(400*time.Millisecond, 800*time.Millisecond)
			loseFor(c, outage, 1, func(from, _ int) bool { return from == nodes[0].index })
			if separatesWithin(c, outage+c.w.Between(30*time.Millisecond, 200*time.Millisecond), nodes) {
				return true
			}
		}
		return separatesWithin(c, 4*time.Second, nodes)
	})
}

// This test checks that the surviving nodes stay in one ring after a node crashes on a slow network. The crash
// makes the link layer send probe packets, and these packets must not congest the network so much that the ring
// splits.
func TestSurvivorsStayTogetherOnSlowNetwork(t *testing.T) {
	compareLossCheck(t, 9, func(c *cluster, nodes []*node) bool {
		slow := lan
		slow.Rate, slow.MaxWait = 512000/8, 100*time.Millisecond
		c.net.SetFaults(slow)
		c.w.After(2*time.Second, nodes[0].crash)
		return separatesWithin(c, 8*time.Second, nodes[1:])
	})
}

// This test checks that two nodes stay in one ring at 75% packet loss. The link layer tolerates this much loss if a
// node sees the loss from all of its peers. In that case, the cause might be congestion of the whole network rather
// than one faulty node.
func TestTwoNodesSurviveHeavyLoss(t *testing.T) {
	compareLossCheck(t, 2, func(c *cluster, nodes []*node) bool {
		loseFor(c, 10*time.Second, 0.75, everyPacket)
		return separatesWithin(c, 12*time.Second, nodes)
	})
}
