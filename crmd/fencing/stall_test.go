// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that the coordinator does not give up on a device while a stalled ring may be delaying its result.
func TestResultIsAwaitedWhileRingMayBeStalled(t *testing.T) {
	const stall = 100 * time.Second
	c, runners := NewLog().Coordinator(ids("dc")), []Runner{{Name: "node1"}, {Name: "node2"}}
	c.LongestStall = func() time.Duration { return stall }
	req := Request{ID: "off", Target: "far", Action: "reboot", Client: Controller + ".2", Origin: "node2", Timeout: time.Minute}
	c.Start(0, wall, req, [][]Device{{{ID: "switch"}}}, runners)
	overdue := req.Timeout + AnswerGrace + stall
	if at, _ := c.Deadline(); at != overdue {
		t.Errorf("the deadline is %v, want %v", at, overdue)
	}
	if out := c.Tick(overdue-time.Second, wall, runners); len(out.Runs)+len(out.Events) > 0 {
		t.Errorf("the coordinator gave up during the stall: %+v", out)
	}
	if out := c.Tick(overdue, wall, runners); len(out.Runs) != 1 {
		t.Errorf("got the runs %+v after the deadline, want one on the other node", out.Runs)
	}
}

// This test checks that a DC that was paused retries a fencing only if a new plan still needs it. Its successor may have
// fenced the target, which may be healthy again.
func TestRetryAfterAMissedQuorumNeedsANewPlan(t *testing.T) {
	for _, isPlanned := range []bool{false, true} {
		log, runners := NewLog(), []Runner{{Name: "node2"}, {Name: "node1"}}
		c, target := log.Coordinator(ids("dc")), Target{Planned: true, IsRemote: true}
		c.Observe = func(string) Target { return target }
		req := Request{ID: "off", Target: "far", Action: "reboot", Client: Controller + ".1", Origin: "node1", Timeout: time.Minute}
		c.Start(0, wall, req, [][]Device{{{ID: "switch"}}}, runners)
		log.NoteMissedQuorum()
		log.Lost("node2")
		if out := c.Lost(time.Second, wall, "node2", runners[1:]); len(out.Runs)+len(out.Events) > 0 {
			t.Errorf("the operation did not wait for a new plan: %+v", out)
		}
		target.Planned, target.Unplanned = isPlanned, !isPlanned
		c.NotePlan()
		if out := c.Tick(time.Second+recheckInterval, wall, runners[1:]); (len(out.Runs) == 1) != isPlanned {
			t.Errorf("got the runs %+v, although the new plan's need for the fencing is %t", out.Runs, isPlanned)
		}
	}
}
