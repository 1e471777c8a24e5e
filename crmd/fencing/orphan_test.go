// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

func TestOnlyRequesterOrQuorumRepeatsALostRun(t *testing.T) {
	for _, tc := range []struct {
		name, origin string
		standing     Standing
		wantRun      bool
	}{
		{"quorum", "node2", Entitled, true},
		{"requester without quorum", "node1", Minority, true},
		{"neither", "node2", Minority, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			log, runners := NewLog(), []Runner{{Name: "node1"}}
			log.Record(0, Event{ID: "op", Target: "far", Action: "off", Origin: tc.origin, State: StatePending})
			log.Began(0, Attempt{ID: "run", Op: "op", Node: "node2", Device: "a", Action: "off", Timeout: time.Minute})
			log.Lost("node2")
			c, standing := log.Coordinator(func() string { return "new" }), Undecided
			c.Standing = func() Standing { return standing }
			out := c.Adopt(0, time.Time{}, func(string, string) [][]Device { return parseLevels("a") }, time.Minute, runners)
			if tc.origin != "node1" {
				at, waits := c.Deadline()
				if len(out.Runs)+len(out.Events) > 0 || !waits {
					t.Fatalf("did not wait for the quorum view: %+v", out)
				}
				standing = tc.standing
				out = c.Tick(at, time.Time{}, runners)
			}
			withdrawn := len(out.Events) == 1 && out.Events[0].Withdrawn()
			if ran := len(out.Runs) == 1; ran != tc.wantRun || withdrawn == tc.wantRun {
				t.Errorf("got %+v, want a run: %v", out, tc.wantRun)
			}
		})
	}
}
