// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// This test checks that the ring promptly removes a node that has stopped receiving packets. This must hold even if the
// node's outgoing packets are also lost for a moment. The other nodes must stay together, and must form their new ring
// before their watchdog leases expire.
func TestSendOnlyNodeIsRemovedDespitePacketLoss(t *testing.T) {
	for _, size := range []int{3, 5} {
		for _, tc := range []struct {
			name    string
			gap     float64 // how long all outgoing packets are lost, in token timeouts
			in, out float64 // the permanent loss rates of incoming and outgoing packets
			pause   bool    // pause a healthy node during the gap, instead of dropping packets
		}{
			{"control", 0, 1, 0, false},
			{"short gap", 0.6, 1, 0, false},
			{"longer gap", 0.8, 1, 0, false},
			{"gap just below the timeout", 0.95, 1, 0, false},
			{"gap just above the timeout", 1.1, 1, 0, false},
			{"long gap", 1.3, 1, 0, false},
			{"paused peer", 0.6, 1, 0, true},
			{"lossy control", 0, 0.9, 0, false},
			{"lossy with gap", 0.6, 0.9, 0, false},
			{"lossy with paused peer", 0.6, 0.9, 0, true},
			{"half of the output lost", 0, 1, 0.5, false},
			{"lossy in both directions", 0, 0.9, 0.6, false},
		} {
			t.Run(fmt.Sprintf("nodes=%d/%s", size, tc.name), func(t *testing.T) {
				var late, split []uint64
				var longest, lease time.Duration
				for seed := range uint64(20) {
					c, nodes := formDefaultRing(t, seed, size, 1, true)
					bad, healthy, began := nodes[0].index, nodes[1:], c.w.Now()
					gap := time.Duration(tc.gap * float64(c.cfg.Token))
					if tc.pause {
						healthy[0].host.Pause()
						c.w.After(gap, healthy[0].host.Resume)
					}
					for _, l := range c.net.links {
						l.Drop = func(from, to int, _ []byte) bool {
							return from != to && (to == bad && c.w.Chance(tc.in) ||
								from == bad && (!tc.pause && c.w.Now() < began+gap || c.w.Chance(tc.out)))
						}
					}
					isSplit := func() bool {
						return slices.ContainsFunc(healthy, func(n *node) bool { return len(n.membs) < len(healthy) })
					}
					c.w.Run(began+20*time.Second, func() bool { return isRingOf(healthy) || isSplit() })
					lease, longest = c.cfg.Token+2*c.cfg.Consensus+time.Second, max(longest, c.w.Now()-began)
					if isSplit() {
						split = append(split, seed)
					} else if c.w.Now()-began > lease {
						late = append(late, seed)
					}
				}
				t.Logf("the removal took up to %v, and the lease is %v", longest, lease)
				if len(late)+len(split) > 0 {
					t.Errorf("seeds that outlast the lease: %v; seeds that split the healthy nodes: %v", late, split)
				}
			})
		}
	}
}
