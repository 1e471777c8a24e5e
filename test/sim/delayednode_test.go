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

// checkDefaultRings runs a scenario on a three-node ring with default timers, first with one link and then with
// two links. The function "fails" runs the scenario for one seed, and reports whether the scenario failed.
func checkDefaultRings(t *testing.T, title string, fails func(c *cluster, nodes []*node) bool) {
	seeds := 30
	if !tier.IsFull() {
		seeds = 3
	}
	for links := 1; links <= 2; links++ {
		t.Run(fmt.Sprint(title, ",links=", links), func(t *testing.T) {
			var failed []uint64
			for seed := range uint64(seeds) {
				if fails(formDefaultRing(t, seed, 3, links, true)) {
					failed = append(failed, seed)
				}
			}
			if len(failed) > 0 {
				t.Errorf("%d of %d seeds failed: %v", len(failed), seeds, failed)
			}
		})
	}
}

// delayFor delays the matching packets on all links for a period. The delay grows gradually, as it does when a queue
// fills.
func delayFor(c *cluster, period, delay time.Duration, matches func(from, to int) bool) {
	began := c.w.Now()
	for _, l := range c.net.links {
		receive := l.Recv
		l.Recv = func(from, to int, packet []byte) {
			age := c.w.Now() - began
			if from == to || !matches(from, to) || age >= period {
				receive(from, to, packet)
				return
			}
			c.w.After(min(delay, age, period-age), func() { receive(from, to, packet) })
		}
	}
}

// This test checks what happens if one member's packets are delayed. The ring must exclude that member and no other
// node. The member must stay out of the ring while the delay lasts, and must rejoin when the delay ends.
func TestMemberIsExcludedWhilePacketsAreDelayed(t *testing.T) {
	for _, direction := range []string{"in", "out"} {
		for _, percent := range []time.Duration{85, 220, 500} {
			checkDefaultRings(t, fmt.Sprintf("%s=%d%%", direction, percent), func(c *cluster, nodes []*node) bool {
				delayFor(c, 25*time.Second, c.cfg.Token*percent/100, func(from, to int) bool {
					return direction == "in" && to == nodes[0].index || direction == "out" && from == nodes[0].index
				})
				isDisturbed := func() bool { return len(nodes[1].membs) != 2 || nodes[1].state != totem.Operational }
				return separatesWithin(c, 5*time.Second, nodes[1:]) || c.w.Run(c.w.Now()+15*time.Second, isDisturbed) ||
					separatesWithin(c, 10*time.Second, nodes[1:]) || !c.isOneRing()
			})
		}
	}
}

func TestDelayBelowTokenTimeoutDoesNotSplitRing(t *testing.T) {
	checkDefaultRings(t, "one node", func(c *cluster, nodes []*node) bool {
		delayFor(c, 10*time.Second, c.cfg.Token*70/100, func(from, _ int) bool { return from == nodes[0].index })
		return separatesWithin(c, 15*time.Second, nodes)
	})
	checkDefaultRings(t, "whole network", func(c *cluster, nodes []*node) bool {
		delayFor(c, 10*time.Second, c.cfg.Token*70/100, func(_, _ int) bool { return true })
		return separatesWithin(c, 15*time.Second, nodes)
	})
}

// This test checks that the other nodes can form a ring while the packets of a joining node are delayed.
func TestHighLatencyNodeDoesNotBlockRingFormation(t *testing.T) {
	for _, percent := range []time.Duration{50, 120, 250} {
		title := fmt.Sprintf("delay=%d%%", percent)
		checkDefaultRings(t, title, func(c *cluster, nodes []*node) bool {
			delayFor(c, time.Hour, c.cfg.Token*percent/100, func(from, _ int) bool { return from == nodes[0].index })
			nodes[0].leave()
			c.w.After(4*time.Second, func() { nodes[0].start(false) })
			worked := c.w.Now()
			return c.w.Run(worked+30*time.Second, func() bool {
				if nodes[1].state == totem.Operational {
					worked = c.w.Now()
				}
				return c.w.Now()-worked > 5*time.Second
			})
		})
	}
}

// This test checks that two healthy nodes stay in one ring while the third node receives packets only in short
// bursts.
func TestFlappingNodeDoesNotSplitPeers(t *testing.T) {
	for _, gap := range []time.Duration{100 * time.Millisecond, 150 * time.Millisecond} {
		checkDefaultRings(t, fmt.Sprint("gap=", gap), func(c *cluster, nodes []*node) bool {
			for range 30 {
				outage := c.w.Between(c.cfg.Token*55/100, c.cfg.Token*85/100)
				loseFor(c, outage, 1, func(_, to int) bool { return to == nodes[0].index })
				if separatesWithin(c, outage+c.w.Between(gap, 3*gap), nodes[1:]) {
					return true
				}
			}
			return false
		})
	}
}

// This test checks that two healthy nodes stay in one ring when the third node stops receiving packets. This must
// hold even if a separate timeout is configured for each link.
func TestPeersSurviveOneWayOutageWithCustomTimeout(t *testing.T) {
	for _, limit := range []time.Duration{0, 450 * time.Millisecond} {
		checkDefaultRings(t, fmt.Sprint("limit=", limit), func(c *cluster, nodes []*node) bool {
			c.link.Tuned = [link.MaxLinks]link.Tuning{{Limit: limit}, {Limit: limit}}
			setLossCheck(c, true)
			loseFor(c, time.Minute, 1, func(_, to int) bool { return to == nodes[0].index })
			return separatesWithin(c, 10*time.Second, nodes[1:])
		})
	}
}

// This test checks how a two-node cluster treats a node whose packets are delayed. While the delayed node is a
// member, it must stay in the ring. Excluding the node would leave two single-node rings, although the two-node
// ring might still work. However, if the delayed node leaves and then starts again, the healthy node must not let
// it join.
func TestTwoNodeRingKeepsAHighLatencyNodeButDoesNotReadmitIt(t *testing.T) {
	for seed := range uint64(5) {
		c, nodes := formDefaultRing(t, seed, 2, 1, true)
		delayFor(c, time.Hour, c.cfg.Token*120/100, func(from, _ int) bool { return from == nodes[0].index })
		if separatesWithin(c, 10*time.Second, nodes) {
			t.Errorf("seed %d: the ring has split", seed)
		}
		nodes[0].leave()
		c.w.After(4*time.Second, func() { nodes[0].start(false) })
		c.w.Run(c.w.Now()+12*time.Second, nil)
		if c.w.Run(c.w.Now()+10*time.Second, func() bool { return nodes[1].state != totem.Operational }) {
			t.Errorf("seed %d: the newcomer still disturbs the other node", seed)
		}
	}
}
