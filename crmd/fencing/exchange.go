// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Nodes that were partitioned, or that started at different times, have seen different fencing operations. The
// nodes exchange those operations so that they all show the same history. An operation that a node learns of in
// this way is used for display, and is never taken as proof that the target is down. The exchange has one other
// effect: a node might reset itself when it learns that a device has revoked its storage access.

// Hear records finished operations that another node has reported.
func (l *Log) Hear(events []Event) {
	l.heard = combine(l.heard, slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.State == StatePending }))
}

// Heard returns the operations that this node knows only through [Log.Hear].
func (l *Log) Heard() []Event { return missingFrom(l.heard, l.history) }

// Shown is like [Log.History], but includes the operations that other nodes have reported. Pending operations come
// first, followed by the finished ones, newest first.
func (l *Log) Shown(target string) []Event {
	return slices.DeleteFunc(combine(l.history, l.heard), func(e Event) bool { return !matchesTarget(e, target) })
}

// KnowsMore reports whether this node knows a result that the given history lacks.
func (l *Log) KnowsMore(than []Event) bool { return len(missingFrom(l.Shown(""), than)) > 0 }

// missingFrom returns each finished operation in the first list that is missing from the second list. An operation also
// counts as missing if its record in the second list is pending, or is less authoritative than its record in the first
// list.
func missingFrom(list, other []Event) []Event {
	has := bestRecords(other)
	return slices.DeleteFunc(slices.Clone(list), func(e Event) bool {
		o, known := has[e.ID]
		return e.State == StatePending || known && o.State != StatePending && compareRecords(e, o) <= 0
	})
}

func combine(a, b []Event) []Event {
	list := slices.SortedFunc(maps.Values(bestRecords(slices.Concat(a, b))), func(a, b Event) int {
		if a.State == StatePending || b.State == StatePending {
			return cmp.Or(stateRank(b)-stateRank(a), strings.Compare(b.ID, a.ID))
		}
		return cmp.Or(b.Completed.Compare(a.Completed), strings.Compare(b.ID, a.ID))
	})
	return list[:min(len(list), MaxHistory)]
}

// bestRecords returns the most authoritative record of each operation. An operation can have several records,
// because two partitions might each have recorded their own result for the operation.
func bestRecords(list []Event) map[string]Event {
	byID := make(map[string]Event, len(list))
	for _, e := range list {
		if was, known := byID[e.ID]; !known || compareRecords(e, was) > 0 {
			byID[e.ID] = e
		}
	}
	return byID
}

func compareRecords(a, b Event) int {
	return cmp.Or(stateRank(a)-stateRank(b), a.Completed.Compare(b.Completed), strings.Compare(a.Delegate+a.Why, b.Delegate+b.Why))
}

func stateRank(e Event) int {
	if e.Abandoned {
		return -1
	}
	return slices.Index([]string{StateFailed, StateSuccess, StatePending}, e.State)
}
