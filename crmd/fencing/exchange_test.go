// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"testing"
)

func TestHistoryFromAnotherNodeIsNotProofOfFencing(t *testing.T) {
	member, dc := NewLog(), NewLog()
	member.Record(0, Event{ID: "x", State: StateSuccess})
	dc.Record(0, Event{ID: "x", State: StatePending})
	if !member.KnowsMore(dc.Shown("")) {
		t.Fatal("the member does not report the result")
	}
	dc.Hear(member.Shown(""))
	if !dc.Record(0, Event{ID: "x", State: StateFailed}) || slices.ContainsFunc(dc.results, func(e Event) bool { return e.State == StateSuccess }) {
		t.Error("a result that was only reported affects a decision")
	}
	if !slices.Equal(dc.Shown(""), member.Shown("")) {
		t.Errorf("%v and %v", dc.Shown(""), member.Shown(""))
	}
}
