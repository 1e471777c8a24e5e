// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/testkit/explore"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// This file models one remote node with one resource, and two members that can both attach it.
//
// A change of round is one step, because the main model shows that a round opens only after each node has entered it or
// has forgotten everything. A message is ordered when it is sent, and each member reads it later. A position in a message
// therefore comes down to the question of what its sender has yet to read. One claim is under way at a time.

// An event is a valid message or a granted claim that a member has yet to read.
type event uint8

const (
	ownAttach event = iota + 1
	otherAttach
	ownClaim // the reader is the holder
	otherClaim
	becameIdle
	becameHeld
	wentDown
	containerClaimed
	containerReleased
	ownReport // this and the following events occur only in migrations
	migrationGranted
	migrationEnded
	ownVerdict
)

// A belief is what somebody knows about a hold. A greater value permits more.
type belief uint8

const (
	unknown belief = iota
	held
	idle
)

func beliefOf(isHeld bool) belief {
	if isHeld {
		return held
	}
	return idle
}

// A stage is the progress of an attachment, a permit, a job or a claim.
type stage uint8

const (
	none stage = iota
	begun
	advanced
	finished
)

type remoteMember struct {
	inbox         explore.Queue[event]
	isOut         bool // untrusted, and not in the round
	memory, saved belief
	owesStored    bool
	seesContainer bool

	attachment    stage // begun: the seal is requested; advanced: the answer is under way; finished: reported
	hasLatestSeal bool
	isHeld        bool // according to the account
	isOutstanding bool // the account has a permit that was passed on
	news          belief
	newsSettles   bool
	permit        stage // with the latest seal; begun: granted; advanced: on its way to the executor
	job           stage // begun; advanced: the device has acted
}

type remoteState struct {
	isRunning    bool
	hasContainer bool
	table        belief
	holder       int8 // the member that has attached the node last, or -1
	hasReported  bool
	members      [2]remoteMember
}

const (
	usedBeforeStored    mutant = "a permit is used before all members have sent Stored"
	storedBeforeSave    mutant = "Stored is sent before the memory is saved"
	reportWithoutSeal   mutant = "a holder reports without a new seal"
	lateReportCounts    mutant = "the report for an earlier attachment counts"
	adoptsForeignSeal   mutant = "a holder adopts the seal of another"
	accountOmitsPermit  mutant = "an account omits a permit that is under way"
	remoteReleaseIsLate mutant = "a release for a remote node cancels a later claim"
	jobSurvivesClaim    mutant = "a claim leaves a fencing of the remote node valid"
	untrustedNodeFences mutant = "an untrusted node fences a remote node"
	lateDownCounts      mutant = "Down counts after a later attachment or claim"
	declaresHeldGuest   mutant = "a guest is declared down while its container is held"
)

type remoteModel struct {
	isGuest bool
	lag     int // the most events that a member can have yet to read
	mutant  mutant
}

// publish queues an event, which has another form for the given member. It fails if a member lags too far.
func (m remoteModel) publish(s *remoteState, member int, own, other event) bool {
	for i := range s.members {
		e := other
		if i == member {
			e = own
		}
		if !s.members[i].isOut && !s.members[i].inbox.Push(e, m.lag) {
			return false
		}
	}
	return true
}

// expireSeal makes the executor refuse all permits that exist.
func (s *remoteState) expireSeal() {
	for i := range s.members {
		s.members[i].hasLatestSeal, s.members[i].permit = false, none
	}
}

func (s *remoteState) setRunning(isRunning bool) {
	s.isRunning = isRunning
	for i := range s.members {
		if c := &s.members[i]; c.hasLatestSeal {
			c.news = beliefOf(isRunning)
		}
	}
}

func (s *remoteState) reset() {
	s.expireSeal()
	s.isRunning = false
}

// detach makes a member stop following its account. A permit that it has passed on stays under way.
func (c *remoteMember) detach() {
	c.attachment, c.hasLatestSeal, c.isHeld, c.isOutstanding, c.news, c.newsSettles = none, false, false, false, unknown, false
}

func (m remoteModel) attach(s *remoteState, i int) bool {
	s.members[i].detach()
	s.holder, s.hasReported = int8(i), false
	return !s.members[i].isOut && m.publish(s, i, ownAttach, otherAttach)
}

func (m remoteModel) seal(s *remoteState, i int) bool {
	c := &s.members[i]
	if c.attachment != begun || m.isGuest && !s.hasContainer {
		return false
	}
	if m.mutant != reportWithoutSeal {
		s.expireSeal()
	}
	c.attachment, c.hasLatestSeal, c.isHeld = advanced, true, s.isRunning
	return true
}

