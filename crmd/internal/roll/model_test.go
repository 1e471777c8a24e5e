// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"math/bits"
	"slices"
)

// This file is the model of the roll call, for one resource that may run on one machine.
//
// The model has no message queues. Whatever only makes more starts possible happens at once: a fact reaches every
// trusted member of its round, a hold is released when the resource stops, and every reset counts as a successful
// fencing for all other nodes. A real node that lags knows less, and can therefore do less. Rounds and faults are not
// counted, so the model covers runs of any length. TestCodeFollowsModel checks that the code never does more than the
// model allows.

const (
	maxNodes  = 5
	maxRounds = 6
)

// A set has one bit for each node.
type set uint8

func only(node int) set         { return 1 << node }
func (s set) has(node int) bool { return s&only(node) != 0 }
func (s set) covers(o set) bool { return o&^s == 0 }
func (s set) count() int        { return bits.OnesCount8(uint8(s)) }

// facts says which nodes are accounted for, and which of those are known not to hold the resource.
type facts struct{ known, idle set }

func (f facts) and(o facts) facts   { return facts{f.known | o.known, f.idle | o.idle} }
func (f facts) without(s set) facts { return facts{f.known &^ s, f.idle &^ s} }

type modelRound struct {
	id      int // only for tests that follow a real run
	members set
	awaited set // members that can still enter
	inside  set // members that have entered and not moved on
	entered set
	ready   set
	holders set
	away    facts
	hasVote bool
	// confirmed is set if the round has had the vote at some time since it became complete.
	confirmed bool
}

type modelState struct {
	running set // the executor has accepted an activation, and the resource has not stopped since
	granted set // an activation is on its way to the executor
	trusted set
	away    [maxNodes]facts
	fenced  [maxNodes]set // the targets of each node's successful fencings that still count
	// rounds holds the rounds that a node is in or can enter, in the order in which they were formed.
	rounds [maxRounds]modelRound
	live   int
}

// A quorumRule says which rounds have the vote.
type quorumRule string

const (
	// With majority, the members of the round are more than half of the nodes.
	majority quorumRule = "majority"
	// With newest, any round can get the vote when it forms, and the former round loses the vote for good. That stands
	// for a quorum device, and for a ring whose majority includes nodes without a controller.
	newest quorumRule = "newest"
	// With always, every round has the vote, as with two_node.
	always quorumRule = "always"
)

// A mutant names a rule that is removed from the model.
type mutant string

const (
	unnumberedRelease    mutant = "a release cancels a later claim"
	noReady              mutant = "a round opens without Ready"
	fencingOutlivesReady mutant = "a fencing still counts after Ready"
	untrustedKeepsFacts  mutant = "an untrusted node keeps its facts"
	keepsFactAboutMember mutant = "a node keeps its facts about members"
	leaverKeepsFacts     mutant = "a node that leaves keeps its facts"
	fencedNodeRemembers  mutant = "a fenced node keeps its facts"
	believesHearsay      mutant = "a node copies the facts of a round that is not open"
	noSeal               mutant = "an activation outlives the report"
)

type model struct {
	nodes  int
	quorum quorumRule
	mutant mutant
}

func (m model) all() set { return only(m.nodes) - 1 }

// roundOf returns the round that a node is in, or nil.
func (s *modelState) roundOf(node int) *modelRound {
	for i := range s.live {
		if s.rounds[i].inside.has(node) {
			return &s.rounds[i]
		}
	}
	return nil
}

func (m model) isComplete(r *modelRound) bool {
	return r.entered == r.members && r.members|r.away.known == m.all()
}

func (m model) isOpen(r *modelRound) bool {
	return r.ready == r.members || m.mutant == noReady && r.confirmed
}

// possibleHolders returns the nodes that hold the resource according to the round's table.
func (r *modelRound) possibleHolders() set { return r.holders | r.away.known&^r.away.idle }

// The steps of the model follow. Each reports whether it is possible, and [model.settle] must be called after it.

// form begins a round. No member has noticed the round yet.
func (m model) form(s *modelState, id int, members set, hasVote bool) bool {
	if s.live == maxRounds || m.quorum == always && !hasVote || m.quorum == majority && hasVote != (2*members.count() > m.nodes) {
		return false
	}
	if m.quorum == newest && hasVote {
		for i := range s.live {
			s.rounds[i].hasVote = false
		}
	}
	s.rounds[s.live] = modelRound{id: id, members: members, awaited: members, hasVote: hasVote}
	s.live++
	return true
}

// enter moves a node to a later round, and sends its report.
func (m model) enter(s *modelState, node, round int) bool {
	b, r := only(node), &s.rounds[round]
	if !r.awaited.has(node) {
		return false
	}
	for i := range round + 1 {
		s.rounds[i].awaited &^= b
		s.rounds[i].inside &^= b
	}
	if !s.trusted.has(node) && m.mutant != untrustedKeepsFacts {
		s.away[node], s.fenced[node] = facts{}, 0
	}
	r.inside |= b
	r.entered |= b
	r.holders |= s.running & b
	if m.mutant != noSeal {
		r.holders |= s.granted & b
	}
	return true
}

