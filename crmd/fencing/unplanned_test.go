// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that the cluster's own fencing request is withdrawn when the scheduler no longer plans to fence
// the node. Two kinds of request must not be withdrawn: a request from an administrator, and an unfencing request.
func TestFencingIsWithdrawnWhenNoLongerScheduled(t *testing.T) {
	for _, tc := range []struct {
		name, client, action string
		unplanned, wantRun   bool
	}{
		{"planned", Controller + ".1", "off", false, true},
		{"no longer planned", Controller + ".1", "off", true, false},
		{"administrator", "stonith_admin", "off", true, true},
		{"unfencing", Controller + ".1", "on", true, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, runners := NewLog().Coordinator(func() string { return "run" }), []Runner{{Name: "node1"}, {Name: "node2"}}
			var target Target
			c.Observe = func(string) Target { return target }
			req := Request{ID: "op", Target: "far", Action: tc.action, Client: tc.client, Origin: "node1", Timeout: time.Minute}
			c.Start(0, time.Time{}, req, parseLevels("a"), runners)
			target.Unplanned = tc.unplanned
			out := c.Answered(time.Second, time.Time{}, Answer{ID: "run", Op: "op", Why: "no answer"}, runners)
			withdrawn := len(out.Events) == 1 && out.Events[0].Withdrawn()
			if ran := len(out.Runs) == 1; ran != tc.wantRun || withdrawn == tc.wantRun {
				t.Errorf("got %+v, want a run: %v", out, tc.wantRun)
			}
		})
	}
}
