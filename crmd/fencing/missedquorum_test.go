// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"testing"
	"time"
)

// This test checks that one missed quorum restarts a remote node's partly completed level even if that level is
// postponed. The second outlet times out, and the DC's successor may have restored the first one. The target's other
// level fails. The control case has no other level.
func TestPostponedLevelStartsOverAfterMissedQuorum(t *testing.T) {
	outlets := []Device{{ID: "a"}, {ID: "b"}}
	for title, levels := range map[string][][]Device{"control": {outlets}, "postponed": {outlets, {{ID: "bmc"}}}} {
		t.Run(title, func(t *testing.T) {
			log, runners := NewLog(), []Runner{{Name: "node1"}, {Name: "node2"}}
			c := log.Coordinator(ids("dc"))
			c.Observe = func(string) Target { return Target{IsRemote: true} }
			req := Request{ID: "off", Target: "far", Action: "off", Client: "stonith_admin", Origin: "node1", Timeout: time.Minute}
			out := c.Start(0, wall, req, levels, runners)
			out = c.Answered(time.Second, wall, Answer{ID: out.Runs[0].ID, OK: true}, runners)
			log.NoteMissedQuorum()
			out = c.Answered(time.Minute, wall, Answer{ID: out.Runs[0].ID, Cause: TimedOut}, runners)

			var switched []string
			for len(out.Runs) > 0 {
				r := out.Runs[0]
				works := r.Device.ID != "bmc"
				if works {
					switched = append(switched, r.Device.ID)
				}
				out = c.Answered(time.Minute, wall, Answer{ID: r.ID, OK: works}, runners)
			}
			if out.Events[0].State == StateSuccess && !slices.Contains(switched, "a") {
				t.Errorf("the fencing succeeded, but only the outlets %v were switched off after the missed quorum", switched)
			}
		})
	}
}

// This test checks that a level never succeeds if a quorum is missed between its two outlets, however often that happens.
func TestLevelFailsIfQuorumIsAlwaysMissedBetweenOutlets(t *testing.T) {
	for _, action := range []string{"off", "reboot"} {
		log, runners := NewLog(), []Runner{{Name: "node1"}}
		c := log.Coordinator(ids("dc"))
		c.Observe = func(string) Target { return Target{IsRemote: true} }
		req := Request{ID: "op", Target: "far", Action: action, Client: "stonith_admin", Origin: "node1", Timeout: time.Minute}
		out := c.Start(0, wall, req, [][]Device{{{ID: "a"}, {ID: "b"}}}, runners)
		var runs []string
		for len(out.Runs) > 0 && len(runs) < 20 {
			r := out.Runs[0]
			runs = append(runs, r.Device.ID+" "+r.Action)
			if r.Device.ID == "a" && r.Action == "off" {
				log.NoteMissedQuorum()
			}
			out = c.Answered(time.Second, wall, Answer{ID: r.ID, OK: true}, runners)
		}
		want := []string{"a off", "a off", "b off"}
		if action == "reboot" {
			want = append(want, "a on", "b on")
		}
		if !slices.Equal(runs, want) || len(out.Events) != 1 || out.Events[0].State != StateFailed {
			t.Errorf("%s: got the runs %q and the result %+v, want %q and a failure", action, runs, out.Events, want)
		}
	}
}

// This test checks that a DC also starts over if it adopts a level whose first outlet was switched off before a missed quorum.
func TestAdoptedLevelStartsOverAfterMissedQuorum(t *testing.T) {
	for isMissed, want := range map[bool]string{false: "b", true: "a"} {
		log := NewLog()
		log.Record(0, Event{ID: "op", Target: "far", Action: "off", Client: "stonith_admin", Origin: "node1", State: StatePending})
		log.Began(0, Attempt{ID: "run", Op: "op", Node: "node1", Device: "a", Target: "far", Action: "off", Timeout: time.Minute})
		log.Ended(Answer{ID: "run", Op: "op", OK: true})
		if isMissed {
			log.NoteMissedQuorum()
		}
		c := log.Coordinator(ids("dc"))
		c.Observe = func(string) Target { return Target{IsRemote: true} }
		levels := func(_, _ string) [][]Device { return [][]Device{{{ID: "a"}, {ID: "b"}}} }
		out := c.Adopt(time.Second, wall, levels, time.Minute, []Runner{{Name: "node1"}})
		if len(out.Runs) != 1 || out.Runs[0].Device.ID != want {
			t.Errorf("missed quorum: %t; got the runs %+v, want one of device %s", isMissed, out.Runs, want)
		}
	}
}
