// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a new DC completes a reboot by running the "on" steps on the node that
// ran the "off" steps. Under the former DC, node2 switched off the first of two power strips.
// The new DC, node1, cannot reach the strips, so its fence agents time out. In the control
// case, those agents fail at once instead.
func TestNewDCRestoresPowerThroughTheSameNode(t *testing.T) {
	for title, cause := range map[string]Cause{"control": "", "timeout": TimedOut} {
		t.Run(title, func(t *testing.T) {
			log, runners := NewLog(), []Runner{{Name: "node1"}, {Name: "node2"}}
			log.Record(0, Event{ID: "op", Target: "node3", Action: "reboot", Client: Controller + ".4", State: StatePending})
			log.Began(0, Attempt{ID: "run", Op: "op", Node: "node2", Device: "a", Target: "node3", Action: "off", Timeout: time.Minute})
			c := log.Coordinator(ids("dc"))
			c.Adopt(0, wall, func(string, string) [][]Device { return [][]Device{{{ID: "a"}, {ID: "b"}}} }, time.Minute, runners)
			out := c.Answered(0, wall, Answer{ID: "run", OK: true}, runners)
			isOff := map[string]bool{"a": true}
			for len(out.Runs) > 0 {
				run := out.Runs[0]
				answer := Answer{ID: run.ID, Why: "the device is unreachable", Cause: cause}
				if run.Node == "node2" {
					answer, isOff[run.Device.ID] = Answer{ID: run.ID, OK: true}, run.Action == "off"
				}
				out = c.Answered(0, wall, answer, runners)
			}
			if len(out.Events) != 1 || out.Events[0].State != StateSuccess {
				t.Fatalf("got the results %v, want one success", out.Events)
			}
			if isOff["a"] || isOff["b"] {
				t.Errorf("the reboot has succeeded, but these outlets are still off: %v", isOff)
			}
		})
	}
}
