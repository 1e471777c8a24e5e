// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that an unfencing waits for a fence agent that might still be running "off" on a lost node.
// Otherwise the agent could revoke the target's storage access after the unfencing, and a cluster member would
// lose its disks.
func TestUnfencingWaitsForFencingAgentOnLostNode(t *testing.T) {
	for _, answers := range []bool{false, true} {
		log, runners := NewLog(), []Runner{{Name: "node1"}, {Name: "node2"}}
		s := &script{log: log, c: log.Coordinator(ids("dc"))}
		levels := [][]Device{{{ID: "disk", Unfences: true}}}
		req := Request{ID: "off", Target: "far", Action: "reboot", Client: Controller + ".2", Origin: "node2", Timeout: time.Minute}
		s.show(s.c.Start(0, wall, req, levels, runners))
		runners = runners[1:]
		log.Lost("node1")
		s.show(s.c.Lost(0, wall, "node1", runners))
		done := Answer{ID: "dc.2", Op: "off", OK: true}
		log.Ended(done)
		s.show(s.c.Answered(0, wall, done, runners))

		now := 20 * time.Second
		req.ID, req.Action = "on", "on"
		if out := s.c.Start(now, wall, req, levels, runners); len(out.Runs) > 0 {
			t.Fatalf("the target is unfenced while node1 may still cut it off: %+v", out.Runs)
		}
		if answers {
			log.Ended(Answer{ID: "dc.1", Op: "off", OK: true})
		} else {
			now = time.Minute + AnswerGrace
		}
		if out := s.c.Tick(now+recheckInterval, wall, runners); len(out.Runs) != 1 {
			t.Errorf("got the runs %+v after the agent has ended, want the unfencing", out.Runs)
		}
	}
}
