// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks how a new DC continues a fencing that it has taken over, once the running device has answered.
// If the former DC's scheduler requested the fencing, the new DC must wait for its own first transition. The new
// DC must continue at once if the request has another origin, or if the fencing level is half done.
func TestNewDCRunsSchedulerBeforeResumingFencing(t *testing.T) {
	const plan = Controller + ".1"
	noPlan := Target{NoPlanYet: true}
	for _, tc := range []struct {
		name, client, origin string
		firstDeviceWorks     bool
		later                Target        // the state of the target when the coordinator checks again
		wait                 time.Duration // the time until that check
		wantAtOnce           string
		wantLater            string
	}{
		{"plan confirms", plan, "n1", false, Target{Planned: true}, time.Second, "wait", "run"},
		{"plan omits", plan, "n1", false, Target{Unplanned: true}, time.Second, "wait", "withdraw"},
		{"no plan yet", plan, "n1", false, noPlan, time.Second, "wait", "wait"},
		{"plan is overdue", plan, "n1", false, noPlan, maxPlanWait, "wait", "withdraw"},
		{"level is half done", plan, "n1", true, noPlan, time.Second, "run", "wait"},
		{"administrator", "stonith_admin", "n1", false, noPlan, time.Second, "run", "wait"},
		{"daemon outage", Controller, "n3", false, noPlan, time.Second, "run", "wait"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			l := NewLog()
			levels, runners := [][]Device{{{ID: "a"}, {ID: "b"}}}, []Runner{{Name: "n1"}, {Name: "n2"}}
			req := Request{ID: "op", Target: "n3", Action: "off", Client: tc.client, Origin: tc.origin, Timeout: time.Minute}
			out := newCountingCoordinator(l).Start(0, time.Time{}, req, levels, runners)
			r := out.Runs[0]
			l.Record(0, out.Events[0])
			l.Began(0, Attempt{ID: r.ID, Op: r.Op, Node: r.Node, Device: r.Device.ID, Target: r.Target, Action: r.Action, Timeout: r.Timeout})

			c, target := l.Coordinator(func() string { return "next" }), noPlan
			c.Observe = func(string) Target { return target }
			c.Adopt(time.Second, time.Time{}, func(_, _ string) [][]Device { return levels }, time.Minute, runners)
			out = c.Answered(2*time.Second, time.Time{}, Answer{ID: r.ID, OK: tc.firstDeviceWorks}, runners)
			if got := reactionOf(out); got != tc.wantAtOnce {
				t.Errorf("after the answer: got %s (%+v), want %s", got, out, tc.wantAtOnce)
			}
			target = tc.later
			if out = c.Tick(2*time.Second+tc.wait, time.Time{}, runners); reactionOf(out) != tc.wantLater {
				t.Errorf("later: got %s (%+v), want %s", reactionOf(out), out, tc.wantLater)
			}
		})
	}
}

// reactionOf summarizes a coordinator's output in one word.
func reactionOf(out Output) string {
	switch {
	case len(out.Runs) > 0:
		return "run"
	case len(out.Events) == 0:
		return "wait"
	case out.Events[0].Withdrawn():
		return "withdraw"
	}
	return "finish"
}
