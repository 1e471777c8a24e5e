// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// A search visits every state of a model in which at most a given number of rounds exist at the same time. It begins
// with a cold start, and treats states that differ only in the numbering of their nodes as one.
type search struct {
	model
	rounds int
	// violation returns what is wrong with a state, or "".
	violation func(*modelState) string

	renamings []renaming
	seen      map[stateKey]struct{}
	visits    []visit
}

// A visit records a state and how the search reached it. The search keeps the states in the order of their discovery,
// so that the first violation has the shortest trace.
type visit struct {
	key    stateKey
	parent int32
}

type move struct {
	name string
	take func(*modelState) bool
}

func (m model) moves(rounds int) []move {
	var list []move
	add := func(take func(*modelState) bool, format string, args ...any) {
		list = append(list, move{fmt.Sprintf(format, args...), take})
	}
	for members := set(1); members <= m.all(); members++ {
		for _, hasVote := range []bool{false, true} {
			add(func(s *modelState) bool { return s.live < rounds && m.form(s, 0, members, hasVote) },
				"a round forms with the nodes %03b, vote %v", members, hasVote)
		}
	}
	type nodeStep struct {
		name string
		take func(*modelState, int) bool
	}
	steps := []nodeStep{
		{"sends Ready", m.sendReady},
		{"is granted a start", m.claim},
		{"starts the resource", m.activate},
		{"has no more grants", m.expire},
		{"stops the resource", m.stop},
		{"restarts its controller", m.disconnect},
		{"loses its memory", m.loseMemory},
		{"is reset", m.reset},
	}
	if m.checksAccusations {
		steps = slices.Delete(steps, 1, 5) // The resource has no effect on trust.
	}
	if m.hasLeases {
		steps = append(steps,
			nodeStep{"loses its lease", m.lapse}, nodeStep{"is fenced by waiting", m.outwait}, nodeStep{"regains its lease", m.renew})
	}
	for node := range m.nodes {
		for round := range rounds {
			add(func(s *modelState) bool { return m.enter(s, node, round) }, "node %d enters live round %d", node, round)
			add(func(s *modelState) bool { return m.leave(s, node, round) }, "node %d leaves in live round %d", node, round)
		}
		for _, step := range steps {
			add(func(s *modelState) bool { return step.take(s, node) }, "node %d %s", node, step.name)
		}
	}
	return list
}

// run returns the first violation with the steps that lead to it, or "".
func (se *search) run() string {
	se.renamings = renamingsOf(se.nodes)
	first := se.smallestKey(&modelState{})
	se.seen, se.visits = map[stateKey]struct{}{first: {}}, []visit{{key: first}}
	moves := se.moves(se.rounds)
	var next modelState
	for at := 0; at < len(se.visits); at++ {
		s := se.decode(se.visits[at].key)
		next = s
		for _, mv := range moves {
			if !mv.take(&next) || next == s {
				continue
			}
			se.settle(&next)
			if se.simplify(&next); next == s {
				continue
			}
			key := se.smallestKey(&next)
			if _, ok := se.seen[key]; !ok {
				se.seen[key] = struct{}{}
				se.visits = append(se.visits, visit{key, int32(at)})
				if what := se.violation(&next); what != "" {
					return what + ", after these steps:\n" + se.trace(len(se.visits)-1, moves)
				}
			}
			next = s
		}
	}
	return ""
}

// simplify erases the differences between states that no later step can notice.
func (m model) simplify(s *modelState) {
	// The rules and the invariants treat a grant like a resource that runs. Only some mutants for two nodes tell them apart.
	if m.mutant == "" || m.nodes > 2 {
		s.running, s.granted = s.running|s.granted, 0
	}
	var inRounds set
	for i := range s.live {
		r := &s.rounds[i]
		inRounds |= r.inside
		r.hasVote = r.hasVote && !r.confirmed
		canOpen := (r.hasVote || r.confirmed) && r.ready|r.inside|r.awaited == r.members
		if canOpen || m.mutant == noReady || m.mutant == believesHearsay {
			continue
		}
		// Only the departures from such a round still matter, and its reports if they can be accusations.
		departed, present := r.away.without(^r.members), r.inside|r.awaited
		simple := modelRound{members: present | departed.known, inside: r.inside, awaited: r.awaited, away: departed}
		if m.checksAccusations && r.entered != 0 {
			simple.entered, simple.accused = simple.members, r.accused&present&^r.ready
		}
		*r = simple
	}
	s.spoiled &= inRounds
	for node := range m.nodes {
		if fenced := s.fenced[node]; s.trusted.has(node) && m.mutant == "" { // The same rules apply to its fencings and to its facts.
			s.away[node], s.fenced[node] = s.away[node].and(facts{fenced, fenced}), 0
		}
	}
}

