// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorate/quorate/messaging"
)

type nodeIDs = []messaging.NodeID

func (b *testCluster) start(t *testing.T, cfg Config, ids ...messaging.NodeID) {
	t.Helper()
	for _, id := range ids {
		cfg.Self = id
		if old := b.cores[id]; old != nil {
			cfg.Tracked = old.tracked
		}
		core, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		b.cores[id], b.views[id] = core, nodeIDs{id}
	}
}

func (b *testCluster) each(ids nodeIDs, step func(*Core) []Action) map[messaging.NodeID][]Action {
	out := map[messaging.NodeID][]Action{}
	for _, id := range ids {
		out[id] = step(b.cores[id])
	}
	return out
}

// quorateSides forms the given partitions and returns those that are quorate.
func (b *testCluster) quorateSides(sides ...nodeIDs) (out []nodeIDs) {
	for _, side := range sides {
		b.installView(side)
		if b.cores[side[0]].Result().Quorate {
			out = append(out, side)
		}
	}
	return out
}

// An interruptedRun is a simulation that partitions a cluster at random. A node can stop receiving
// its ring's messages at any moment. It then keeps its old quorum view until it joins another ring.
type interruptedRun struct {
	*testCluster
	t    *testing.T
	rand *rand.Rand
	cfg  Config
	all  nodeIDs
}

// split divides the nodes into two sides, one of which may be empty.
func (r *interruptedRun) split() (a, b nodeIDs) {
	share := []float64{0.5, 0.5, 0.8}[r.rand.IntN(3)]
	for _, id := range r.all {
		if r.rand.Float64() < share {
			a = append(a, id)
		} else {
			b = append(b, id)
		}
	}
	return a, b
}

func (r *interruptedRun) formRing(ids nodeIDs) {
	loss := []float64{0, 0.03, 0.2}[r.rand.IntN(3)]
	left := slices.Clone(ids)
	receivers := func() nodeIDs {
		left = slices.DeleteFunc(left, func(messaging.NodeID) bool { return r.rand.Float64() < loss })
		return left
	}
	r.runRounds(ids, r.synchronize(ids, receivers()), receivers)
	if r.rand.IntN(3) > 0 {
		r.runRounds(ids, r.each(receivers(), (*Core).WindowExpired), receivers)
	}
}

func (r *interruptedRun) step() {
	if id := r.all[r.rand.IntN(len(r.all))]; r.rand.IntN(5) == 0 {
		if r.rand.IntN(2) == 0 {
			r.each(r.views[id], func(c *Core) []Action { return c.Left(nodeIDs{id}) })
		}
		r.start(r.t, r.cfg, id)
	}
	a, b := r.split()
	if len(a) > 0 {
		r.formRing(a)
	}
	if len(b) > 0 && r.rand.IntN(2) == 0 {
		r.formRing(b)
	}
}

// hasTwoQuorums reports whether any division of the cluster would make both sides quorate.
func (r *interruptedRun) hasTwoQuorums() (a, b nodeIDs, found bool) {
	isQuorate := func(side nodeIDs) bool {
		infos := map[messaging.NodeID]Info{}
		for _, id := range side {
			infos[id] = r.cores[id].Info()
		}
		trial := *r.cores[side[0]]
		trial.nodes = map[messaging.NodeID]*node{}
		trial.Synced(1<<40, side, infos)
		return trial.quorate
	}
	for mask := 1; mask < 1<<(len(r.all)-1); mask++ {
		a, b = nil, nil
		for i, id := range r.all {
			if mask>>i&1 != 0 {
				a = append(a, id)
			} else {
				b = append(b, id)
			}
		}
		if isQuorate(a) && isQuorate(b) {
			return a, b, true
		}
	}
	return nil, nil, false
}

func TestInterruptedQuorumRuleChangeCausesNoSplitBrain(t *testing.T) {
	for name, cfg := range map[string]Config{
		"lowest":            {AutoTieBreaker: true},
		"list":              {AutoTieBreaker: true, TieBreakers: nodeIDs{3, 1, 4}},
		"last man":          {LastManStanding: true, WaitForAll: true},
		"last man with tie": {LastManStanding: true, WaitForAll: true, AutoTieBreaker: true},
		"downscale":         {AllowDownscale: true, WaitForAll: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(interruptedSeeds) {
				runInterrupted(t, cfg, seed)
			}
		})
	}
}

