// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"strings"
)

// NoteMissedQuorum records that, until now, other nodes might have formed a partition with quorum that excluded
// this node. A node that was fenced earlier might have rejoined that partition without this node's knowledge. All
// device runs that have been ordered so far are therefore marked as unreliable.
//
// The call does not affect the device runs that members have reported in their election votes. Those reports stay
// valid, because a [RunReport] relies only on what the reporting node has seen. After two rings merge, the outcome
// is therefore the same whether a vote arrives before or after the new quorum view.
func (l *Log) NoteMissedQuorum() {
	l.outdateObserved("")
	l.gapEpoch = l.epoch
	for i := range l.attempts {
		l.attempts[i].predatesGap = true
	}
}

// PredatesMissedQuorum reports whether a successful fencing was ordered before the last call of [Log.NoteMissedQuorum].
//
// Call this method for every result, in the order of arrival, before passing the result to [Log.Record]. The order
// matters if several requests share one operation, because the log has device runs only for the first of those
// requests. The method remembers its answer for the first request, and returns the same answer for the later
// requests.
func (l *Log) PredatesMissedQuorum(e Event) bool { return l.firstRunOf(e).predatesGap }

// OrderedAsOutsider reports whether a successful fencing was ordered while this node was not a member of a partition
// with quorum. Call it after [Log.PredatesMissedQuorum].
func (l *Log) OrderedAsOutsider(e Event) bool { return l.firstRunOf(e).Outsider }

// NoteTargetAlive clears the flag [Attempt.Outsider] in each of the target's attempts that has no result yet. Call it
// when a message arrives from the target while the target and this node both belong to a quorate partition.
//
// After such a message, this node knows the target's current boot. In addition, no other partition can start resources
// without first fencing this node. Those attempts are therefore as reliable as attempts that were ordered while this
// node had quorum. A separate check detects whether the target has rebooted after an attempt was ordered; see
// [Event.Back].
func (l *Log) NoteTargetAlive(target string) {
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer == nil && strings.EqualFold(a.Target, target) {
			a.Outsider = false
		}
	}
}

// firstRunOf returns the earliest device run that contributed to a successful fencing, or the zero value if that run is
// unknown. A run is ignored if the same device later repeated the action successfully, as happens when a new DC
// restarts the operation.
func (l *Log) firstRunOf(e Event) attempt {
	if e.State != StateSuccess || e.Action == "on" {
		return attempt{}
	}
	target := strings.ToLower(e.Target)
	if tries := l.attemptsOf(e.ID); len(tries) > 0 {
		for isRepeated(tries[0], tries[1:]) {
			tries = tries[1:]
		}
		l.firstRuns[target] = tries[0]
	} else if !e.Joined {
		return attempt{}
	}
	return l.firstRuns[target]
}

// isRepeated reports whether a later attempt has successfully repeated the given attempt, with the same device and
// action.
func isRepeated(run attempt, later []attempt) bool {
	return slices.ContainsFunc(later, func(a attempt) bool {
		return a.Device == run.Device && a.Action == run.Action && a.answer != nil && a.answer.OK
	})
}

// Epoch returns a positive number that changes whenever another partition may have fenced nodes without this node's
// knowledge. That is possible if members have joined, or if other nodes may have had quorum without this node.
func (l *Log) Epoch() int { return l.epoch }
