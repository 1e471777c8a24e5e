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
//
// Some rules need no step of their own. Restart forms a round with the same members. A node that is added to the cluster
// is like one that has just been reset, so Introduce is one of those fencings. Remote nodes, migrations and recurring
// round names have smaller models in other files.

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
	id      int16 // only for tests that follow a real run
	members set
	awaited set // members that can still enter
	inside  set // members that have entered and not moved on
	entered set
	ready   set
	holders set
	away    facts
	accused set // members that a report lists as away; see [model.checksAccusations]
	hasVote bool
	// confirmed is set if the round has had the vote at some time since it became complete.
	confirmed bool
}

type modelState struct {
	running set // the executor has accepted an activation, and the resource has not stopped since
	granted set // an activation is on its way to the executor
	trusted set
	lapsed  set // the node has no lease
	spoiled set // the node has been without a lease in its current round
	// broken is set for an untrusted node if a round without it has had the vote since one of its fencings.
	broken set
	away   [maxNodes]facts
	fenced [maxNodes]set // the targets of each node's successful fencings that still count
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
	untrustedKeepsFacts  mutant = "every change of round counts as unbroken"
	keepsFactAboutMember mutant = "a node keeps its facts about members"
	leaverKeepsFacts     mutant = "a node that leaves keeps its facts"
	fencedNodeRemembers  mutant = "a fenced node keeps its facts"
	believesHearsay      mutant = "a node copies the facts of a round that is not open"
	reportOmitsPermits   mutant = "a report omits the outstanding permits"
	leaveOmitsPermits    mutant = "a departure omits the outstanding permits"
	leaveIsOvertaken     mutant = "a node enters an earlier round than the one that delivers its departure"

	lapsedNodeRemembers mutant = "a node keeps its facts when its lease lapses"
	lapsedNodeGoesOn    mutant = "a node takes part in the round in which its lease has lapsed"
	doubtEndsWithRound  mutant = "a node without a lease takes part in the next round"
	lapsedNodeFences    mutant = "a node without a lease runs fencings"
	permitCountsAsIdle  mutant = "a node with a permit survives without a lease"
	leaseComesEarly     mutant = "a node regains its lease before it has entered its latest round"

	oldRoundGoesOn mutant = "a round delivers messages that were sent after the next round began"
)

type model struct {
	nodes  int
	quorum quorumRule
	mutant mutant
	// hasLeases adds the steps of a node that can survive its fencing.
	hasLeases bool
	// checksAccusations adds the members' assertion of invariant (b). The assertion relies on a property of the ring that
	// safety does not need: a node gains no trust in a round once another node has entered its next round.
	checksAccusations bool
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
	s.rounds[s.live] = modelRound{id: int16(id), members: members, awaited: members, hasVote: hasVote}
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
	if s.broken.has(node) && m.mutant != untrustedKeepsFacts {
		s.fenced[node] = 0
	}
	if s.spoiled &^= b; m.mutant != doubtEndsWithRound {
		s.spoiled |= s.lapsed & b
	}
	if m.checksAccusations && s.trusted.has(node) {
		r.accused |= (s.away[node].known | s.fenced[node]) & r.members
	}
	r.inside |= b
	r.entered |= b
	r.holders |= s.running & b
	if m.mutant != reportOmitsPermits {
		r.holders |= s.granted & b
	}
	return true
}

