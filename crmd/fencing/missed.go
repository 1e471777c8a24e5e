// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// NoteMissedQuorum records that a quorum may have existed without this node until now. The target of any
// device run that was ordered so far may have rejoined that quorum.
func (l *Log) NoteMissedQuorum() {
	l.Outdate("")
	for i := range l.attempts {
		l.attempts[i].predatesGap = true
	}
}

// PredatesMissedQuorum reports whether a successful fencing was ordered before the last call of
// [Log.NoteMissedQuorum]. Call it before [Log.Record], and for all results in their order: a request that
// has joined an operation has no device runs of its own, so it takes the answer for that operation.
func (l *Log) PredatesMissedQuorum(e Event) bool {
	if e.State != StateSuccess || e.Action == "on" {
		return false
	}
	target, tries := strings.ToLower(e.Target), l.attemptsOf(e.ID)
	if len(tries) == 0 {
		return e.Joined && l.lastPredatesGap[target]
	}
	l.lastPredatesGap[target] = tries[0].predatesGap
	return tries[0].predatesGap
}
