// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// lossyRun is the result of running several rings with packet loss.
type lossyRun struct {
	delivered, sentAgain float64 // node 1's deliveries and token retransmissions per second
	rings                uint64  // rings that node 1 installed
	whole                float64 // fraction of the time with all nodes on one ring
}

// runUnderLoss runs rings of n nodes, with encryption and link monitoring, under packet
// loss. Each node sends 50 small messages per second.
func runUnderLoss(t *testing.T, n int, loss float64) lossyRun {
	t.Helper()
	const seeds, lasts, pace = 3, 30 * time.Second, 20 * time.Millisecond
	var run lossyRun
	var looks, whole float64
	for seed := range uint64(seeds) {
		cfg := totem.DefaultConfig(1, n)
		cfg.HoldForSync = true
		c := newCluster(seed, n, cfg)
		c.sealed, c.link = true, link.DefaultConfig(cfg.Token)
		c.net.SetFaults(lan)
		for _, n := range c.nodes {
			n.start(false)
		}
		if !c.w.Run(10*time.Second, c.isOneRing) {
			t.Fatalf("seed %d: no ring was formed within 10 s: %s", seed, c.describe())
		}
		faults := lan
		faults.Loss = loss
		c.net.SetFaults(faults)
		before, began := c.nodes[0].core.Stats(), c.w.Now()
		for c.w.Now() < began+lasts {
			for _, n := range c.nodes {
				n.submit(100)
			}
			c.w.Run(c.w.Now()+pace, nil)
			if looks++; c.isOneRing() {
				whole++
			}
		}
		after := c.nodes[0].core.Stats()
		run.delivered += float64(after.Delivered-before.Delivered) / (seeds * lasts.Seconds())
		run.sentAgain += float64(after.TokenRetransmits-before.TokenRetransmits) / (seeds * lasts.Seconds())
		run.rings += after.RingsInstalled - before.RingsInstalled
		finishChecks(t, c)
	}
	run.whole = whole / looks
	return run
}

// This test checks that a ring survives 30% packet loss, and that it still delivers messages at 50% packet loss.
func TestRingSurvivesHeavyPacketLoss(t *testing.T) {
	for _, c := range []struct {
		nodes, percent int
		rings          uint64  // maximum number of ring changes
		delivered      float64 // minimum fraction of the sent messages that must be delivered
	}{
		{3, 0, 0, 0.99},
		{3, 5, 0, 0.99},
		{3, 10, 0, 0.99},
		{3, 20, 0, 0.98},
		{3, 30, 0, 0.98},
		{3, 50, 5, 0.9},
		{8, 30, 2, 0.95},
		{8, 50, 10, 0.2},
	} {
		if !tier.IsFull() && c.nodes > 3 {
			continue
		}
		r := runUnderLoss(t, c.nodes, float64(c.percent)/100)
		t.Logf("%d nodes, %2d %%: %5.1f messages a second, %4.1f tokens retransmitted, %2d rings in 90 s, whole %5.1f %%",
			c.nodes, c.percent, r.delivered, r.sentAgain, r.rings, 100*r.whole)
		if want := c.delivered * float64(c.nodes) * 50; r.delivered < want || r.rings > c.rings {
			t.Errorf("%d nodes, %d %%: %d rings, want at most %d; %.1f messages a second, want %.1f", c.nodes, c.percent, r.rings, c.rings, r.delivered, want)
		}
	}
}
