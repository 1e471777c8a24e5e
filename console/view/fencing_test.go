// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
)

func TestFailedFencingMarksEveryDeviceAsFailing(t *testing.T) {
	s := &Scene{Picture: &Picture{levels: map[string][][]fencing.Device{"n": {{{ID: "ipmi"}}, {{ID: "pdu-a"}, {ID: "pdu-b"}}}}}}
	for _, step := range [][3]string{
		{fencing.StateSuccess, "pdu-b", "untested, worked and worked"},
		{fencing.StateFailed, "", "failing, failing and failing"},
		{fencing.StateSuccess, "manual_ack", "failing, failing and failing"},
		{fencing.StateSuccess, "ipmi", "worked, failing and failing"},
	} {
		s.Fences = slices.Insert(s.Fences, 0, crmd.FenceEvent{Target: "n", State: step[0], Device: step[1]})
		var got []string
		for _, p := range s.Proofs("n") {
			got = append(got, p.Word)
		}
		if List(got) != step[2] {
			t.Errorf("after fencing event %q: got %q", step[:2], got)
		}
	}
	s.ready = []fencing.Readiness{{Node: "n", Fault: "no answer"}}
	if p := s.Proofs("n")[0]; p.Tone != Bad || p.Detail != "no answer" {
		t.Errorf("after all devices failed their checks: got %+v, want a failed check", p)
	}
}
