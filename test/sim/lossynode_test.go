// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// This test checks what happens if one node has a faulty network port. Only that node may leave the ring. The node must
// stay out of the ring until the port has been repaired, and must then rejoin. The other nodes must stay together
// throughout.
func TestOnlyLossyNodeIsExcluded(t *testing.T) {
	for way, losses := range map[string][]float64{"out": {0.8, 0.9}, "in": {0.9, 0.95}, "both": {0.8, 0.9}} {
		for _, loss := range losses {
			t.Run(fmt.Sprint(way, loss), func(t *testing.T) {
				for seed := range uint64(6) {
					c, nodes := formStaggeredRing(t, seed, 3+int(seed%3))
					bad := nodes[0].index
					c.net.Drop = func(from, to int, _ []byte) bool {
						return (from == bad && way != "in" || to == bad && way != "out") && c.w.Chance(loss)
					}
					if !staysWithout(c, nodes[1:]) {
						t.Fatalf("seed %d: the ring must lose node %d and no other: %s", seed, nodes[0].id, c.describe())
					}
					c.net.Drop = nil
					if !c.w.Run(c.w.Now()+3*time.Second, c.isOneRing) {
						t.Errorf("seed %d: the node did not return: %s", seed, c.describe())
					}
					finishChecks(t, c)
				}
			})
		}
	}
}

// staysWithout reports whether the healthy nodes soon form a ring that excludes all other nodes, and whether that
// ring then stays unchanged for 20 s.
func staysWithout(c *cluster, healthy []*node) bool {
	isSplit := func() bool {
		return slices.ContainsFunc(healthy, func(n *node) bool { return len(n.membs) < len(healthy) })
	}
	if c.w.Run(c.w.Now()+4*c.cfg.Token+c.cfg.Patience+c.cfg.Consensus, isSplit) || !isRingOf(healthy) {
		return false
	}
	ring := healthy[0].ring
	return !c.w.Run(c.w.Now()+20*time.Second, func() bool { return healthy[0].ring != ring })
}