// sendReady makes a node forget what it knows about the members of its round, and sends Ready.
func (m model) sendReady(s *modelState, node int) bool {
	r := s.roundOf(node)
	if r == nil || !r.confirmed || r.ready.has(node) {
		return false
	}
	r.ready |= only(node)
	if m.mutant != keepsFactAboutMember {
		s.away[node] = s.away[node].without(r.members)
	}
	if m.mutant != fencingOutlivesReady {
		s.fenced[node] &^= r.members
	}
	return true
}

// claim grants a start on a node. Any node may ask for it, at any time.
func (m model) claim(s *modelState, node int) bool {
	r := s.roundOf(node)
	if r == nil || !m.isOpen(r) || !r.ready.has(node) || r.possibleHolders()&^only(node) != 0 {
		return false
	}
	r.holders |= only(node)
	s.granted |= only(node)
	return true
}

// activate starts the resource. The grant remains, because there may be several.
func (m model) activate(s *modelState, node int) bool {
	s.running |= s.granted & only(node)
	return s.granted.has(node)
}

// expire ends a node's grants, which have been used, lost or refused.
func (m model) expire(s *modelState, node int) bool {
	s.granted &^= only(node)
	return true
}

func (m model) stop(s *modelState, node int) bool {
	if r := s.roundOf(node); r != nil && s.running.has(node) && m.mutant == unnumberedRelease {
		r.holders &^= only(node)
	}
	s.running &^= only(node)
	return true
}

// disconnect takes a node out of its round, as a restart of its controller does. The node stays trusted.
func (m model) disconnect(s *modelState, node int) bool {
	for i := range s.live {
		s.rounds[i].inside &^= only(node)
	}
	return true
}

// leave announces that a node departs with whatever it runs. The seal has ended its grants.
func (m model) leave(s *modelState, node int) bool {
	r, b := s.roundOf(node), only(node)
	if r == nil || s.granted.has(node) {
		return false
	}
	r.away = r.away.and(facts{b, b &^ s.running})
	if m.mutant != leaverKeepsFacts {
		s.forget(node)
	}
	return m.disconnect(s, node)
}

// reset restarts a machine, through a crash or a fence device. A device that answers late, or never, needs no step of
// its own, because a node does not have to use a success.
func (m model) reset(s *modelState, node int) bool {
	b := only(node)
	s.running &^= b
	s.granted &^= b
	if m.mutant != fencedNodeRemembers {
		s.forget(node)
	}
	for i := range s.live {
		s.rounds[i].awaited &^= b
	}
	for runner := range m.nodes {
		if runner != node {
			s.fenced[runner] |= b
		}
	}
	return m.disconnect(s, node)
}

func (s *modelState) forget(node int) {
	s.trusted &^= only(node)
	s.away[node], s.fenced[node] = facts{}, 0
}

// settle takes the steps that happen at once, and drops the rounds that no longer matter.
func (m model) settle(s *modelState) {
	for i := range s.live {
		r := &s.rounds[i]
		for node := range m.nodes {
			if r.inside.has(node) {
				r.away = r.away.and(s.away[node].and(facts{s.fenced[node], s.fenced[node]}).without(r.members))
			}
		}
		r.confirmed = r.confirmed || r.hasVote && m.isComplete(r)
		r.holders &^= r.inside &^ (s.running | s.granted)
		// Until the round opens, a node believes only what members have said about their own departure.
		hearsay := m.all() &^ r.members
		if m.isOpen(r) || m.mutant == believesHearsay {
			hearsay = 0
		}
		if m.isOpen(r) {
			s.trusted |= r.inside & r.ready
		}
		for node := range m.nodes {
			if r.inside.has(node) && (s.trusted.has(node) || m.mutant == untrustedKeepsFacts) {
				s.away[node] = s.away[node].and(r.away.without(hearsay))
			}
		}
	}
	s.live = len(slices.DeleteFunc(s.rounds[:s.live], func(r modelRound) bool { return r.inside|r.awaited == 0 }))
}

// runsTwice reports whether G1 is violated.
func (s *modelState) runsTwice() bool { return s.running.count() > 1 }

// brokenInvariant names an invariant that does not hold, or returns "".
func (m model) brokenInvariant(s *modelState) string {
	active := s.running | s.granted
	for node := range m.nodes {
		if f := s.away[node]; f.known&s.trusted != 0 || f.idle&active != 0 {
			return "(b) a node that is listed as away is trusted, or holds more than is listed"
		}
	}
	for i := range s.live {
		if r := &s.rounds[i]; m.isOpen(r) && r.inside != 0 && !r.possibleHolders().covers(active) {
			return "(c) the table of an open round lacks a hold"
		}
	}
	if s.runsTwice() {
		return "G1: the resource runs twice"
	}
	return ""
}
