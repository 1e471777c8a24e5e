// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/messaging"
)

// Every error from a write must say whether the change took effect.
func TestReplicaErrorsReportWriteOutcome(t *testing.T) {
	for name, tc := range map[string]struct {
		end     func(r *testGroup)
		want    cib.Outcome
		applied bool // the origin has applied the write before the failure
	}{
		"the group is lost":                            {func(r *testGroup) { r.step(1, &Lost{}) }, cib.OutcomeOpen, false},
		"the group is lost after the write is applied": {func(r *testGroup) { r.step(1, &Lost{}) }, cib.OutcomeOpen, true},
		"only a minority remains": {
			func(r *testGroup) { r.changeMembership([]messaging.NodeID{1}, nil, []messaging.NodeID{2, 3}) },
			cib.OutcomeMade, true,
		},
		"timeout while in flight":                  {func(r *testGroup) { r.step(1, &GiveUp{ID: 1}); r.step(1, &GiveUp{ID: 2}) }, cib.OutcomeOpen, false},
		"timeout after only the origin applied it": {func(r *testGroup) { r.step(1, &GiveUp{ID: 1}); r.step(1, &GiveUp{ID: 2}) }, cib.OutcomeOpen, true},
	} {
		r := newGroupOfThree(t)
		r.write(1, 1, "a")
		r.setAttr(1, 2, cib.AttrUpdate{Name: "x", Value: "1"})
		if tc.applied {
			sent := r.sent
			r.sent = nil
			for i := range sent {
				r.step(1, &sent[i])
			}
		}
		tc.end(r)
		for id := range uint64(2) {
			if err := r.answers[id+1]; !r.answered(id+1) || cib.OutcomeOf(err) != tc.want || err == nil {
				t.Errorf("%s: write %d is answered with outcome %d, want %d: %v", name, id+1, cib.OutcomeOf(err), tc.want, err)
			}
		}
	}
}

func TestUnsentWriteIsNotApplied(t *testing.T) {
	r := newTestGroup(t)
	r.cores[1] = New(newGroupOfThree(t).cores[1].Root()) // a replica that has not joined a group
	r.write(1, 1, "a")
	r.setAttr(1, 2, cib.AttrUpdate{Name: "x", Value: "1"})
	r.step(1, &GiveUp{ID: 1})
	r.step(1, &GiveUp{ID: 2})
	busy := newGroupOfThree(t)
	busy.setAttr(1, 3, cib.AttrUpdate{Name: "x", Value: "1"})
	busy.setAttr(1, 4, cib.AttrUpdate{Name: "y", Value: "1"}) // queued behind the previous update
	busy.step(1, &GiveUp{ID: 4})
	busy.deliverAll(1, 2, 3)
	for id, err := range map[uint64]error{1: r.answers[1], 2: r.answers[2], 4: busy.answers[4]} {
		if err == nil || cib.OutcomeOf(err) != cib.OutcomeLater {
			t.Errorf("write %d: %v", id, err)
		}
	}
	if got := busy.checkSameState(1, 2, 3); got != "[{node1 x 1}]" {
		t.Error(got)
	}
}
