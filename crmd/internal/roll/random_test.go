// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/lrmd/hold"
)

// limits describes a primitive, a unique promotable clone and an anonymous one. A run passes if no group of holds is
// ever on more machines than its limit.
var limits = []struct {
	holds []hold.Hold
	limit int
}{
	{[]hold.Hold{web}, 1},
	{[]hold.Hold{{Resource: "db:0"}}, 1},
	{[]hold.Hold{{Resource: "db:1"}}, 1},
	{[]hold.Hold{{Resource: "db:0", Promoted: true}, {Resource: "db:1", Promoted: true}}, 1},
	{[]hold.Hold{{Resource: "disk"}}, roll.Unlimited},
	{[]hold.Hold{{Resource: "disk", Promoted: true}}, 2},
}

// A saboteur orders random activations and fencings, delays every queue, and injects faults.
type saboteur struct {
	*world
	*rand.Rand
}

func pick[T any](s saboteur, list []T) T { return list[s.IntN(len(list))] }

// recentRound returns one of the latest rounds.
func (s saboteur) recentRound() *round { return pick(s, s.rounds[max(0, len(s.rounds)-3):]) }

// randomHold prefers the resource that the model follows.
func (s saboteur) randomHold() (hold.Hold, int) {
	group := limits[s.IntN(2)*s.IntN(len(limits))]
	return pick(s, group.holds), group.limit
}

// work takes a step that needs no fault.
func (s saboteur) work(node int) {
	m := s.machines[node]
	h, limit := s.randomHold()
	switch n := s.IntN(40); {
	case n < 12:
		s.deliver(node)
	case n < 18:
		s.notify(node)
	case n < 23 && len(m.requests) > 0:
		s.execute(node, s.IntN(len(m.requests)))
	case n < 30 && m.round != nil:
		s.order(node, m.round)
	case n < 31:
		s.order(node, s.recentRound())
	case n < 34:
		s.confirmQuorum(node)
	case n < 36:
		s.enter(node, s.recentRound())
	case n < 38 && m.round != nil:
		_ = s.claim(m.round, roll.Claim{Round: m.round.name(), Machine: pick(s, s.names), Hold: h, Limit: limit})
	case n == 38 && slices.Contains(m.holds, h):
		s.stop(node, h)
	case n == 39 && s.IntN(20) == 0:
		s.suspect(node, h)
	}
}

// fence works on a node's fencings. It mostly fences the nodes that the round waits for.
func (s saboteur) fence(node int) {
	m := s.machines[node]
	target := slices.Index(s.names, pick(s, append(m.Awaited(), pick(s, s.names))))
	switch n := s.IntN(8); {
	case len(m.jobs) > 0 && n < 4:
		s.advanceJob(node, pick(s, m.jobs))
	case len(m.jobs) > 0 && n == 4:
		s.endJob(node, pick(s, m.jobs))
	case target == node || m.round == nil || slices.ContainsFunc(m.jobs, func(j *job) bool { return j.target == target }):
	case !slices.Contains(m.round.members, s.names[target]) && slices.Contains(m.Awaited(), s.names[target]), s.IntN(100) == 0:
		s.beginJob(node, target)
	}
}

func (s saboteur) injectFault(node int) {
	m := s.machines[node]
	switch s.IntN(14) {
	case 0:
		s.reset(node)
	case 1:
		s.restart(node)
	case 2: // The controller's directory in /run is lost.
		m.saved = roll.Memory{}
		s.restart(node)
	case 3:
		s.leave(node)
	case 4: // The connection to the executor fails.
		s.note("lose the executor", node)
		m.notices = nil
		m.Reseal()
		s.flush(node)
	case 5: // A message is delivered in another round than its own.
		if from, to := s.recentRound(), s.recentRound(); from != to && len(from.sent[node]) > 0 {
			to.append(s.names[node], from.sent[node][0])
		}
	case 6: // So is an order of a former DC.
		_ = s.claim(s.recentRound(), roll.Claim{Round: s.recentRound().name(), Machine: s.names[node], Hold: web, Limit: 1})
	default:
		members := only(node) | set(s.Uint32()|s.Uint32())&s.model.all()
		hasVote := s.model.quorum == always || 2*members.count() > s.model.nodes
		s.form(members, hasVote || s.model.quorum == newest && s.IntN(2) == 0)
	}
	if m.HasLeft() {
		s.restart(node)
	}
}

func (s saboteur) checkLimits() {
	for _, group := range limits {
		count := 0
		for _, m := range s.machines {
			if slices.ContainsFunc(m.running, func(h hold.Hold) bool { return slices.Contains(group.holds, h) }) {
				count++
			}
		}
		s.require(count <= group.limit, "%v is on %d machines", group.holds, count)
	}
	what := s.model.brokenInvariant(&s.state)
	s.require(what == "", "%s", what)
}

// checkRecovery ends the faults. A claim must then be refused only if another executor really has the hold.
func (s saboteur) checkRecovery() {
	var all []int
	for node := range s.machines {
		s.restart(node)
		all = append(all, node)
	}
	s.state.live = 0 // The former rounds are over.
	r := s.gather(all...)
	for range 300 * len(all) {
		s.work(s.IntN(len(all)))
		s.checkLimits()
	}
	s.drain()
	for node, m := range s.machines {
		isFree := !slices.ContainsFunc(s.machines, func(o *machine) bool { return o != m && slices.Contains(o.holds, web) })
		err := m.Check(roll.Claim{Round: r.name(), Machine: s.names[node], Hold: web, Limit: 1})
		s.require(isFree == (err == nil), "a claim for node %d gets the answer %v", node, err)
	}
}

func TestCodeFollowsModel(t *testing.T) {
	for _, m := range []model{
		{nodes: 2, quorum: always},
		{nodes: 3, quorum: majority},
		{nodes: 3, quorum: newest},
		{nodes: 4, quorum: newest},
		{nodes: 5, quorum: majority},
	} {
		t.Run(fmt.Sprintf("%d nodes, %s", m.nodes, m.quorum), func(t *testing.T) {
			seeds, starts := tier.Pick(100, 2000), 0
			for seed := range seeds {
				s := saboteur{newWorld(t, m.nodes, m.quorum), rand.New(rand.NewPCG(uint64(seed), 0))}
				s.note("seed", seed)
				s.form(m.all(), true)
				calm := 15 * m.nodes << (seed % 4) // the mean number of steps between faults
				for range 3000 * m.nodes {
					switch node := s.IntN(m.nodes); {
					case s.IntN(calm) == 0:
						s.injectFault(node)
					case s.IntN(calm) == 0:
						s.drain()
					case s.IntN(8) == 0:
						s.fence(node)
					default:
						s.work(node)
					}
					s.checkLimits()
				}
				starts += s.starts
				s.checkRecovery()
			}
			if starts < seeds {
				t.Errorf("only %d activations ran during the faults of %d seeds, so the test proves too little", starts, seeds)
			}
			t.Logf("%d activations in %d seeds", starts, seeds)
		})
	}
}
