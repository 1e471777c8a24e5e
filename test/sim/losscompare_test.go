// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"testing"
	"time"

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

// loseFor drops a share of the matching packets on all links for a period.
func loseFor(c *cluster, period time.Duration, share float64, matches func(from, to int) bool) {
	end := c.w.Now() + period
	for _, l := range c.net.links {
		l.Drop = func(from, to int, _ []byte) bool {
			return c.w.Now() < end && from != to && matches(from, to) && c.w.Chance(share)
		}
	}
}

// compareLossCheck runs a scenario without and with the loss check. The scenario returns true if it fails.
func compareLossCheck(t *testing.T, size int, fails func(c *cluster, nodes []*node) bool) {
	seeds := 40
	if testing.Short() {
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

// Loss that the ring tolerates must not split the survivors when a node goes away at the same time.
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

// Outages in one direction that are each shorter than node_down_timeout must not split two nodes.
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

// The probes that follow a crash must not congest a slow network so much that the survivors split.
func TestSurvivorsStayTogetherOnASlowNetwork(t *testing.T) {
	compareLossCheck(t, 9, func(c *cluster, nodes []*node) bool {
		slow := lan
		slow.Rate, slow.MaxWait = 512000/8, 100*time.Millisecond
		c.net.SetFaults(slow)
		c.w.After(2*time.Second, nodes[0].crash)
		return separatesWithin(c, 8*time.Second, nodes[1:])
	})
}

// Loss below the limit for an outage of the network must not split two nodes.
func TestTwoNodesSurviveHeavyLoss(t *testing.T) {
	compareLossCheck(t, 2, func(c *cluster, nodes []*node) bool {
		loseFor(c, 10*time.Second, 0.75, everyPacket)
		return separatesWithin(c, 12*time.Second, nodes)
	})
}
