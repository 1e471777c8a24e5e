// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll_test

import (
	"testing"

	"github.com/quorate/quorate/internal/testkit/explore"
)

// This file models one member whose messages are delayed into later rounds, while two round names alternate. It shows that
// a round opens only with messages that were meant for it, which the other models take for granted.

const (
	countsBeforeReport mutant = "a message counts before its sender's report"
	ignoresStaleReport mutant = "a member goes on after a report of an earlier round has come back"
)

// These are the kinds of entry. A fact stands for Found, Release, Down and Stored.
const (
	beginEntry = iota + 1
	reportEntry
	readyEntry
	factEntry
)

// An entry is a message or the beginning of a round. The name of a round is its number modulo 2.
type entry struct{ kind, round uint8 }

type nameState struct {
	outbox, inbox explore.Queue[entry]

	round                        uint8 // of the group
	hasReport, hasReady, isStale bool  // of its table

	ownRound                    uint8
	isComplete, hasSent, isDone bool // the member has read its report, has sent Ready, has abandoned the round
}

func searchNames(mu mutant) explore.Result {
	const rounds, limit = 6, 4
	steps := []explore.Step[nameState]{
		{Name: "a round begins", Take: func(s *nameState) bool {
			s.round, s.hasReport, s.hasReady, s.isStale = s.round+1, false, false, false
			return s.round <= rounds && s.inbox.Push(entry{beginEntry, s.round}, limit)
		}},
		{Name: "the member reads", Take: func(s *nameState) bool {
			switch e := s.inbox.Pop(); e.kind {
			case beginEntry:
				s.ownRound, s.isComplete, s.hasSent, s.isDone = e.round, false, false, false
				return s.outbox.Push(entry{reportEntry, e.round}, limit)
			case reportEntry:
				s.isComplete, s.isDone = true, e.round != s.ownRound && mu != ignoresStaleReport
			}
			return true
		}},
		{Name: "the member sends Ready", Take: func(s *nameState) bool {
			isPossible := s.isComplete && !s.hasSent && !s.isDone
			s.hasSent = true
			return isPossible && s.outbox.Push(entry{readyEntry, s.ownRound}, limit)
		}},
		{Name: "the member sends a fact", Take: func(s *nameState) bool {
			return s.ownRound > 0 && s.outbox.Push(entry{factEntry, s.ownRound}, limit)
		}},
		{Name: "a message is ordered", Take: func(s *nameState) bool {
			e := s.outbox.Pop()
			isInTurn := s.hasReport != (e.kind == reportEntry) || e.kind == factEntry && mu == countsBeforeReport
			if e.kind == 0 || e.round%2 != s.round%2 || !isInTurn {
				return true
			}
			s.hasReport, s.hasReady = s.hasReport || e.kind == reportEntry, s.hasReady || e.kind == readyEntry
			s.isStale = s.isStale || e.round != s.round
			return e.kind != reportEntry || s.inbox.Push(e, limit)
		}},
	}
	return explore.Search(nameState{}, steps, func(s *nameState) string {
		if s.hasReady && s.isStale {
			return "a round opens with a message for an earlier round"
		}
		return ""
	})
}

func TestRecurringNameOpensNoRoundWithStaleMessages(t *testing.T) {
	searchNames("").ExpectSafe(t)
	for _, mu := range []mutant{countsBeforeReport, ignoresStaleReport} {
		t.Run(string(mu), func(t *testing.T) { searchNames(mu).ExpectViolation(t) })
	}
}
