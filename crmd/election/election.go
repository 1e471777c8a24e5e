// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package election

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A Vote describes one controller as a candidate in a round.
type Vote struct {
	Name       string
	FeatureSet string
	Uptime     time.Duration
	// DC is set if the voter was the DC when the round began.
	DC bool
}

// An Election holds one controller's state of the current round.
type Election struct {
	round   string
	members []messaging.MemberID
	votes   map[messaging.MemberID]Vote
	dc      messaging.MemberID // the winner of the last decision, or zero
	decided bool
}

// New returns an election without members.
func New() *Election { return &Election{votes: map[messaging.MemberID]Vote{}} }

// Begin starts a round among the given members and discards the votes of earlier rounds.
func (e *Election) Begin(round string, members []messaging.MemberID) {
	e.round = round
	e.members = slices.Clone(members)
	e.votes = map[messaging.MemberID]Vote{}
	e.decided = false
}

// Shrink removes the members that have left, without starting a new round. If the DC has left, the next call of
// [Election.Decide] chooses its successor.
func (e *Election) Shrink(members []messaging.MemberID) {
	e.members = slices.Clone(members)
	for m := range e.votes {
		if !slices.Contains(members, m) {
			delete(e.votes, m)
		}
	}
	if !slices.Contains(members, e.dc) {
		e.decided = false
	}
}

// Add records a vote. It ignores votes for other rounds and votes from non-members.
func (e *Election) Add(from messaging.MemberID, round string, v Vote) {
	if round == e.round && slices.Contains(e.members, from) && !e.decided {
		e.votes[from] = v
	}
}

// Round returns the name of the current round.
func (e *Election) Round() string { return e.round }

// Decided reports whether the current round has a winner.
func (e *Election) Decided() bool { return e.decided }

// DC returns the winner of the last decision, or zero if there has been none.
func (e *Election) DC() messaging.MemberID { return e.dc }

// Missing returns the members that have not voted yet.
func (e *Election) Missing() []messaging.MemberID {
	var list []messaging.MemberID
	for _, m := range e.members {
		if _, ok := e.votes[m]; !ok {
			list = append(list, m)
		}
	}
	return list
}

// Decide chooses the DC once all votes have arrived. The boolean result is true if this
// call made the decision.
func (e *Election) Decide() (dc messaging.MemberID, changed bool) {
	if e.decided || len(e.members) == 0 || len(e.Missing()) > 0 {
		return e.dc, false
	}
	return e.settle(), true
}

// Force chooses the DC from the votes received so far. It is used when a member fails to
// vote. All members must call Force at the same point in the ordered stream of messages.
func (e *Election) Force() (dc messaging.MemberID, changed bool) {
	if e.decided || len(e.votes) == 0 {
		return e.dc, false
	}
	return e.settle(), true
}

func (e *Election) settle() messaging.MemberID {
	var voters []messaging.MemberID
	incumbents := 0
	for _, m := range e.members {
		if v, ok := e.votes[m]; ok {
			voters = append(voters, m)
			if v.DC {
				incumbents++
			}
		}
	}
	if incumbents > 0 {
		voters = slices.DeleteFunc(voters, func(m messaging.MemberID) bool { return !e.votes[m].DC })
	}
	e.dc = slices.MinFunc(voters, e.compare)
	e.decided = true
	// Set the DC flag in the winner's stored vote and clear it in all other votes, because later decisions reuse
	// these votes.
	for m, v := range e.votes {
		v.DC = m == e.dc
		e.votes[m] = v
	}
	return e.dc
}

// compare sorts the better candidate first.
func (e *Election) compare(a, b messaging.MemberID) int {
	va, vb := e.votes[a], e.votes[b]
	return cmp.Or(
		CompareFeatureSets(va.FeatureSet, vb.FeatureSet),
		cmp.Compare(vb.Uptime, va.Uptime),
		strings.Compare(strings.ToLower(va.Name), strings.ToLower(vb.Name)),
		cmp.Compare(a.Node, b.Node),
		cmp.Compare(a.Client, b.Client),
	)
}

// CompareFeatureSets compares dotted version numbers numerically, so that 3.9.1 sorts before 3.16.
func CompareFeatureSets(a, b string) int {
	as, bs := strings.Split(a, "."), strings.Split(b, ".")
	for i := range max(len(as), len(bs)) {
		if c := cmp.Compare(part(as, i), part(bs, i)); c != 0 {
			return c
		}
	}
	return 0
}

func part(parts []string, i int) int {
	if i >= len(parts) {
		return 0
	}
	n, err := strconv.Atoi(parts[i])
	if err != nil {
		return 0
	}
	return n
}