// sendReady makes a node forget what it knows about the members of its round, and sends Ready.
func (m model) sendReady(s *modelState, node int) bool {
	r := s.roundOf(node)
	if r == nil || !r.confirmed || (r.ready | s.spoiled).has(node) {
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
	if r == nil || !m.isOpen(r) || !(r.ready &^ s.spoiled).has(node) || r.possibleHolders()&^only(node) != 0 {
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

// loseMemory restarts a controller without its saved memory. A departure begins in the same way.
func (m model) loseMemory(s *modelState, node int) bool {
	s.forget(node)
	return m.disconnect(s, node)
}

// leave delivers a node's departure in its current round, or in a later one that lists it.
func (m model) leave(s *modelState, node, round int) bool {
	r, b := &s.rounds[round], only(node)
	if !(r.inside | r.awaited).has(node) {
		return false
	}
	idle := b &^ s.running
	if m.mutant != leaveOmitsPermits {
		idle &^= s.granted
	}
	r.away, r.holders = r.away.and(facts{b, idle}), r.holders&^idle
	for i := range round + 1 {
		if i == round || m.mutant != leaveIsOvertaken {
			s.rounds[i].awaited &^= b
		}
	}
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
	m.countAsFenced(s, node)
	return m.disconnect(s, node)
}

func (m model) countAsFenced(s *modelState, node int) {
	for runner := range m.nodes {
		if runner != node && (!s.lapsed.has(runner) || m.mutant == lapsedNodeFences) {
			s.fenced[runner] |= only(node)
		}
	}
}

// distrust makes a node forget everything. The node stays in its round, and keeps its resource.
func (m model) distrust(s *modelState, node int) {
	if m.mutant != lapsedNodeRemembers {
		s.forget(node)
	}
	if m.mutant != lapsedNodeGoesOn {
		s.spoiled |= only(node)
	}
}

func (m model) lapse(s *modelState, node int) bool {
	if s.lapsed.has(node) {
		return false
	}
	s.lapsed |= only(node)
	m.distrust(s, node)
	return true
}

// outwait fences a node that has no lease and holds nothing. The node is not reset.
func (m model) outwait(s *modelState, node int) bool {
	if !s.lapsed.has(node) || s.running.has(node) || s.granted.has(node) && m.mutant != permitCountsAsIdle {
		return false
	}
	m.countAsFenced(s, node)
	return true
}

// renew restores the lease of a node. That takes an echo through the group, so the node has seen all rounds so far.
func (m model) renew(s *modelState, node int) bool {
	for i := range s.live {
		if s.rounds[i].awaited.has(node) && m.mutant != leaseComesEarly {
			return false
		}
	}
	s.lapsed &^= only(node)
	return true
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
		if r.hasVote && !r.confirmed && m.nodes > 2 {
			s.broken |= m.all() &^ r.members
		}
		r.confirmed = r.confirmed || r.hasVote && m.isComplete(r)
		r.holders &^= r.inside &^ (s.running | s.granted)
		// Until the round opens, a node believes only what members have said about their own departure.
		hearsay := m.all() &^ r.members
		if m.isOpen(r) || m.mutant == believesHearsay {
			hearsay = 0
		}
		if m.isOpen(r) {
			s.trusted |= r.inside & r.ready &^ s.spoiled &^ m.overtaken(s, i)
		}
		for node := range m.nodes {
			if r.inside.has(node) && s.trusted.has(node) {
				s.away[node] = s.away[node].and(r.away.without(hearsay))
			}
		}
	}
	for node := range m.nodes {
		// An untrusted node has announced its fencings in its round. They still matter if it can become trusted in that round.
		r := s.roundOf(node)
		if !s.trusted.has(node) && (r == nil || s.broken.has(node) && !r.ready.has(node) && m.mutant != untrustedKeepsFacts) {
			s.fenced[node] = 0
		}
		if s.trusted.has(node) || s.fenced[node] == 0 {
			s.broken &^= only(node)
		}
	}
	s.live = len(slices.DeleteFunc(s.rounds[:s.live], func(r modelRound) bool { return r.inside|r.awaited == 0 }))
}

// overtaken returns the nodes to which a round delivers nothing more, because one of their later rounds has begun.
func (m model) overtaken(s *modelState, round int) (nodes set) {
	for i := round + 1; i < s.live && m.checksAccusations && m.mutant != oldRoundGoesOn; i++ {
		if s.rounds[i].entered != 0 {
			nodes |= s.rounds[i].members
		}
	}
	return nodes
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
		switch r := &s.rounds[i]; {
		case m.isOpen(r) && r.inside&^s.spoiled != 0 && !r.possibleHolders().covers(active):
			return "(c) the table of an open round lacks a hold"
		case r.accused&r.inside&^r.ready&s.trusted != 0:
			return "a trusted member can read a report that lists it as away"
		}
	}
	if s.runsTwice() {
		return "G1: the resource runs twice"
	}
	return ""
}
