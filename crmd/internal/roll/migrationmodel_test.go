// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"testing"

	"github.com/quorate/quorate/internal/testkit/explore"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// This file models live migrations of one resource from a source to a target, while a third machine starts the resource as
// soon as no other executor holds it. The other models show that the table lists at least those holds.
//
// The target is a cluster node with its own controller, or a remote node that two controllers can attach. A claim takes
// time to be ordered, and other messages are ordered when they are sent. One migration runs at a time.

const (
	onSource set = 1 << iota
	onTarget
	onThird
)

// A pinner is a controller that can speak for the target.
type pinner struct {
	inbox         explore.Queue[event]
	attachment    stage // as in [remoteMember]
	hasLatestSeal bool
	speaks        bool // it has read its own report
	seesOutgoing  bool
	isPinning     bool // a request to pin is under way
	isUnpinning   bool
	claim         stage // begun: it awaits the pin; advanced: it may be sent; finished: it has been sent
	isUnordered   bool  // the claim has been sent, and is not in the log yet
	isDoomed      bool  // the target has been reset since the pin
}

type migrationState struct {
	running                  set
	sourceHolds, targetHolds bool
	isPinned                 bool
	isProbeClean             bool // a probe of the target is running, and will find nothing
	isOutgoing, canArrive    bool
	isSourceUnknown          bool // the round is not open, or the source is a remote node that nobody knows
	isTargetLapsed           bool // the target has been fenced by waiting
	speaker                  int8 // the controller whose report is valid, or -1
	pinners                  [2]pinner
}

const (
	claimsBeforePin       mutant = "the claim is sent before the executor has pinned"
	anyoneClaims          mutant = "the claim of a former holder counts"
	unpinsBeforeReport    mutant = "a holder unpins before its report is delivered"
	unpinsDuringClaim     mutant = "the target unpins while its claim is under way"
	unpinsDuringMigration mutant = "the target unpins while the source has the outgoing hold"
	unpinsWithoutSource   mutant = "the target unpins while the source is unaccounted for"
	earlierProbeCounts    mutant = "a probe that began under a pin ends the hold"
	lapsedTargetPins      mutant = "a target without a lease pins"
	survivesTargetReset   mutant = "a migration survives a reset of its target"
)

type migrationModel struct {
	pinners int // 1 for a cluster node, and 2 for a remote node
	lag     int
	mutant  mutant
}

// publish queues an event for one controller, and another for the rest unless it is 0.
func (m migrationModel) publish(s *migrationState, to int, own, other event) bool {
	for i := range m.pinners {
		e := other
		if i == to {
			e = own
		}
		if e != 0 && !s.pinners[i].inbox.Push(e, m.lag) {
			return false
		}
	}
	return true
}

func (s *migrationState) expireSeal() {
	for i := range s.pinners {
		p := &s.pinners[i]
		p.hasLatestSeal, p.isPinning, p.isUnpinning = false, false, false
	}
}

func (m migrationModel) attach(s *migrationState, i int) bool {
	s.speaker, s.pinners[i].attachment = -1, none
	return !s.pinners[i].isUnordered && m.publish(s, i, ownAttach, otherAttach)
}

func (m migrationModel) seal(s *migrationState, i int) bool {
	p := &s.pinners[i]
	s.expireSeal()
	p.hasLatestSeal = true
	p.attachment++
	return p.attachment == advanced
}

func (m migrationModel) report(s *migrationState, i int) bool {
	p := &s.pinners[i]
	if p.attachment != advanced || p.isUnordered {
		return false
	}
	// The answer may still show a pin. The controller then goes on as if it had just pinned, which is another step.
	if p.attachment = finished; p.claim != finished {
		p.claim, p.isDoomed = none, false
	}
	if p.inbox.Has(ownAttach, otherAttach) {
		return true
	}
	s.speaker = int8(i)
	return m.publish(s, i, ownReport, 0)
}

