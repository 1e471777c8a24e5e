// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

func TestNewDCAppliesResultToAllMergedRequests(t *testing.T) {
	for _, first := range []string{Controller + ".1", "stonith_admin"} {
		t.Run(first, func(t *testing.T) {
			log, runners := NewLog(), []Runner{{Name: "node1"}, {Name: "node2"}}
			s := &script{log: log, c: log.Coordinator(ids("old"))}
			levels := func(string, string) [][]Device { return parseLevels("a") }
			req := Request{ID: "first", Target: "far", Action: "reboot", Client: first, Origin: "node2", Timeout: time.Minute}
			s.show(s.c.Start(0, wall, req, levels("", ""), runners))
			req.ID, req.Client = "second", "stonith_admin"
			s.show(s.c.Start(0, wall, req, levels("", ""), runners))
			log.Ended(Answer{ID: "old.1", Op: "first", OK: true})

			s.c = log.Coordinator(ids("new"))
			s.show(s.c.Adopt(time.Second, wall, levels, time.Minute, runners))
			// Send the second request again, as the client's node does after a change of the DC.
			if out := s.c.Start(time.Second, wall, req, levels("", ""), runners); len(out.Runs) > 0 {
				t.Errorf("the target is rebooted a second time: %+v", out.Runs)
			}
			if e, _ := log.resultOf("second"); e.State != StateSuccess {
				t.Errorf("the second request has the result %+v, want a success", e)
			}
		})
	}
}
