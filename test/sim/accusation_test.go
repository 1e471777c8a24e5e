// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// formStaggeredRing forms a ring whose nodes start at different times, so that their link timers are not aligned. As
// in the real daemon, the token timeout may be extended. It returns the cluster and a shuffled list of its nodes.
func formStaggeredRing(t *testing.T, seed uint64, nodes int) (*cluster, []*node) {
	t.Helper()
	cfg := totem.DefaultConfig(1, nodes)
	cfg.Patience = 2 * cfg.Token
	cfg.Derive()
	c := newCluster(seed, nodes, cfg)
	c.sealed, c.link = true, link.DefaultConfig(cfg.Token)
	c.net.SetFaults(lan)
	for _, n := range c.nodes {
		c.w.After(c.w.Between(0, 500*time.Millisecond), func() { n.start(false) })
	}
	c.w.Run(600*time.Millisecond, nil)
	if !c.w.Run(10*time.Second, c.isOneRing) {
		t.Fatalf("seed %d: no ring was formed: %s", seed, c.describe())
	}
	c.w.Run(c.w.Now()+c.w.Between(time.Second, 2*time.Second), nil)
	var shuffled []*node
	for _, i := range c.w.Rand().Perm(nodes) {
		shuffled = append(shuffled, c.nodes[i])
	}
	return c, shuffled
}

// isRingOf reports whether the given nodes have installed a ring that has no other members.
func isRingOf(nodes []*node) bool {
	return !slices.ContainsFunc(nodes, func(n *node) bool { return n.ring != nodes[0].ring || len(n.membs) != len(nodes) })
}

// This test checks that the ring excludes only the faulty node when one node loses its links to two peers at once. All
// other nodes can still reach each other, so they must stay together. They must form their new ring before a quorum
// lease expires, even if the lease has the shortest recommended length.
func TestRingExcludesNodeWithTwoBrokenLinks(t *testing.T) {
	for _, bothWays := range []bool{true, false} {
		for seed := range uint64(40) {
			c, nodes := formStaggeredRing(t, seed, 4+int(seed%2))
			faulty, healthy := nodes[0], nodes[1:]
			for _, peer := range healthy[:2] {
				c.net.Cut(peer.index, faulty.index, true)
				c.net.Cut(faulty.index, peer.index, bothWays)
			}
			split := func() bool {
				return slices.ContainsFunc(healthy, func(n *node) bool { return len(n.membs) < len(healthy) })
			}
			c.w.Run(c.w.Now()+c.cfg.Token+c.cfg.Consensus, split)
			if !isRingOf(healthy) || c.w.Run(c.w.Now()+10*time.Second, split) {
				t.Errorf("seed %d, both ways %v: the ring must lose only node %d: %s", seed, bothWays, faulty.id, c.describe())
			}
			finishChecks(t, c)
		}
	}
}

// This test checks that crashed nodes are removed from the ring without waiting for the
// consensus timeout. If a member reports one peer as dead, the other members must accept the
// report immediately. If a member reports two peers as dead, the other members must accept the
// report as soon as the member repeats it. In both cases, the reporting member must stay in
// the ring.
func TestDeadNodesAreRemovedWithoutWaitingForConsensus(t *testing.T) {
	const formation = 10 * time.Millisecond
	for seed := range uint64(40) {
		c, nodes := formStaggeredRing(t, seed, 5)
		dead := 1 + int(seed%2)
		for _, n := range nodes[:dead] {
			n.crash()
		}
		alive := nodes[dead:]
		c.w.Run(c.w.Now()+2*c.cfg.Token, func() bool {
			return slices.ContainsFunc(alive, func(n *node) bool { return n.state != totem.Operational })
		})
		limit := formation + time.Duration(dead-1)*c.cfg.Join
		if !c.w.Run(c.w.Now()+limit, func() bool { return isRingOf(alive) }) {
			t.Errorf("seed %d: no ring was formed within %v of the first report: %s", seed, limit, c.describe())
		}
		finishChecks(t, c)
	}
}

// This test checks that a majority ring forms when one node can reach both sides of a split. Two sites with two
// nodes each are cut off from each other, but a fifth node can still reach all four nodes. The fifth node must
// form a three-node ring with one site, even though the fifth node keeps receiving packets from the other site.
func TestMajorityRingFormsWhenOneNodeReachesBothSites(t *testing.T) {
	for seed := range uint64(40) {
		c, nodes := formStaggeredRing(t, seed, 5)
		for _, a := range nodes[:2] {
			for _, b := range nodes[2:4] {
				c.net.Cut(a.index, b.index, true)
				c.net.Cut(b.index, a.index, true)
			}
		}
		bridge := nodes[4]
		if c.w.Run(c.w.Now()+10*time.Second, func() bool { return len(bridge.membs) < 3 }) || len(bridge.membs) != 3 {
			t.Errorf("seed %d: node %d must be on a ring of three: %s", seed, bridge.id, c.describe())
		}
		finishChecks(t, c)
	}
}