func (m migrationModel) read(s *migrationState, i int) bool {
	switch p := &s.pinners[i]; p.inbox.Pop() {
	case ownAttach:
		p.attachment, p.speaks = begun, false
	case otherAttach:
		p.attachment, p.speaks = none, false
	case ownReport:
		p.speaks = true
	case migrationGranted:
		p.seesOutgoing = true
	case migrationEnded:
		p.seesOutgoing = false
	case ownVerdict:
		p.claim = none
	}
	return true
}

func (m migrationModel) mayPin(s *migrationState, p *pinner) bool {
	return p.attachment == finished && p.hasLatestSeal && (p.speaks || m.mutant == unpinsBeforeReport) &&
		(!s.isTargetLapsed || m.mutant == lapsedTargetPins)
}

func (m migrationModel) pin(s *migrationState, i int) bool {
	p := &s.pinners[i]
	isPossible := m.mayPin(s, p) && p.claim == none
	p.isPinning, p.isUnpinning, p.claim, p.isDoomed = true, false, begun, false
	return isPossible
}

func (m migrationModel) unpin(s *migrationState, i int) bool {
	p := &s.pinners[i]
	p.isPinning, p.isUnpinning = false, true
	return m.mayPin(s, p) && (p.claim == none || p.claim == finished && m.mutant == unpinsDuringClaim) &&
		(!p.seesOutgoing || m.mutant == unpinsDuringMigration) && (!s.isSourceUnknown || m.mutant == unpinsWithoutSource)
}

func (m migrationModel) admit(s *migrationState, i int) bool {
	p := &s.pinners[i]
	switch {
	case p.isPinning:
		s.isPinned, s.targetHolds, s.isProbeClean = true, true, false
		if p.claim == begun {
			p.claim = advanced
		}
	case p.isUnpinning:
		s.isPinned = false
	}
	p.isPinning, p.isUnpinning = false, false
	return true
}

func (m migrationModel) sendClaim(s *migrationState, i int) bool {
	p := &s.pinners[i]
	isPossible := p.claim == advanced || p.claim == begun && m.mutant == claimsBeforePin
	p.claim, p.isUnordered = finished, true
	return isPossible
}

func (m migrationModel) orderClaim(s *migrationState, i int) bool {
	p := &s.pinners[i]
	if !p.isUnordered {
		return false
	}
	isSpeaker := int(s.speaker) == i || s.speaker >= 0 && m.mutant == anyoneClaims
	if isSpeaker && !s.isOutgoing && !s.isSourceUnknown && s.running&onThird == 0 {
		s.isOutgoing, s.canArrive = true, !p.isDoomed
		if !m.publish(s, i, migrationGranted, migrationGranted) {
			return false
		}
	}
	p.isUnordered, p.isDoomed = false, false
	return m.publish(s, i, ownVerdict, 0)
}

func (m migrationModel) arrive(s *migrationState) bool {
	// A migration to a remote node waits until all members have stored its claim.
	isStored := m.pinners == 1 || !s.pinners[0].inbox.Has(migrationGranted) && !s.pinners[1].inbox.Has(migrationGranted)
	isPossible := s.canArrive && isStored && s.running&onSource != 0
	s.running = s.running&^onSource | onTarget
	return isPossible
}

// endMigration ends migrate_to in any way, including a reset of the source.
func (m migrationModel) endMigration(s *migrationState) bool {
	wasOutgoing := s.isOutgoing
	s.isOutgoing, s.canArrive = false, false
	return wasOutgoing && (s.isSourceUnknown || m.publish(s, 0, migrationEnded, migrationEnded))
}

func (m migrationModel) resetTarget(s *migrationState) bool {
	s.expireSeal()
	s.running &^= onTarget
	s.targetHolds, s.isPinned, s.isProbeClean = false, false, false
	if m.mutant != survivesTargetReset {
		s.canArrive = false
		for i := range s.pinners {
			p := &s.pinners[i]
			p.isDoomed = p.claim == advanced || p.isUnordered
		}
	}
	return true
}

