// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"testing"
)

func TestOrderOfAttempts(t *testing.T) {
	a, b, watchdog := Device{ID: "a"}, Device{ID: "b"}, Device{ID: "w", Agent: WatchdogAgent}
	on := func(node string) map[string]bool { return map[string]bool{node: true} }
	for name, tc := range map[string]struct {
		action   string
		levels   [][]Device
		timesOut string // the device that times out; the others fail at once
		want     string
	}{
		"each level before any repetition": {"off", [][]Device{{a}, {b}}, "", "a@n1 b@n1 a@n2 b@n2"},
		"a timeout postpones its level":    {"off", [][]Device{{a}, {b}}, "a", "a@n1 b@n1 b@n2 a@n2"},
		"the watchdog is last":             {"off", [][]Device{{watchdog}, {a}}, "", "a@n1 a@n2 w@n1 w@n2"},
		"the device's node is first":       {"off", [][]Device{{{ID: "a", Active: on("n2")}}}, "", "a@n2 a@n1"},
		"one node runs a whole level":      {"off", [][]Device{{a, {ID: "b", Banned: on("n1")}}}, "", "a+b@n2"},
		"the target is the last resort": {
			"off", [][]Device{{{ID: "a", Banned: on("n1")}, {ID: "b", Banned: on("n2")}}}, "", "a+b@n3",
		},
		"unfencing uses all of its devices": {
			"on", [][]Device{{a}, {{ID: "x", Unfences: true}}, {{ID: "y", Unfences: true, OnTarget: true}}}, "", "x+y@n3",
		},
	} {
		var attempts Attempts
		var got []string
		for range 10 {
			level, runner := attempts.Next(Request{Target: "n3", Action: tc.action}, tc.levels, []string{"n3", "n1", "n2"})
			if level == nil {
				break
			}
			got = append(got, strings.Join(IDs(level), "+")+"@"+runner)
			s := Status{Job: Job{Devices: IDs(level)}, Phase: Failed}
			if level[0].ID == tc.timesOut {
				s.Cause = TimedOut
			}
			attempts.Failed(s, runner)
		}
		if text := strings.Join(got, " "); text != tc.want {
			t.Errorf("%s: tried %q, want %q", name, text, tc.want)
		}
	}
}

func TestErrorOfADeviceThatRanIsReported(t *testing.T) {
	var a Attempts
	a.Failed(Status{Why: "login denied"}, "n1")
	a.Failed(Status{Why: "not installed", Cause: NoDevice}, "n2")
	if a.Why != "login denied" || a.Cause != "" {
		t.Errorf("the failure is %q with the cause %q", a.Why, a.Cause)
	}
}