func (m remoteModel) report(s *remoteState, i int) bool {
	c := &s.members[i]
	if c.attachment != advanced {
		return false
	}
	c.attachment = finished
	if c.inbox.Has(ownAttach, otherAttach, wentDown) && m.mutant != lateReportCounts {
		return true
	}
	s.table, s.hasReported = beliefOf(c.isHeld), true
	if c.isHeld {
		return m.publish(s, i, becameHeld, becameHeld)
	}
	return m.publish(s, i, becameIdle, becameIdle)
}

func (m remoteModel) claim(s *remoteState) bool {
	for i := range s.members {
		c := &s.members[i]
		if c.inbox.Has(ownClaim, otherClaim) || c.permit != none {
			return false
		}
		c.owesStored = !c.isOut
	}
	s.table = held
	return s.hasReported && m.publish(s, int(s.holder), ownClaim, otherClaim)
}

func (m remoteModel) read(s *remoteState, i int) bool {
	c := &s.members[i]
	switch e := c.inbox.Pop(); e {
	case ownAttach:
		c.detach()
		c.attachment = begun
	case otherAttach:
		c.detach()
	case ownClaim, otherClaim:
		if c.memory = held; m.mutant != jobSurvivesClaim {
			c.job = none
		}
		if e == ownClaim && c.attachment == finished && c.hasLatestSeal {
			c.permit = begun
		}
	case becameIdle, becameHeld:
		c.memory = beliefOf(e == becameHeld)
	case wentDown:
		c.memory = idle
		c.detach()
	case containerClaimed, containerReleased:
		c.seesContainer = e == containerClaimed
	}
	return true
}

func (m remoteModel) save(s *remoteState, i int) bool {
	s.members[i].saved = s.members[i].memory
	return true
}

func (m remoteModel) sendStored(s *remoteState, i int) bool {
	c := &s.members[i]
	c.owesStored = false
	return !c.inbox.Has(ownClaim, otherClaim) && (c.saved == c.memory || m.mutant == storedBeforeSave)
}

func (m remoteModel) usePermit(s *remoteState, i int) bool {
	c := &s.members[i]
	if c.permit != begun || (s.members[0].owesStored || s.members[1].owesStored) && m.mutant != usedBeforeStored {
		return false
	}
	c.permit, c.isOutstanding, c.newsSettles = advanced, c.attachment == finished && m.mutant != accountOmitsPermit, false
	return true
}

// dropPermit declines a grant, or loses a request.
func (m remoteModel) dropPermit(s *remoteState, i int) bool {
	s.members[i].permit = none
	return true
}

func (m remoteModel) admit(s *remoteState, i int) bool {
	c := &s.members[i]
	if c.permit != advanced {
		return false
	}
	c.permit, c.newsSettles = none, c.hasLatestSeal
	s.setRunning(true)
	return true
}

func (m remoteModel) hear(s *remoteState, i int) bool {
	switch c := &s.members[i]; {
	case c.attachment != finished:
	case c.news != unknown:
		c.isHeld, c.isOutstanding = c.news == held, c.isOutstanding && !c.newsSettles
		c.news, c.newsSettles = unknown, false
	case !c.hasLatestSeal && m.mutant == adoptsForeignSeal:
		c.hasLatestSeal, c.isHeld, c.isOutstanding = true, s.isRunning, false
	}
	return true
}

func (m remoteModel) release(s *remoteState, i int) bool {
	c := &s.members[i]
	if c.attachment != finished || c.isHeld || c.isOutstanding || c.permit == begun || s.table != held {
		return false
	}
	s.table = idle
	isLate := c.inbox.Has(ownClaim, otherClaim) && m.mutant != remoteReleaseIsLate
	return int(s.holder) == i && s.hasReported && !isLate && m.publish(s, i, becameIdle, becameIdle)
}

func (m remoteModel) advanceJob(s *remoteState, i int) bool {
	c := &s.members[i]
	if c.job == advanced || c.isOut && m.mutant != untrustedNodeFences {
		return false
	}
	if c.job++; c.job == advanced {
		s.reset()
	}
	return true
}

func (m remoteModel) sendDown(s *remoteState, i int) bool {
	c := &s.members[i]
	hasGrounds := c.job == advanced || m.isGuest && (!c.seesContainer || m.mutant == declaresHeldGuest)
	isLate := c.inbox.Has(ownAttach, otherAttach, ownClaim, otherClaim) && m.mutant != lateDownCounts
	s.table, s.holder, s.hasReported, c.job = idle, -1, false, none
	return hasGrounds && !isLate && !c.isOut && m.publish(s, i, wentDown, wentDown)
}

