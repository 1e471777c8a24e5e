// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a change of the DC neither fails a client's request nor reboots the target a second time.
// The cluster requests a reboot of the target. Before any device has answered, a client requests the same reboot,
// so the two requests share one operation. A new DC then takes over that operation.
func TestMergedFencingRequestsSurviveChangeOfDC(t *testing.T) {
	for _, tc := range []struct {
		title, level string
		answered     int    // how many fence agents succeed under the first DC
		later        Target // what the new DC knows about the target
	}{
		{"control", "a,b", 1, Target{BootID: "old"}},
		{"power is being restored", "a,b", 2, Target{BootID: "old"}},
		{"target has entered the ring", "a", 0, Target{BootID: "old", EnteredAt: 20 * time.Second}},
	} {
		t.Run(tc.title, func(t *testing.T) {
			log, runners := NewLog(), []Runner{{Name: "node1"}, {Name: "node2"}}
			s := &script{log: log, c: log.Coordinator(ids("old"))}
			levels := func(string, string) [][]Device {
				if tc.level == "a" {
					return [][]Device{{{ID: "a"}}}
				}
				return [][]Device{{{ID: "a"}, {ID: "b"}}}
			}
			var open, all []Run
			apply := func(out Output) {
				s.show(out)
				open, all = append(open, out.Runs...), append(all, out.Runs...)
			}
			succeed := func(now time.Duration) {
				answer := Answer{ID: open[0].ID, Op: open[0].Op, OK: true}
				open = open[1:]
				log.Ended(answer)
				apply(s.c.Answered(now, wall, answer, runners))
			}
			req := Request{
				ID: "cluster", Target: "far", Action: "reboot", Client: Controller + ".1", Origin: "node1",
				Timeout: time.Minute, BootID: "old",
			}
			apply(s.c.Start(time.Second, wall, req, levels("", ""), runners))
			req.ID, req.Client, req.Origin = "client", "stonith_admin", "node2"
			apply(s.c.Start(2*time.Second, wall, req, levels("", ""), runners))
			for range tc.answered {
				succeed(3 * time.Second)
			}

			const now = 30 * time.Second
			s.c = log.Coordinator(ids("new"))
			s.c.Observe = func(string) Target { return tc.later }
			apply(s.c.Adopt(now, wall, levels, time.Minute, runners))
			apply(s.c.Start(now, wall, req, levels("", ""), runners)) // A client's node repeats its request to a new DC.
			for len(open) > 0 {
				succeed(now)
			}

			cuts := 0
			for _, r := range all {
				if r.Device.ID == "a" && r.Action != "on" {
					cuts++
				}
			}
			if e, _ := log.resultOf("client"); cuts != 1 || e.State != StateSuccess {
				t.Errorf("the power was cut %d times, want once; the client's result is %v %q", cuts, e.State, e.Why)
			}
		})
	}
}
