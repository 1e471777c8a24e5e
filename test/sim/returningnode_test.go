// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// This test checks what happens if two nodes are paused at the same time. When they resume, they must not exclude the
// third node. A ring of those two nodes would have quorum, and would immediately fence the healthy third node. The
// shortest pause is the control case.
func TestResumedNodesDoNotExcludeHealthyPeer(t *testing.T) {
	for _, pause := range []time.Duration{600 * time.Millisecond, 2 * time.Second, 10 * time.Second} {
		t.Run(fmt.Sprint("pause=", pause), func(t *testing.T) {
			var failed []uint64
			for seed := range uint64(20) {
				c, nodes := formDefaultRing(t, seed, 3, 1, true)
				running, paused := nodes[0], nodes[1:]
				for _, n := range paused {
					n.host.Pause()
					c.w.After(pause, n.host.Resume)
				}
				if c.w.Run(c.w.Now()+pause+3*time.Second, func() bool {
					return slices.ContainsFunc(paused, func(n *node) bool { return len(n.membs) == 2 && !slices.Contains(n.membs, running.id) })
				}) {
					failed = append(failed, seed)
				}
			}
			if len(failed) > 0 {
				t.Errorf("the running node was excluded with %d of 20 seeds: %v", len(failed), failed)
			}
		})
	}
}

// This test checks that all nodes rejoin quickly after an outage of the whole network. The
// outage ends for all nodes at the same moment. Once a majority has formed a ring, the
// remaining nodes must join within one token timeout plus two consensus timeouts. The DC would
// fence a node that takes longer.
func TestAllNodesRejoinQuicklyAfterNetworkOutage(t *testing.T) {
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint("nodes=", size), func(t *testing.T) {
			for seed := range uint64(30) {
				c, nodes := formDefaultRing(t, seed, size, 1, true)
				outage := c.w.Between(c.cfg.Token*3/2, 3*c.cfg.Token)
				loseFor(c, outage, 1, everyPacket)
				var first, last time.Duration
				c.w.Run(c.w.Now()+outage+3*c.cfg.Token, func() bool {
					if slices.ContainsFunc(nodes, func(n *node) bool { return 2*len(n.membs) > size && len(n.membs) < size }) {
						if last = c.w.Now(); first == 0 {
							first = last
						}
					}
					return false
				})
				if last-first > c.cfg.Token+2*(c.cfg.Token*6/5) {
					t.Errorf("seed %d: after an outage of %v, a majority lacked a healthy node for %v", seed, outage, last-first)
				}
			}
		})
	}
}