// toggleContainer starts or stops the container of a guest.
func (m remoteModel) toggleContainer(s *remoteState) bool {
	if s.hasContainer = !s.hasContainer; s.hasContainer {
		return m.publish(s, 0, containerClaimed, containerClaimed)
	}
	s.reset()
	return m.publish(s, 0, containerReleased, containerReleased)
}

// An outcome says what happens to a member between two rounds.
type outcome string

const (
	stays    outcome = "stays"
	restarts outcome = "restarts its controller"
	reboots  outcome = "reboots"
	staysOut outcome = "is out"
)

// changeRound opens the next round. The members have dropped whatever they had not read.
func (m remoteModel) changeRound(s *remoteState, outcomes [2]outcome) bool {
	s.table, s.holder, s.hasReported = unknown, -1, false
	for i, f := range outcomes {
		c := &s.members[i]
		next := remoteMember{isOut: f == staysOut, seesContainer: s.hasContainer && f != staysOut}
		if c.permit == advanced {
			next.permit = advanced
		}
		switch f {
		case stays:
			s.table, next.saved, next.job = max(s.table, c.memory), c.saved, c.job
		case restarts:
			s.table, next.saved = max(s.table, c.saved), c.saved
		}
		*c = next
	}
	for i := range s.members {
		if !s.members[i].isOut {
			s.members[i].memory = s.table
		}
	}
	return true
}

func (m remoteModel) search() explore.Result {
	type memberStep = func(*remoteState, int) bool
	steps := []explore.Step[remoteState]{
		{Name: "a claim is granted", Take: m.claim},
		{Name: "the resource stops", Take: func(s *remoteState) bool { was := s.isRunning; s.setRunning(false); return was }},
		{Name: "a delayed seal takes effect", Take: func(s *remoteState) bool { s.expireSeal(); return true }},
		{Name: "the remote node is reset", Take: func(s *remoteState) bool { s.reset(); return true }},
	}
	add := func(name string, take memberStep) { steps = append(steps, forEach(2, "member %d "+name, take)...) }
	add("sends Attach", m.attach)
	add("seals the executor", m.seal)
	add("reports", m.report)
	add("reads", m.read)
	add("saves", m.save)
	add("sends Stored", m.sendStored)
	add("passes its permit on", m.usePermit)
	add("drops its permit", m.dropPermit)
	add("starts the resource", m.admit)
	add("hears from the executor", m.hear)
	add("sends Release", m.release)
	add("sends Down", m.sendDown)
	if m.isGuest {
		steps = append(steps, explore.Step[remoteState]{Name: "the container starts or stops", Take: m.toggleContainer})
	} else {
		add("advances its fencing", m.advanceJob)
	}
	for _, first := range []outcome{stays, restarts, reboots} {
		for _, second := range []outcome{stays, restarts, reboots, staysOut} {
			steps = append(steps, explore.Step[remoteState]{
				Name: fmt.Sprintf("a round opens: member 0 %s, member 1 %s", first, second),
				Take: func(s *remoteState) bool { return m.changeRound(s, [2]outcome{first, second}) },
			})
		}
	}
	// A false memory becomes a false table in the next round, so this checks invariant (b) too.
	return explore.Search(remoteState{holder: -1}, steps, func(s *remoteState) string {
		if s.table == idle && s.isRunning {
			return "(c) the resource runs on the remote node, and the table lacks it"
		}
		return ""
	})
}

// forEach returns a step for each of n members.
func forEach[S comparable](n int, format string, take func(*S, int) bool) (steps []explore.Step[S]) {
	for i := range n {
		steps = append(steps, explore.Step[S]{Name: fmt.Sprintf(format, i), Take: func(s *S) bool { return take(s, i) }})
	}
	return steps
}

func TestRemoteModelKeepsItsInvariants(t *testing.T) {
	t.Parallel()
	for name, isGuest := range map[string]bool{"remote node": false, "guest": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remoteModel{isGuest: isGuest, lag: tier.Pick(1, 2)}.search().ExpectSafe(t)
		})
	}
}

func TestRemoteModelLosesHoldWithoutAnyOneRule(t *testing.T) {
	t.Parallel()
	for _, m := range []remoteModel{
		{mutant: usedBeforeStored},
		{mutant: storedBeforeSave},
		{mutant: reportWithoutSeal},
		{mutant: lateReportCounts},
		{mutant: adoptsForeignSeal},
		{mutant: accountOmitsPermit},
		{mutant: remoteReleaseIsLate},
		{mutant: jobSurvivesClaim},
		{mutant: untrustedNodeFences},
		{mutant: lateDownCounts},
		{mutant: declaresHeldGuest, isGuest: true},
	} {
		m.lag = 2
		t.Run(string(m.mutant), func(t *testing.T) { m.search().ExpectViolation(t) })
	}
}
