// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
)

// lan simulates a local network with short delays and no packet loss.
var lan = sim.Faults{MinDelay: 100 * time.Microsecond, MaxDelay: 300 * time.Microsecond}

// formRing starts n nodes with the default configuration, each at a random time within the given period. It
// returns the cluster and the time at which the nodes had formed one ring.
func formRing(t *testing.T, seed uint64, n int, within time.Duration) (*cluster, time.Duration) {
	t.Helper()
	c := newCluster(seed, n, totem.DefaultConfig(1, n))
	c.net.SetFaults(lan)
	last := time.Duration(0)
	for i, n := range c.nodes {
		at := c.w.Between(0, within)
		if i == 0 {
			at = 0
		}
		last = max(last, at)
		c.w.After(at, func() { n.start(false) })
	}
	c.w.Run(last, nil)
	if !c.w.Run(10*time.Second, c.isOneRing) {
		t.Fatalf("seed %d: no ring was formed within 10 s: %s", seed, c.describe())
	}
	return c, c.w.Now()
}

func finishChecks(t *testing.T, c *cluster) {
	t.Helper()
	c.check.finish()
	for _, f := range c.check.faults {
		t.Error(f)
	}
}

func TestFreshNodesFormOneRingWithin500ms(t *testing.T) {
	worst := time.Duration(0)
	for seed := range uint64(50) {
		c, took := formRing(t, seed, 3, 300*time.Millisecond)
		worst = max(worst, took)
		if took > 500*time.Millisecond {
			t.Errorf("seed %d: the ring formed %v after the first node started", seed, took)
		}
		finishChecks(t, c)
	}
	t.Logf("three nodes that started within 300 ms formed one ring at most %v after the first node started", worst)
}

// survivorsHaveRing returns a function that reports whether all other nodes have formed a new
// ring without the given node.
func survivorsHaveRing(c *cluster, but *node) func() bool {
	return func() bool {
		for _, n := range c.nodes {
			if n != but && (n.state != totem.Operational || len(n.membs) != len(c.nodes)-1) {
				return false
			}
		}
		return true
	}
}

func TestRingFormsPromptlyAfterLinkFailureIsReported(t *testing.T) {
	const silence = 800 * time.Millisecond // time until the link layer reports the failure
	worst := time.Duration(0)
	for seed := range uint64(50) {
		c, _ := formRing(t, seed, 3, 0)
		c.w.Run(c.w.Now()+c.w.Between(time.Second, 2*time.Second), nil)
		victim := c.nodes[c.w.Rand().IntN(3)]
		died := c.w.Now()
		victim.crash()
		for _, n := range c.nodes {
			if n != victim {
				n.host.After(silence+c.w.Between(0, 100*time.Millisecond), func() { n.step(&totem.SuspectDown{Nodes: []messaging.NodeID{victim.id}}) })
			}
		}
		if !c.w.Run(died+10*time.Second, survivorsHaveRing(c, victim)) {
			t.Fatalf("seed %d: %s", seed, c.describe())
		}
		took := c.w.Now() - died
		worst = max(worst, took)
		if took > silence+150*time.Millisecond {
			t.Errorf("seed %d: the new ring formed %v after the node died", seed, took)
		}
		finishChecks(t, c)
	}
	t.Logf("with a link timeout of 800 to 900 ms, the new ring formed at most %v after the node died", worst)
}