// changeRound begins a round, in which a controller may have restarted. Its requests stay under way.
func (m migrationModel) changeRound(s *migrationState) bool {
	s.speaker, s.isSourceUnknown, s.isTargetLapsed = -1, true, false
	for i, p := range s.pinners {
		s.pinners[i] = pinner{isPinning: p.isPinning, isUnpinning: p.isUnpinning}
	}
	return true
}

func (m migrationModel) accountForSource(s *migrationState) bool {
	wasUnknown := s.isSourceUnknown
	s.isSourceUnknown = false
	// A controller that has yet to read this acts as it does now, or does less.
	for i := range m.pinners {
		s.pinners[i].seesOutgoing = s.isOutgoing
	}
	return wasUnknown
}

func (m migrationModel) search() explore.Result {
	var steps []explore.Step[migrationState]
	add := func(name string, take func(*migrationState) bool) {
		steps = append(steps, explore.Step[migrationState]{Name: name, Take: take})
	}
	add("the resource arrives", m.arrive)
	add("migrate_to ends", m.endMigration)
	add("the target is reset", m.resetTarget)
	add("a round begins", m.changeRound)
	add("the source is accounted for", m.accountForSource)
	add("the source stops the resource", func(s *migrationState) bool {
		s.running, s.sourceHolds = s.running&^onSource, false
		return !s.isOutgoing
	})
	add("a stop or probe begins on the target", func(s *migrationState) bool {
		s.running, s.isProbeClean = s.running&^onTarget, !s.isPinned || m.mutant == earlierProbeCounts
		return true
	})
	add("the stop or probe ends", func(s *migrationState) bool {
		s.targetHolds, s.isProbeClean = s.targetHolds && (s.isPinned || !s.isProbeClean), false
		return true
	})
	add("the third machine starts the resource", func(s *migrationState) bool {
		s.running |= onThird
		return !s.sourceHolds && (!s.targetHolds || s.isTargetLapsed)
	})
	if m.pinners == 1 {
		add("the target is fenced by waiting", func(s *migrationState) bool {
			s.isTargetLapsed = true
			return !s.targetHolds && !s.pinners[0].isPinning
		})
	}
	addEach := func(name string, take func(*migrationState, int) bool) {
		steps = append(steps, forEach(m.pinners, "controller %d "+name, take)...)
	}
	addEach("sends Attach", m.attach)
	addEach("seals the executor", m.seal)
	addEach("reports", m.report)
	addEach("reads", m.read)
	addEach("pins", m.pin)
	addEach("unpins", m.unpin)
	addEach("has its request admitted", m.admit)
	addEach("sends its claim", m.sendClaim)
	addEach("has its claim ordered", m.orderClaim)
	return explore.Search(migrationState{running: onSource, sourceHolds: true, speaker: -1}, steps, func(s *migrationState) string {
		if s.running.count() > 1 {
			return "G1: the resource runs twice"
		}
		return ""
	})
}

func TestMigrationModelKeepsItsInvariants(t *testing.T) {
	t.Parallel()
	t.Run("cluster node", func(t *testing.T) { migrationModel{pinners: 1, lag: 4}.search().ExpectSafe(t) })
	t.Run("remote node", func(t *testing.T) {
		tier.RequireFull(t)
		migrationModel{pinners: 2, lag: 2}.search().ExpectSafe(t)
	})
}

func TestMigrationModelRunsTwiceWithoutAnyOneRule(t *testing.T) {
	for mu, pinners := range map[mutant]int{
		claimsBeforePin: 1, unpinsDuringClaim: 1, unpinsDuringMigration: 1, unpinsWithoutSource: 1, earlierProbeCounts: 1,
		lapsedTargetPins: 1, survivesTargetReset: 1, anyoneClaims: 2, unpinsBeforeReport: 2,
	} {
		t.Run(string(mu), func(t *testing.T) {
			if pinners > 1 {
				tier.RequireFull(t)
			}
			migrationModel{pinners, 2, mu}.search().ExpectViolation(t)
		})
	}
}
