// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// This test checks the conditions under which a new DC accepts the success of a fence device. The former DC
// started the device, but did not finish the operation. The success counts only if the device is alone in its
// fencing level. In addition, the new DC must know that the target did not reboot before the device acted.
func TestNewDCAcceptsOnlyConclusiveFencingResults(t *testing.T) {
	a, b := Device{ID: "a"}, Device{ID: "b"}
	tests := []struct {
		name                 string
		level                []Device
		aimedAt, boot        string
		upSince              time.Duration
		answeredEarly, fails bool
		heard, counts        bool
	}{
		{name: "whole level", level: []Device{a}, aimedAt: "1", boot: "1", counts: true},
		{name: "part of a level", level: []Device{a, b}, aimedAt: "1", boot: "1"},
		{name: "fabric device", level: []Device{{ID: "a", Unfences: true}}, aimedAt: "1", boot: "1"},
		{name: "later boot", level: []Device{a}, aimedAt: "1", boot: "2"},
		{name: "boot that predates the run", level: []Device{a}, aimedAt: "1", boot: "2", upSince: -time.Second, counts: true},
		{name: "boot after the run began", level: []Device{a}, aimedAt: "1", boot: "2", upSince: time.Millisecond},
		{name: "unknown boot", level: []Device{a}},
		{name: "earlier answer", level: []Device{a}, aimedAt: "1", boot: "1", answeredEarly: true, counts: true},
		{name: "earlier failure", level: []Device{a}, aimedAt: "1", boot: "1", answeredEarly: true, fails: true},
		{name: "heard since the answer", level: []Device{a}, aimedAt: "1", boot: "1", answeredEarly: true, heard: true},
		{name: "heard before the answer", level: []Device{a}, aimedAt: "1", boot: "1", heard: true, counts: true},
		{name: "failure", level: []Device{a}, aimedAt: "1", boot: "1", fails: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			log, answer := NewLog(), Answer{ID: "run", Op: "op", OK: !tt.fails}
			log.Record(0, Event{
				ID: "op", Target: "n1", Action: "off", Client: Controller, State: StatePending, BootID: tt.aimedAt,
			})
			log.Began(0, Attempt{ID: "run", Op: "op", Node: "n2", Device: "a", Target: "n1", Action: "off", Timeout: time.Minute})
			log.Merge(time.Time{}, nil)
			if tt.answeredEarly {
				log.Ended(answer)
			}
			if tt.heard {
				log.Outdate("n1")
			}
			c := log.Coordinator(func() string { return "next" })
			c.Observe = func(string) Target {
				return Target{BootID: tt.boot, UpSince: tt.upSince, HasUpSince: tt.upSince != 0}
			}
			levels := func(string, string) [][]Device { return [][]Device{tt.level} }
			runners := []Runner{{Name: "n2"}, {Name: "n3"}}
			out := c.Adopt(time.Second, time.Time{}, levels, time.Minute, runners)
			if !tt.answeredEarly {
				if len(out.Runs)+len(out.Events) > 0 {
					t.Fatalf("Adopt returned %+v, want nothing", out)
				}
				out = c.Answered(2*time.Second, time.Time{}, answer, runners)
			}
			counts := len(out.Events) > 0 && out.Events[0].State == StateSuccess
			if counts != tt.counts || len(out.Runs) > 0 || c.Busy("n1") {
				t.Errorf("the coordinator returned %+v, want success %t and an end without another run", out, tt.counts)
			}
		})
	}
}