// trace finds the moves that lead to a visit again, this time without renaming the nodes.
func (se *search) trace(at int, moves []move) string {
	var path []stateKey
	for ; at != 0; at = int(se.visits[at].parent) {
		path = append(path, se.visits[at].key)
	}
	var s modelState
	var steps []string
	for _, key := range slices.Backward(path) {
		for _, mv := range moves {
			next := s
			if !mv.take(&next) {
				continue
			}
			se.settle(&next)
			if se.simplify(&next); se.smallestKey(&next) == key {
				s, steps = next, append(steps, mv.name)
				break
			}
		}
	}
	return strings.Join(steps, "\n")
}

func TestModelKeepsItsInvariants(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		model
		rounds int
	}{
		{model{nodes: 2, quorum: always}, 3},
		{model{nodes: 3, quorum: majority}, tier.Pick(2, 3)},
		{model{nodes: 3, quorum: newest}, tier.Pick(2, 3)},
		{model{nodes: 2, quorum: always, hasLeases: true}, tier.Pick(2, 3)},
		{model{nodes: 3, quorum: newest, hasLeases: true}, tier.Pick(1, 2)},
		{model{nodes: 2, quorum: always, checksAccusations: true}, 3},
		{model{nodes: 3, quorum: newest, checksAccusations: true}, 2},
	} {
		name := fmt.Sprintf("%d nodes, %s, leases %v, accusations %v", c.nodes, c.quorum, c.hasLeases, c.checksAccusations)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			starts := 0
			se := search{model: c.model, rounds: c.rounds, violation: func(s *modelState) string {
				starts += s.running.count()
				return c.brokenInvariant(s)
			}}
			if what := se.run(); what != "" || starts == 0 && !c.checksAccusations {
				t.Errorf("the resource runs in %d states; %s", starts, what)
			}
			t.Logf("%d states with up to %d rounds at a time", len(se.visits), c.rounds)
		})
	}
}

// Each rule is needed: without it, the search finds two copies of the resource. For one rule, that takes so long that the
// search stops at the first broken invariant.
func TestModelRunsTwiceWithoutAnyOneRule(t *testing.T) {
	t.Parallel()
	models := map[string]model{"two sides of three nodes have the vote": {nodes: 3, quorum: always}}
	for _, mu := range []mutant{
		unnumberedRelease, noReady, fencingOutlivesReady, keepsFactAboutMember, leaverKeepsFacts, fencedNodeRemembers,
		reportOmitsPermits, leaveOmitsPermits, leaveIsOvertaken,
	} {
		models[string(mu)] = model{nodes: 2, quorum: always, mutant: mu}
	}
	for _, mu := range []mutant{
		lapsedNodeRemembers, lapsedNodeGoesOn, doubtEndsWithRound, lapsedNodeFences, permitCountsAsIdle,
	} {
		models[string(mu)] = model{nodes: 2, quorum: always, mutant: mu, hasLeases: true}
	}
	if tier.IsFull() {
		models[string(believesHearsay)] = model{nodes: 3, quorum: majority, mutant: believesHearsay}
		models[string(untrustedKeepsFacts)] = model{nodes: 3, quorum: majority, mutant: untrustedKeepsFacts}
		models[string(leaseComesEarly)] = model{nodes: 3, quorum: majority, mutant: leaseComesEarly, hasLeases: true}
	}
	for name, m := range models {
		t.Run(name, func(t *testing.T) {
			se := search{model: m, rounds: 2, violation: func(s *modelState) string {
				if s.runsTwice() {
					return "the resource runs twice"
				}
				return ""
			}}
			if m.mutant == believesHearsay {
				se.violation = m.brokenInvariant
			}
			what := se.run()
			if what == "" {
				t.Errorf("no violation in %d states", len(se.visits))
			}
			t.Log(what)
		})
	}
}