func TestRingFormsPromptlyWhenLinkFailureIsReportedLate(t *testing.T) {
	for seed := range uint64(20) {
		c, _ := formRing(t, seed, 3, 0)
		c.w.Run(c.w.Now()+time.Second, nil)
		victim := c.nodes[c.w.Rand().IntN(3)]
		died := c.w.Now()
		victim.crash()
		cfg := c.cfg
		// The link layer reports the failure only after the token timeout, when the nodes
		// are already in the gather state.
		for _, n := range c.nodes {
			if n != victim {
				n.host.After(cfg.Token+cfg.Token/5, func() { n.step(&totem.SuspectDown{Nodes: []messaging.NodeID{victim.id}}) })
			}
		}
		if !c.w.Run(died+10*time.Second, survivorsHaveRing(c, victim)) {
			t.Fatalf("seed %d: %s", seed, c.describe())
		}
		if took := c.w.Now() - died; took > cfg.Token+cfg.Token/5+50*time.Millisecond {
			t.Errorf("seed %d: the new ring formed %v after the node died", seed, took)
		}
		finishChecks(t, c)
	}
}

func TestTimeoutsDetectCrashIfLinkFailureIsNotReported(t *testing.T) {
	worst := time.Duration(0)
	for seed := range uint64(20) {
		c, _ := formRing(t, seed, 3, 0)
		c.w.Run(c.w.Now()+time.Second, nil)
		victim := c.nodes[c.w.Rand().IntN(3)]
		died := c.w.Now()
		victim.crash()
		if !c.w.Run(died+10*time.Second, survivorsHaveRing(c, victim)) {
			t.Fatalf("seed %d: %s", seed, c.describe())
		}
		took := c.w.Now() - died
		worst = max(worst, took)
		bound := totem.TokenFor(3)*22/10 + 100*time.Millisecond
		if took > bound {
			t.Errorf("seed %d: the new ring formed %v after the node died, want at most %v", seed, took, bound)
		}
		finishChecks(t, c)
	}
	t.Logf("without a link failure report, the new ring formed at most %v after the node died", worst)
}

func TestCleanDepartureTakesMilliseconds(t *testing.T) {
	worst := time.Duration(0)
	for seed := range uint64(50) {
		c, _ := formRing(t, seed, 3, 0)
		c.w.Run(c.w.Now()+c.w.Between(time.Second, 2*time.Second), nil)
		leaver := c.nodes[c.w.Rand().IntN(3)]
		left := c.w.Now()
		leaver.leave()
		if !c.w.Run(left+5*time.Second, survivorsHaveRing(c, leaver)) {
			t.Fatalf("seed %d: %s", seed, c.describe())
		}
		worst = max(worst, c.w.Now()-left)
		finishChecks(t, c)
	}
	if worst > 20*time.Millisecond {
		t.Errorf("the new ring formed %v after a node left cleanly", worst)
	}
	t.Logf("the new ring formed at most %v after a node left cleanly", worst)
}

func TestRejoiningAndMergingAreFast(t *testing.T) {
	for seed := range uint64(30) {
		c, _ := formRing(t, seed, 3, 0)
		n := c.nodes[seed%3]
		n.leave()
		c.w.Run(c.w.Now()+time.Second, nil)
		back := c.w.Now()
		n.start(false)
		if !c.w.Run(back+5*time.Second, c.isOneRing) || c.w.Now()-back > 60*time.Millisecond {
			t.Errorf("seed %d: the node rejoined after %v", seed, c.w.Now()-back)
		}
		c.net.Partition([]int{0, 1, 1})
		c.w.Run(c.w.Now()+10*time.Second, nil)
		if c.isOneRing() {
			t.Fatalf("seed %d: the nodes are still on one ring despite the partition", seed)
		}
		c.net.Heal()
		healed := c.w.Now()
		if !c.w.Run(healed+5*time.Second, c.isOneRing) || c.w.Now()-healed > 300*time.Millisecond {
			t.Errorf("seed %d: the rings merged after %v", seed, c.w.Now()-healed)
		}
		finishChecks(t, c)
	}
}

