// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks that a new DC stops retrying a fencing once the fencing is no longer needed. The fencing of n1
// was requested only because quorum was lost. A new DC takes over the operation, and the fence device then fails
// on n2. If quorum has returned by that time, the DC must not retry the device on n3.
func TestNewDCStopsRetryingFencingWhenQuorumReturns(t *testing.T) {
	for _, quorate := range []bool{false, true} {
		log := NewLog()
		log.Record(0, Event{ID: "op", Target: "n1", Action: "off", Client: Controller + ".2", Origin: "n2", State: StatePending})
		log.Began(0, Attempt{ID: "run", Op: "op", Node: "n2", Device: "a", Target: "n1", Action: "off", Timeout: time.Minute, IfNoQuorum: true})
		c := log.Coordinator(func() string { return "next" })
		c.Observe = func(string) Target { return Target{Quorate: quorate} }
		levels := func(string, string) [][]Device { return [][]Device{{{ID: "a"}}} }
		runners := []Runner{{Name: "n2"}, {Name: "n3"}}
		c.Adopt(time.Second, time.Time{}, levels, time.Minute, runners)
		out := c.Answered(2*time.Second, time.Time{}, Answer{ID: "run", Op: "op", Why: "failed"}, runners)
		if triesAgain := len(out.Runs) > 0; triesAgain == quorate {
			t.Errorf("with quorum %t, the coordinator returned %+v", quorate, out)
		}
	}
}