func TestModelAccusesFalselyIfOldRoundGoesOn(t *testing.T) {
	m := model{nodes: 2, quorum: always, mutant: oldRoundGoesOn, checksAccusations: true}
	se := search{model: m, rounds: 2, violation: m.brokenInvariant}
	if what := se.run(); !strings.HasPrefix(what, "a trusted member") {
		t.Errorf("the search found %q, want a false accusation", what)
	}
}

// A stateKey is the compact form of a state with up to three nodes and three rounds.
type stateKey [6 + 3*3 + 3*10]byte

// A renaming gives the nodes other numbers.
type renaming struct {
	nodes [maxNodes]int // the former number of each node
	sets  [1 << maxNodes]byte
}

func renamingsOf(nodes int) []renaming {
	orders := [][]int{nil}
	for node := range nodes {
		var longer [][]int
		for _, order := range orders {
			for at := range node + 1 {
				longer = append(longer, slices.Insert(slices.Clone(order), at, node))
			}
		}
		orders = longer
	}
	all := make([]renaming, len(orders))
	for i, order := range orders {
		copy(all[i].nodes[:], order)
		for s := range only(nodes) {
			for node, former := range order {
				if s.has(former) {
					all[i].sets[s] |= 1 << node
				}
			}
		}
	}
	return all
}

// smallestKey returns the same key for all renamings of a state. A few fields rule out most renamings, which saves time.
func (se *search) smallestKey(s *modelState) (best stateKey) {
	telling := [8]set{s.running, s.granted, s.trusted, s.lapsed}
	for i := range min(s.live, 2) {
		telling[4+2*i], telling[5+2*i] = s.rounds[i].inside, s.rounds[i].awaited
	}
	var ranks [6]uint64
	for i := range se.renamings {
		for _, field := range telling {
			ranks[i] = ranks[i]<<8 | uint64(se.renamings[i].sets[field])
		}
	}
	lowest, isFirst := slices.Min(ranks[:len(se.renamings)]), true
	for i := range se.renamings {
		if ranks[i] != lowest {
			continue
		}
		if key := se.encode(s, &se.renamings[i]); isFirst || bytes.Compare(key[:], best[:]) < 0 {
			best, isFirst = key, false
		}
	}
	return best
}

func (se *search) encode(s *modelState, re *renaming) (key stateKey) {
	to := &re.sets
	b := append(key[:0], to[s.running], to[s.granted], to[s.trusted], to[s.lapsed], to[s.spoiled], to[s.broken])
	for _, node := range re.nodes[:se.nodes] {
		b = append(b, to[s.away[node].known], to[s.away[node].idle], to[s.fenced[node]])
	}
	for i := range s.live {
		r := &s.rounds[i]
		var flags byte
		if r.hasVote {
			flags |= 1
		}
		if r.confirmed {
			flags |= 2
		}
		b = append(b, to[r.members], to[r.awaited], to[r.inside], to[r.entered], to[r.ready], to[r.holders],
			to[r.away.known], to[r.away.idle], to[r.accused], flags)
	}
	return stateKey(b[:len(key)])
}

func (se *search) decode(key stateKey) (s modelState) {
	rest := key[:]
	next := func() set {
		b := rest[0]
		rest = rest[1:]
		return set(b)
	}
	s.running, s.granted, s.trusted = next(), next(), next()
	s.lapsed, s.spoiled, s.broken = next(), next(), next()
	for node := range se.nodes {
		s.away[node], s.fenced[node] = facts{next(), next()}, next()
	}
	for ; len(rest) > 0 && rest[0] != 0; s.live++ {
		r := &s.rounds[s.live]
		r.members, r.awaited, r.inside, r.entered, r.ready, r.holders = next(), next(), next(), next(), next(), next()
		r.away, r.accused = facts{next(), next()}, next()
		flags := next()
		r.hasVote, r.confirmed = flags&1 != 0, flags&2 != 0
	}
	return s
}