// This test checks that the nodes form one ring immediately when their links come up late, without forming
// single-node rings first. The nodes start before the links are up, so the first JOIN message of each node is
// lost.
func TestNodesFormOneRingEvenIfLinksComeUpLate(t *testing.T) {
	c := newCluster(1, 3, totem.DefaultConfig(1, 3))
	c.net.SetFaults(lan)
	c.net.Partition([]int{0, 1, 2})
	for _, n := range c.nodes {
		n.start(false)
	}
	c.w.Run(20*time.Millisecond, nil)
	c.net.Heal()
	for _, n := range c.nodes {
		for _, o := range c.nodes {
			if n != o {
				n.step(&totem.SuspectCleared{Node: o.id})
			}
		}
	}
	if !c.w.Run(time.Second, c.isOneRing) || c.w.Now() > 30*time.Millisecond || len(c.check.rings) != 1 {
		t.Errorf("%v: %d rings: %s", c.w.Now(), len(c.check.rings), c.describe())
	}
	finishChecks(t, c)
}

func TestIdleRingSendsFewPackets(t *testing.T) {
	for n := 1; n <= 5; n++ {
		c, _ := formRing(t, 1, n, 0)
		c.w.Run(c.w.Now()+3*time.Second, nil)
		sent, steps := c.net.Sent, c.w.Steps()
		c.w.Run(c.w.Now()+10*time.Second, nil)
		hold := c.nodes[0].core.Stats()
		turns := uint64(10*time.Second/(190*time.Millisecond)) + 2
		merges := uint64(10*5*(n-1)) + 10
		if got := c.net.Sent - sent; got > turns*uint64(n)+merges {
			t.Errorf("an idle ring of %d nodes sent %d packets in 10 s", n, got)
		}
		if got := c.w.Steps() - steps; got > 600*uint64(n) {
			t.Errorf("an idle ring of %d nodes caused %d events in 10 s", n, got)
		}
		if hold.TokenRetransmits > 0 {
			t.Errorf("%d nodes: an idle ring retransmits tokens: %+v", n, hold)
		}
	}
}

// Retransmitted or duplicated tokens must have no effect on an idle ring.
func TestDuplicateTokensDoNotDisturbIdleRing(t *testing.T) {
	c, _ := formRing(t, 1, 3, 0)
	f := lan
	f.Duplicate = 0.5
	c.net.SetFaults(f)
	c.w.Run(c.w.Now()+3*time.Second, nil)
	var before [3]totem.Stats
	for i, n := range c.nodes {
		before[i] = n.core.Stats()
	}
	c.w.Run(c.w.Now()+20*time.Second, nil)
	for i, n := range c.nodes {
		st := n.core.Stats()
		tokens, want := st.TokensReceived-before[i].TokensReceived, uint64(20*time.Second/(203*time.Millisecond))
		if st.TokensDuplicate == 0 || st.TokenRetransmits != before[i].TokenRetransmits || tokens < want-3 || tokens > want+3 {
			t.Errorf("node %d: %d tokens in 20 s, want %d; %d duplicates, %d retransmitted", n.id,
				tokens, want, st.TokensDuplicate, st.TokenRetransmits-before[i].TokenRetransmits)
		}
	}
	finishChecks(t, c)
}

// This test checks that many nodes can form one ring on a network that loses one packet in a thousand.
func TestManyNodesFormOneRing(t *testing.T) {
	for _, nodes := range []int{32, 64, 128} {
		if !tier.IsFull() && nodes > 32 {
			continue
		}
		cfg := totem.DefaultConfig(1, nodes)
		c := newCluster(1, nodes, cfg)
		f := lan
		f.Loss = 0.001
		c.net.SetFaults(f)
		for _, n := range c.nodes {
			c.w.After(c.w.Between(0, 500*time.Millisecond), func() { n.start(false) })
		}
		c.w.Run(500*time.Millisecond, nil)
		bound := 3 * cfg.Token * 12 / 10
		ok := c.w.Run(bound, c.isOneRing)
		t.Logf("%d nodes: %v, %d packets, %d rings", nodes, c.w.Now(), c.net.Sent, len(c.check.rings))
		if !ok {
			t.Errorf("%d nodes: no ring was formed within %v", nodes, bound)
		}
		finishChecks(t, c)
	}
}
