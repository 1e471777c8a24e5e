// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a partition retries an interrupted fencing only if the partition has quorum or contains
// the node that requested the fencing.
func TestPartitionWithoutQuorumRetriesOnlyLocalRequests(t *testing.T) {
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
			log.Record(0, Event{ID: "op", Target: "far", Action: "off", Client: Controller + ".2", Origin: tc.origin, State: StatePending})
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

// This test checks that a client's fencing request is not retried after the client's node has left, because the
// client might already have been told that the request failed. The request is retried if the client's node returns
// and repeats the request.
func TestFencingIsNotRetriedAfterClientNodeLeaves(t *testing.T) {
	req := Request{ID: "op", Target: "n3", Action: "reboot", Client: "stonith_admin", Origin: "n1"}
	levels, without, with := parseLevels("a"), []Runner{{Name: "n2"}, {Name: "n4"}}, []Runner{{Name: "n2"}, {Name: "n1"}}
	for _, newDC := range []bool{false, true} {
		for _, asksAgain := range []bool{false, true} {
			log := NewLog()
			c := log.Coordinator(ids("run"))
			log.Record(0, c.Start(0, wall, req, levels, with).Events[0])
			log.Began(0, Attempt{ID: "run.1", Op: "op", Node: "n2", Device: "a", Action: "reboot", Timeout: time.Minute})
			if newDC {
				c = log.Coordinator(ids("next"))
				c.Adopt(0, wall, func(string, string) [][]Device { return levels }, time.Minute, without)
			} else {
				c.Lost(0, wall, "n1", without)
			}
			if asksAgain {
				c.Start(0, wall, req, levels, with)
			}
			out := c.Answered(0, wall, Answer{ID: "run.1", Why: "no route"}, with)
			if ran := len(out.Runs) == 1; ran != asksAgain || c.Busy("n3") != asksAgain {
				t.Errorf("new DC %t, request repeated %t: got %+v", newDC, asksAgain, out)
			}
		}
	}
}

func TestAbandonedFencingRequestIsNotRunLater(t *testing.T) {
	req := Request{ID: "op", Target: "n3", Action: "reboot", Client: "stonith_admin", Origin: "n1"}
	levels, runners := parseLevels("a"), []Runner{{Name: "n1"}}
	log := NewLog()
	log.Record(0, eventOf(req, StatePending))
	c := log.Coordinator(ids("run"))
	c.Adopt(0, wall, func(string, string) [][]Device { return levels }, time.Minute, runners)
	closed := c.Tick(inheritedOpTimeout, wall, runners).Events[0]
	if out := c.Start(inheritedOpTimeout, wall, req, levels, runners); len(out.Runs) > 0 {
		t.Errorf("while the failure is in transit, got %+v", out)
	}
	log.Record(inheritedOpTimeout, closed)
	if out := c.Start(time.Minute, wall, req, levels, runners); len(out.Runs) > 0 || out.Events[0] != closed {
		t.Errorf("got %+v, want the failure again", out)
	}
}

// This test checks that a partition without quorum refuses a client's request to revoke the storage access of an
// absent node. The partition with quorum would not know of that fencing, and would keep using a node that has lost
// its disks.
func TestManualStorageFencingOfAbsentNodeNeedsQuorum(t *testing.T) {
	for _, tc := range []struct {
		name, target, action string
		storage              bool
		standing             Standing
		wantRun              bool
	}{
		{"absent target", "n3", "reboot", true, Minority, false},
		{"quorum", "n3", "reboot", true, Entitled, true},
		{"member", "n2", "reboot", true, Minority, true},
		{"power switch", "n3", "reboot", false, Minority, true},
		{"unfencing", "n3", "on", true, Minority, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := NewLog().Coordinator(ids("run"))
			c.Standing = func() Standing { return tc.standing }
			req := Request{ID: "op", Target: tc.target, Action: tc.action, Client: "stonith_admin", Origin: "n1"}
			runners := []Runner{{Name: "n1"}, {Name: "n2"}}
			out := c.Start(0, wall, req, [][]Device{{{ID: "a", Unfences: tc.storage}}}, runners)
			if ran := len(out.Runs) == 1; ran != tc.wantRun || !c.Busy(tc.target) {
				t.Fatalf("got %+v, want a pending operation with a run: %v", out, tc.wantRun)
			}
			if tc.wantRun {
				return
			}
			if out = c.Tick(quorumWait, wall, runners); len(out.Runs) > 0 || len(out.Events) != 1 || !out.Events[0].Withdrawn() {
				t.Errorf("after the wait for quorum, got %+v", out)
			}
		})
	}
}

func TestQuorumLossCancelsManualStorageFencing(t *testing.T) {
	for _, tc := range []struct {
		target              string
		storage, wantRecall bool
	}{{"n3", true, true}, {"n2", true, false}, {"n3", false, false}} {
		c := NewLog().Coordinator(ids("run"))
		c.Observe = func(string) Target { return Target{Unplanned: true} }
		req := Request{ID: "op", Target: tc.target, Action: "reboot", Client: "stonith_admin", Origin: "n1"}
		runners := []Runner{{Name: "n1"}, {Name: "n2"}}
		c.Start(0, wall, req, [][]Device{{{ID: "a", Unfences: tc.storage}}}, runners)
		c.Standing = func() Standing { return Minority }
		if got := c.RecallUnplanned(runners); len(got) > 0 != tc.wantRecall {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}

// This test checks how a new DC continues an "on" operation that a client requested from the former DC. The new DC
// may run a power switch. It must not run an unfencing device, because another partition might have fenced the
// target in the meantime.
func TestNewDCDoesNotContinueManualUnfencing(t *testing.T) {
	req := Request{ID: "op", Target: "n3", Action: "on", Client: "stonith_admin", Origin: "n3", Timeout: time.Minute}
	for _, unfences := range []bool{false, true} {
		log, levels := NewLog(), parseLevels("a")
		levels[0][0].Unfences = unfences
		log.Record(0, eventOf(req, StatePending))
		log.Began(0, Attempt{ID: "run", Op: "op", Node: "n2", Device: "a", Action: "on", Timeout: time.Minute})
		log.Lost("n2")
		adopt := log.Coordinator(ids("next")).Adopt
		out := adopt(0, wall, func(string, string) [][]Device { return levels }, time.Minute, []Runner{{Name: "n3"}})
		if ran := len(out.Runs) > 0; ran == unfences {
			t.Errorf("unfencing device %t: got %+v", unfences, out)
		}
	}
}
