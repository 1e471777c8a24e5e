// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/faults/hub"
	"github.com/quorate/quorate/test/faults/judge"
)

// This test splits the network into two sides that cannot reach each other. Each side must form a ring, and only
// the majority may have quorum. All nodes must merge into one ring when the network heals. See fault N1 in
// docs/design/messaging-faults.md.
func TestOnlyMajorityKeepsQuorumAfterSplit(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.awaitProgress(formLimit, c.nodes...)
	a, b := c.pick(1), c.pick(2, 3)
	c.split(a, b)
	t.Log("the majority formed a ring after ", c.awaitRing(deathLimit+slack, b...))
	t.Log("the minority formed a ring after ", c.awaitRing(deathLimit+slack, a...))
	c.awaitProgress(formLimit, b...)
	c.heal()
	t.Log("the ring merged after ", c.awaitRing(healLimit, c.nodes...))
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test partitions clusters of several sizes in many different ways, and checks that each cluster recovers.
// See fault N1 in docs/design/messaging-faults.md.
func TestClusterRecoversFromEveryPartitionLayout(t *testing.T) {
	for _, shape := range [][][]int{
		{{1, 2}, {3}},
		{{1, 3}, {2}},
		{{1}, {2}, {3}},
		{{1}, {2, 3, 4}},
		{{1, 2}, {3, 4}},
		{{1, 3}, {2, 4}},
		{{1, 2, 3}, {4}},
		{{1}, {2}, {3, 4}},
		{{1}, {2, 3, 4, 5}},
		{{1, 2}, {3, 4, 5}},
		{{5, 4, 3}, {1, 2}},
		{{1, 4, 5}, {2, 3}},
		{{1, 2}, {3, 4}, {5}},
		{{1}, {2}, {3}, {4, 5}},
		{{1}, {2}, {3}, {4}, {5}},
		{{1, 2, 3}, {4, 5, 6, 7}},
		{{1}, {2, 3, 4, 5, 6, 7}},
		{{1, 2}, {3, 4}, {5, 6}, {7}},
	} {
		n := 0
		for _, side := range shape {
			n += len(side)
		}
		t.Run(fmt.Sprint(shape), func(t *testing.T) {
			c := newCluster(t, options{nodes: n})
			var sides [][]*node
			for _, side := range shape {
				sides = append(sides, c.pick(side...))
			}
			c.split(sides...)
			for _, side := range sides {
				c.awaitRing(deathLimit+slack, side...)
			}
			c.heal()
			t.Log("the ring merged after ", c.awaitRing(healLimit, c.nodes...))
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
}

// checkStableRings returns an error unless every node is on a stable ring whose members can all
// reach each other. A ring counts as stable once it has lasted for the given duration.
func (c *cluster) checkStableRings(nodes []*node, hears func(a, b int) bool, rest time.Duration) error {
	for _, n := range nodes {
		v := n.rec.View()
		members := judge.Members(v.QuorumView)
		for _, a := range members {
			for _, b := range members {
				if a != b && !hears(int(a), int(b)) {
					return fmt.Errorf("%s is on a ring with %d and %d, which cannot reach each other", n, a, b)
				}
			}
		}
		if since := time.Since(v.At); since < rest {
			return fmt.Errorf("%s has been on its ring %v for only %v", n, members, since)
		}
	}
	return nil
}

// stablePeriod is how long a ring must last to count as stable. The period must exceed 3s, because a ring can still
// change when it is 3s old. That happens if a node outside the ring cannot reach one of the members. The outside node
// waits 3s, and then joins the ring in place of that member.
const stablePeriod = 3*time.Second + 2*tokenTimeout

// checkOneWayCuts blocks the traffic from node a to node b for each pair {a, b} in the set "deaf". It then checks
// that the rings become stable, and that at least the given number of nodes have quorum.
func (c *cluster) checkOneWayCuts(deaf map[[2]int]bool, quorate int) {
	c.t.Helper()
	for d := range deaf {
		c.changeFaults(c.node(d[0]), c.node(d[1]), cut)
	}
	hears := func(a, b int) bool { return !deaf[[2]int{a, b}] && !deaf[[2]int{b, a}] }
	took := lab.Until(c.t, 30*time.Second, "stable rings of nodes that can reach each other", func() error {
		if err := c.checkStableRings(c.nodes, hears, stablePeriod); err != nil {
			return err
		}
		n := 0
		for _, x := range c.nodes {
			if x.rec.View().Quorate {
				n++
			}
		}
		if n < quorate {
			return fmt.Errorf("%d nodes are quorate, want %d", n, quorate)
		}
		return nil
	})
	for _, n := range c.nodes {
		c.t.Log(n, judge.Members(n.rec.View().QuorumView), "after", len(n.rec.Recording().Views), "views")
	}
	c.t.Log("the rings were stable after ", took-stablePeriod)
	c.heal()
	c.t.Log("the ring merged after ", c.awaitRing(30*time.Second, c.nodes...))
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// The rings must become stable if one link works in only one direction. The longer test
// TestRingsStabilizeWithEachCombinationOfOneWayLinks covers more cases: every way to block one or two directions among three nodes,
// a node that cannot send, and a node that cannot receive. See fault N3 in docs/design/messaging-faults.md.
func TestRingsStabilizeWithOneWayLink(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.checkOneWayCuts(map[[2]int]bool{{1, 3}: true}, 2)
}

// This test checks that the rings become stable if some nodes can communicate in only one direction. See fault N3
// in docs/design/messaging-faults.md.
func TestRingsStabilizeWithEachCombinationOfOneWayLinks(t *testing.T) {
	pairs := [][2]int{{1, 2}, {1, 3}, {2, 1}, {2, 3}, {3, 1}, {3, 2}}
	for i, a := range pairs {
		for _, b := range pairs[i:] {
			t.Run(fmt.Sprint(a, b), func(t *testing.T) {
				// The test cuts at most two of the three connections between the nodes. Two nodes
				// are therefore still connected, and they must form a quorate ring.
				newCluster(t, options{nodes: 3}).checkOneWayCuts(map[[2]int]bool{a: true, b: true}, 2)
			})
		}
	}
	t.Run("five nodes, one cannot send", func(t *testing.T) {
		newCluster(t, options{nodes: 5}).checkOneWayCuts(map[[2]int]bool{{2, 1}: true, {2, 3}: true, {2, 4}: true, {2, 5}: true}, 4)
	})
	t.Run("five nodes, one cannot receive", func(t *testing.T) {
		newCluster(t, options{nodes: 5}).checkOneWayCuts(map[[2]int]bool{{1, 2}: true, {3, 2}: true, {4, 2}: true, {5, 2}: true}, 4)
	})
}

// bothDirections returns a set that contains {a, b} and {b, a} for each pair of nodes.
func bothDirections(pairs ...[2]int) map[[2]int]bool {
	out := map[[2]int]bool{}
	for _, p := range pairs {
		out[p], out[[2]int{p[1], p[0]}] = true, true
	}
	return out
}

// The rings must become stable even if some nodes cannot reach each other but can reach a common peer. See fault N4
// in docs/design/messaging-faults.md.
func TestRingsStabilizeWithPartialConnectivity(t *testing.T) {
	t.Run("three nodes, the middle one reaches both", func(t *testing.T) {
		newCluster(t, options{nodes: 3}).checkOneWayCuts(bothDirections([2]int{1, 3}), 2)
	})
	t.Run("four nodes in a circle", func(t *testing.T) {
		newCluster(t, options{nodes: 4}).checkOneWayCuts(bothDirections([2]int{1, 3}, [2]int{2, 4}), 0)
	})
	t.Run("five nodes, one between two sides", func(t *testing.T) {
		newCluster(t, options{nodes: 5}).checkOneWayCuts(bothDirections([2]int{1, 4}, [2]int{1, 5}, [2]int{2, 4}, [2]int{2, 5}), 3)
	})
	t.Run("five nodes, each reaches its neighbors", func(t *testing.T) {
		newCluster(t, options{nodes: 5}).checkOneWayCuts(bothDirections([2]int{1, 3}, [2]int{1, 4}, [2]int{2, 4}, [2]int{2, 5}, [2]int{3, 5}), 0)
	})
}

// This test makes a node's link go down and up periodically. It checks that the ring changes at most twice per
// period, and that all nodes merge into one ring once the link is stable. See fault N5 in
// docs/design/messaging-faults.md.
func TestFlappingLinkCausesFewRingChanges(t *testing.T) {
	for _, f := range []struct{ down, up float64 }{{0.5, 0.5}, {1, 1}, {1.2, 0.3}, {2, 2}, {2, 0.5}} {
		t.Run(fmt.Sprintf("%v down %v up", f.down, f.up), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			const lasts = 15 * time.Second
			down, up := time.Duration(f.down*float64(tokenTimeout)), time.Duration(f.up*float64(tokenTimeout))
			flap := func(h *hub.Faults) { h.Down, h.Up = down, up }
			for _, n := range c.others(c.node(2)) {
				c.changeFaults(n, c.node(2), flap)
				c.changeFaults(c.node(2), n, flap)
			}
			began := time.Now()
			lab.For(t, lasts, "the other two stay together", func() error {
				a, b := c.node(1).rec.View(), c.node(3).rec.View()
				if !a.Quorate || !b.Quorate {
					return fmt.Errorf("quorate: %t, %t", a.Quorate, b.Quorate)
				}
				return nil
			})
			rings := len(c.node(1).rec.Recording().Rings(began))
			t.Log(rings, " rings")
			if most := 2 + 2*(1+int(lasts/(down+up))); rings > most {
				t.Errorf("%d rings, want at most %d", rings, most)
			}
			c.heal()
			t.Log("the ring merged after ", c.awaitRing(40*time.Second, c.nodes...))
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
}

// The nodes are disconnected one by one, and reconnected one by one in a different order. They must end up on one
// ring again. See fault N6 in docs/design/messaging-faults.md.
func TestRingReformsAfterNodesReconnectOutOfOrder(t *testing.T) {
	c := newCluster(t, options{nodes: 5})
	r := rand.New(rand.NewPCG(seed(t), 6))
	for range 4 {
		for _, i := range r.Perm(5) {
			n := c.node(i + 1)
			c.split([]*node{n}, c.others(n))
			<-time.After(time.Duration(r.Int64N(int64(tokenTimeout))))
		}
		back := r.Perm(5)
		for k, i := range back {
			for _, j := range back[:k] {
				c.changeFaults(c.node(i+1), c.node(j+1), heal)
				c.changeFaults(c.node(j+1), c.node(i+1), heal)
			}
			<-time.After(time.Duration(r.Int64N(int64(tokenTimeout))))
		}
		t.Log("the ring merged after ", c.awaitRing(10*time.Second, c.nodes...))
	}
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test makes the network lose packets at several rates. With up to 10% loss, no node may leave the ring. Even
// with 50% loss, messages must still be delivered. See fault N7 in docs/design/messaging-faults.md.
func TestRingToleratesPacketLoss(t *testing.T) {
	for _, percent := range []int{1, 5, 10, 20, 30, 50} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			c.setAllFaults(hub.Faults{Loss: float64(percent) / 100})
			began, before := time.Now(), c.node(1).rec.Delivered(2)
			<-time.After(10 * time.Second)
			if percent <= 10 {
				c.checkNobodyLeft(began, c.nodes...)
			}
			t.Logf("%d messages per second from node2; %d rings", (c.node(1).rec.Delivered(2)-before)/10, len(c.node(1).rec.Recording().Rings(began)))
			t.Log("every node had delivered messages from every node after ", c.awaitProgress(30*time.Second, c.nodes...))
			c.heal()
			c.awaitRing(formLimit, c.nodes...)
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
}

// The ring must tolerate bursts of total packet loss, as long as each burst is shorter than the token timeout. See
// fault N8 in docs/design/messaging-faults.md.
func TestRingToleratesShortOutages(t *testing.T) {
	for _, share := range []float64{0.2, 0.5, 0.7, 0.8, 0.9} {
		for _, who := range []string{"all", "one"} {
			t.Run(fmt.Sprint(share, who), func(t *testing.T) {
				c := newCluster(t, options{nodes: 3, totem: []string{fmt.Sprint("token: ", tokenTimeout.Milliseconds()), "token_coefficient: 0"}})
				began := time.Now()
				burst := hub.Faults{Down: time.Duration(share * float64(tokenTimeout)), Up: tokenTimeout}
				for _, a := range c.nodes {
					for _, b := range c.others(a) {
						if who == "all" || a == c.node(2) || b == c.node(2) {
							c.changeFaults(a, b, func(f *hub.Faults) { *f = burst })
						}
					}
				}
				<-time.After(5 * (burst.Down + burst.Up))
				c.heal()
				c.awaitRing(formLimit, c.nodes...)
				c.checkNobodyLeft(began, c.nodes...)
				c.runFinalChecks(c.nodes...)
			})
		}
	}
}

// The ring must tolerate a network that delays, reorders and duplicates packets. See fault N9 in
// docs/design/messaging-faults.md.
func TestRingToleratesDelayedAndDuplicatePackets(t *testing.T) {
	ms := time.Millisecond
	for _, f := range []struct {
		name   string
		faults hub.Faults
		slow   bool // the delay is too long for the default timeouts
	}{
		{"1 ms", hub.Faults{Delay: 1 * ms, Jitter: 1 * ms}, false},
		{"10 ms", hub.Faults{Delay: 10 * ms, Jitter: 5 * ms}, false},
		{"50 ms", hub.Faults{Delay: 50 * ms, Jitter: 20 * ms}, false},
		{"100 ms", hub.Faults{Delay: 100 * ms, Jitter: 50 * ms}, false},
		{"200 ms", hub.Faults{Delay: 200 * ms}, false},
		{"500 ms", hub.Faults{Delay: 500 * ms}, true},
		{"jitter 100 ms", hub.Faults{Jitter: 100 * ms}, false},
		{"reorder", hub.Faults{Reorder: 0.3, Late: 20 * ms}, false},
		{"duplicate half", hub.Faults{Duplicate: 0.5, Jitter: 2 * ms}, false},
		{"everything", hub.Faults{Delay: 5 * ms, Jitter: 20 * ms, Duplicate: 0.2, Loss: 0.05, Reorder: 0.1, Late: 50 * ms}, false},
	} {
		t.Run(f.name, func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			c.setAllFaults(f.faults)
			began, before := time.Now(), c.node(1).rec.Delivered(2)
			if f.slow {
				lab.For(t, 8*time.Second, "no two sides", func() error { return nil })
			} else {
				c.checkRingStays(8*time.Second, c.nodes...)
			}
			t.Logf("%d messages per second from node2; %d rings", (c.node(1).rec.Delivered(2)-before)/8, len(c.node(1).rec.Recording().Rings(began)))
			c.heal()
			c.awaitRing(formLimit, c.nodes...)
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
	t.Run("500 ms with a longer token timeout", func(t *testing.T) {
		c := makeCluster(t, options{nodes: 3, totem: []string{"token: 10000"}})
		c.setAllFaults(hub.Faults{Delay: 500 * ms})
		for _, n := range c.nodes {
			n.start()
		}
		t.Log("the ring formed after ", c.awaitRing(60*time.Second, c.nodes...))
		c.checkRingStays(8*time.Second, c.nodes...)
		c.heal()
		c.awaitProgress(60*time.Second, c.nodes...)
		c.runFinalChecks(c.nodes...)
	})
}

// Corrupted and truncated packets must be dropped and have no other effect.
// See fault N10 in docs/design/messaging-faults.md.
func TestDamagedPacketsAreDropped(t *testing.T) {
	c := newCluster(t, options{nodes: 3})
	c.setAllFaults(hub.Faults{Corrupt: 0.05, Truncate: 0.05})
	c.checkRingStays(3*time.Second, c.nodes...)
	c.heal()
	stats := c.hub.Stats()
	t.Log(stats)
	if stats[hub.Corrupted] < 10 || stats[hub.Truncated] < 10 {
		t.Errorf("too few frames were changed: %v", stats)
	}
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}
