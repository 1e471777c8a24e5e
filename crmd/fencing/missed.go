// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import "strings"

// NoteMissedQuorum records that other nodes may have had quorum without this node until now. A node that was fenced
// earlier may have rejoined them unnoticed, so all device runs ordered so far are marked as unreliable.
func (l *Log) NoteMissedQuorum() {
	l.Outdate("")
	for i := range l.attempts {
		l.attempts[i].predatesGap = true
	}
}

// PredatesMissedQuorum reports whether a successful fencing was ordered before the last call of [Log.NoteMissedQuorum].
//
// Call it for every result, in order, before passing the result to [Log.Record]. The order matters for a request that
// joined another operation. Such a request has no device runs of its own, so the method repeats the answer that it gave
// for that operation.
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
