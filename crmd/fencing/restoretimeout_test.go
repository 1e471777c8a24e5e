// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a reboot restores the power if the DC cannot reach the two power
// strips, but another node can. The fence agents on the DC time out. In the control case,
// those agents fail at once instead.
func TestOtherNodeRestoresPowerAfterTimeout(t *testing.T) {
	for title, cause := range map[string]Cause{"control": "", "timeout": TimedOut} {
		t.Run(title, func(t *testing.T) {
			c, runners := NewLog().Coordinator(ids("dc")), []Runner{{Name: "node1"}, {Name: "node2"}}
			req := Request{ID: "op", Target: "node3", Action: "reboot", Client: Controller, Origin: "node1", Timeout: time.Minute}
			out := c.Start(0, wall, req, [][]Device{{{ID: "a"}, {ID: "b"}}}, runners)
			isOff := map[string]bool{}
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
