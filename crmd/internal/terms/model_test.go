// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package terms_test

import (
	"testing"

	"github.com/quorate/quorate/internal/testkit/explore"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// This file models a debtor, which announces terms, and a creditor, which stores them. Terms are a number that grows with
// their strength. Messages keep their order, and any of them can be lost.

// A mutant names a rule that is removed from the model.
type mutant string

const (
	announcesBeforeSave mutant = "terms are announced before they are saved"
	weakensAtOnce       mutant = "weaker terms apply before they are stored"
	answersBeforeSave   mutant = "Stored or Forgot is sent before the save"
	anyAnswerCounts     mutant = "the answer to an earlier announcement counts"
	failedWriteCounts   mutant = "a failed write counts as a save"
	storesAfterForgot   mutant = "a node stores terms after it has forgotten them"
	anyRoundCounts      mutant = "an announcement counts in a later round"
	loadsWithoutSync    mutant = "a controller does not sync the file that it loads"
)

// These are the kinds of message.
const (
	announce = iota + 1
	stored
	forgot
)

type message struct {
	kind, terms uint8
	isLatest    bool // it has the ID of the debtor's latest announcement
	isOld       bool // the creditor's controller has restarted since the round that it names
}

// A side is one node's number: the debtor's Told, or the creditor's Heard.
type side struct {
	memory, file, durable uint8 // The file survives the controller, and only the durable value survives a power loss.
	written               uint8
	isWriting, isUnsaved  bool
	waiting               message // waits for a save
	isCovered             bool    // the write in progress has begun after the waiting message
	sent                  explore.Queue[message]
}

type modelState struct {
	sides        [2]side
	offer        uint8
	isLagging    bool // the debtor has not seen the restart of the creditor's controller
	hasForgotten bool
}

const debtor, creditor = 0, 1

type model struct {
	strongest uint8
	limit     int // the most messages under way in each direction
	mutant    mutant
}

func (d *side) set(value uint8) { d.memory, d.isUnsaved = value, d.isUnsaved || value != d.memory }

func (m model) sendAfterSave(d *side, msg message, mutant mutant) bool {
	if (d.isUnsaved || d.isWriting) && m.mutant != mutant {
		d.waiting, d.isCovered = msg, !d.isUnsaved
		return true
	}
	d.waiting, d.isCovered = message{}, false
	return d.sent.Push(msg, m.limit)
}

func (s *modelState) eachMessage(change func(*message)) {
	for i := range s.sides {
		d := &s.sides[i]
		for j := range d.sent.Len() {
			change(&d.sent[j])
		}
		if d.waiting.kind != 0 {
			change(&d.waiting)
		}
	}
}

func (s *modelState) dropOffer() { s.eachMessage(func(msg *message) { msg.isLatest = false }) }

func (m model) offer(s *modelState, terms uint8) bool {
	d := &s.sides[debtor]
	s.dropOffer()
	if s.offer = terms; terms > d.memory || m.mutant == weakensAtOnce {
		d.set(terms)
	}
	msg := message{kind: announce, terms: terms, isLatest: true, isOld: s.isLagging}
	if terms == 0 {
		d.waiting, d.isCovered = message{}, false
		return d.sent.Push(msg, m.limit)
	}
	return m.sendAfterSave(d, msg, announcesBeforeSave)
}

// deliver lets the other side read the oldest message of a side.
func (m model) deliver(s *modelState, from int) bool {
	to := &s.sides[1-from]
	switch msg := s.sides[from].sent.Pop(); {
	case msg.kind == announce && (!msg.isOld || m.mutant == anyRoundCounts) && (!s.hasForgotten || m.mutant == storesAfterForgot):
		to.set(msg.terms)
		return m.sendAfterSave(to, message{kind: stored, isLatest: msg.isLatest}, answersBeforeSave)
	case msg.kind == stored && (msg.isLatest || m.mutant == anyAnswerCounts):
		to.set(s.offer)
	case msg.kind == forgot:
		to.set(0)
	}
	return true
}

func (m model) forget(s *modelState) bool {
	hadForgotten := s.hasForgotten
	s.hasForgotten = true
	s.sides[creditor].set(0)
	return !hadForgotten && m.sendAfterSave(&s.sides[creditor], message{kind: forgot}, answersBeforeSave)
}

// enter lets the debtor see the creditor's restart. The messages of the former controller arrive before that, or never.
func (m model) enter(s *modelState) bool {
	wasLagging := s.isLagging
	s.isLagging = false
	s.dropOffer()
	return wasLagging && s.sides[creditor].sent.Len() == 0
}

func (m model) beginWrite(s *modelState, i int) bool {
	d := &s.sides[i]
	isDue := d.isUnsaved && !d.isWriting
	d.written, d.isWriting, d.isUnsaved, d.isCovered = d.memory, true, false, d.waiting.kind != 0
	return isDue
}

func (m model) endWrite(d *side, ok bool) bool {
	if !d.isWriting {
		return false
	}
	if ok {
		d.file, d.durable = d.written, d.written
	}
	isSaved, msg := ok || m.mutant == failedWriteCounts, d.waiting
	isDue := isSaved && d.isCovered
	d.written, d.isWriting, d.isUnsaved, d.isCovered = 0, false, d.isUnsaved || !isSaved, false
	if isDue {
		d.waiting = message{}
	}
	return !isDue || d.sent.Push(msg, m.limit)
}

// restart replaces a controller. Its messages stay under way.
func (m model) restart(s *modelState, i int, losesPower bool) bool {
	d := &s.sides[i]
	if losesPower {
		d.file = d.durable
	} else if m.mutant != loadsWithoutSync {
		d.durable = d.file
	}
	*d = side{memory: d.file, file: d.file, durable: d.durable, sent: d.sent}
	if i == debtor {
		// The new controller joins the group after these were sent.
		s.offer, s.isLagging, s.sides[creditor].sent = 0, false, explore.Queue[message]{}
		s.dropOffer()
		return true
	}
	s.hasForgotten, s.isLagging = false, true
	s.eachMessage(func(msg *message) { msg.isOld = msg.kind == announce })
	return true
}

func (m model) search() explore.Result {
	var steps []explore.Step[modelState]
	add := func(name string, take func(*modelState) bool) {
		steps = append(steps, explore.Step[modelState]{Name: name, Take: take})
	}
	for terms, name := range []string{"no", "weak", "strong"}[:m.strongest+1] {
		add("the debtor offers "+name+" terms", func(s *modelState) bool { return m.offer(s, uint8(terms)) })
	}
	add("the debtor enters the round", m.enter)
	add("the creditor forgets all terms", m.forget)
	for i, name := range []string{"the debtor", "the creditor"} {
		add(name+" is heard", func(s *modelState) bool { return m.deliver(s, i) })
		add(name+" loses a message", func(s *modelState) bool { s.sides[i].sent.Pop(); return true })
		add(name+" begins a write", func(s *modelState) bool { return m.beginWrite(s, i) })
		add(name+" renames its file", func(s *modelState) bool { d := &s.sides[i]; d.file = d.written; return d.isWriting })
		add(name+" has its file written back", func(s *modelState) bool { d := &s.sides[i]; d.durable = d.file; return true })
		add(name+" ends a write", func(s *modelState) bool { return m.endWrite(&s.sides[i], true) })
		add(name+" fails to write", func(s *modelState) bool { return m.endWrite(&s.sides[i], false) })
		add(name+" restarts", func(s *modelState) bool { return m.restart(s, i, false) })
		add(name+" loses power", func(s *modelState) bool { return m.restart(s, i, true) })
	}
	return explore.Search(modelState{}, steps, func(s *modelState) string {
		if c := &s.sides[creditor]; max(c.memory, c.file, c.durable) > s.sides[debtor].memory {
			return "the creditor has stronger terms than the debtor owes"
		}
		return ""
	})
}

func TestModelNeverStoresMoreThanIsOwed(t *testing.T) {
	model{strongest: 2, limit: tier.Pick(1, 2)}.search().ExpectSafe(t)
}

func TestModelStoresMoreThanIsOwedWithoutAnyOneRule(t *testing.T) {
	for _, mu := range []mutant{
		announcesBeforeSave, weakensAtOnce, answersBeforeSave, anyAnswerCounts, failedWriteCounts, storesAfterForgot, anyRoundCounts,
		loadsWithoutSync,
	} {
		t.Run(string(mu), func(t *testing.T) { model{strongest: 1, limit: 2, mutant: mu}.search().ExpectViolation(t) })
	}
}
