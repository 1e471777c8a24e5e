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
// The runs that members have reported in their election votes stay valid, because a [RunReport] relies only on
// what the reporting node has seen. After two rings merge, it therefore does not matter whether a vote or the new
// quorum view arrives first.
func (l *Log) NoteMissedQuorum() {
	l.outdateObserved("")
	for i := range l.attempts {
		l.attempts[i].predatesGap = true
	}
}

// PredatesMissedQuorum reports whether a successful fencing was ordered before the last call of [Log.NoteMissedQuorum].
//
// Call this method for every result, in order, before passing the result to [Log.Record]. The order matters if
// several requests share one operation. Only the first request has device runs, so for the later requests the
// method returns the same value as for the first.
func (l *Log) PredatesMissedQuorum(e Event) bool { return l.firstRunOf(e).predatesGap }

// OrderedAsOutsider reports whether a successful fencing was ordered while this node was not a member of a partition
// with quorum. Call it after [Log.PredatesMissedQuorum].
func (l *Log) OrderedAsOutsider(e Event) bool { return l.firstRunOf(e).Outsider }

// NoteTargetAlive records that the target has sent a message while the target and this node were both members of a
// partition with quorum. From then on, this node knows the target's current boot, and no other partition can start
// resources without first fencing this node. The unanswered device runs against the target are therefore as
// reliable as if this node had been a member when the runs were ordered. Whether the target has rebooted after a
// run was ordered is a separate question; see [Event.Back].
func (l *Log) NoteTargetAlive(target string) {
	for i := range l.attempts {
		if a := &l.attempts[i]; a.answer == nil && strings.EqualFold(a.Target, target) {
			a.Outsider = false
		}
	}
}

// firstRunOf returns the first device run that a successful fencing relies on, or the zero value if it is unknown. A
// run is skipped if the same device later repeated the action successfully, as happens when a new DC restarts the
// operation.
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

// isRepeated reports whether one of the later runs has successfully performed the same action with the same device.
func isRepeated(run attempt, later []attempt) bool {
	return slices.ContainsFunc(later, func(a attempt) bool {
		return a.Device == run.Device && a.Action == run.Action && a.answer != nil && a.answer.OK
	})
}

// Epoch returns a positive number that changes whenever another partition may have fenced nodes without this node's
// knowledge. That is possible if members have joined, or if other nodes may have had quorum without this node.
func (l *Log) Epoch() int { return l.epoch }