const interruptedSeeds = 150

func runInterrupted(t *testing.T, cfg Config, seed uint64) {
	r := &interruptedRun{testCluster: newTestCluster(), t: t, rand: rand.New(rand.NewPCG(seed, 0))}
	r.all = nodeIDs{1, 2, 3, 4, 5, 6}[:4+seed%3]
	cfg.Votes, cfg.ExpectedVotes = 1, uint32(len(r.all))
	if cfg.AllowDownscale {
		cfg.ExpectedVotes = 2
	}
	r.cfg, _ = cfg.Normalize()
	r.start(t, r.cfg, r.all...)
	for step := range 24 {
		if step%8 == 0 && len(r.quorateSides(r.all)) == 0 {
			t.Fatalf("seed %d, step %d: all nodes together have no quorum", seed, step)
		}
		r.step()
		if a, b, found := r.hasTwoQuorums(); found {
			t.Fatalf("seed %d, step %d: both %v and %v can be quorate", seed, step, a, b)
		}
	}
}

// This test checks that only one partition is quorate if a node misses a change of the expected votes. While nodes
// 4 and 5 are absent, an administrator lowers the expected votes from five to three. Nodes 1 and 2 apply the
// request, but node 3 misses it. The cluster then splits into {1, 2} and {3, 4, 5}.
func TestMissedVoteChangeCausesNoSplitBrain(t *testing.T) {
	b := newTestCluster()
	b.start(t, Config{Votes: 1, ExpectedVotes: 5}, 1, 2, 3, 4, 5)
	b.quorateSides(nodeIDs{1, 2, 3, 4, 5}, nodeIDs{1, 2, 3})
	b.finishRounds(nodeIDs{1, 2}, b.each(nodeIDs{1, 2}, func(c *Core) []Action { return c.SetExpected(3) }))
	if got := b.quorateSides(nodeIDs{1, 2}, nodeIDs{3, 4, 5}); len(got) != 1 {
		t.Errorf("the quorate partitions are %v", got)
	}
}

// This test checks that a restarted tie breaker node cannot give quorum to a second partition. The cluster has six
// nodes, and node 1 is the tie breaker. The partition {1, 2, 6} has exactly half of the votes, and is quorate
// because it contains node 1. That partition lowers the expected votes, after which nodes 2 and 6 are quorate on
// their own. Node 1 then restarts and joins nodes 3 and 5. The partition {1, 3, 5} must not become quorate.
func TestRestartedTieBreakerCannotCreateSecondQuorum(t *testing.T) {
	b, all := newTestCluster(), nodeIDs{1, 2, 3, 4, 5, 6}
	cfg := Config{Votes: 1, ExpectedVotes: 6, LastManStanding: true, WaitForAll: true, AutoTieBreaker: true}
	b.start(t, cfg, all...)
	for _, members := range []nodeIDs{all, {1, 2, 3, 5}, {1, 2, 6}} {
		b.installView(members)
		b.finishRounds(members, b.each(members, (*Core).WindowExpired))
	}
	b.start(t, cfg, 1)
	if got := b.quorateSides(nodeIDs{1, 3, 5}, nodeIDs{2, 6}); len(got) != 1 {
		t.Errorf("the quorate partitions are %v", got)
	}
}

// This test checks that an administrator can give quorum to nodes that have just started. With last_man_standing,
// the votes of such nodes normally do not count toward quorum. Canceling wait_for_all or setting the expected
// votes must make the nodes quorate anyway.
func TestAdministratorCanMakeRestartedNodesQuorate(t *testing.T) {
	for name, request := range map[string]func(*Core) []Action{
		"cancel wait_for_all": (*Core).CancelWaitForAll,
		"set expected votes":  func(c *Core) []Action { return c.SetExpected(3) },
	} {
		b, some := newTestCluster(), nodeIDs{1, 2, 3}
		b.start(t, Config{Votes: 1, ExpectedVotes: 4, LastManStanding: true, WaitForAll: true}, some...)
		if len(b.quorateSides(some)) > 0 {
			t.Fatal("three of four nodes are quorate at once")
		}
		b.finishRounds(some, b.each(some, request))
		if len(b.quorateSides(some)) == 0 {
			t.Errorf("%s: the next ring of the same nodes has no quorum", name)
		}
	}
}
