// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"testing"
	"time"
)

// succeedAll reports success for every device that the coordinator runs, in the order in which the devices were
// started. It returns the runs as "DEVICE:ACTION".
func succeedAll(c *Coordinator, runs []Run, runners []Runner) (done []string) {
	for ; len(runs) > 0; runs = runs[1:] {
		done = append(done, runs[0].Device.ID+":"+runs[0].Action)
		runs = append(runs, c.Answered(0, time.Time{}, Answer{ID: runs[0].ID, OK: true}, runners).Runs...)
	}
	return done
}

func TestRebootDoesNotUndoLaterPowerOff(t *testing.T) {
	levels, runners := parseLevels("a,b"), []Runner{{Name: "n2"}}
	c := NewLog().Coordinator(ids("run"))
	runs := c.Start(0, time.Time{}, Request{ID: "1", Target: "n1", Action: "reboot", Client: Controller + ".2"}, levels, runners).Runs
	runs = append(runs, c.Start(0, time.Time{}, Request{ID: "2", Target: "n1", Action: "off"}, levels, runners).Runs...)
	last := map[byte]string{}
	done := succeedAll(c, runs, runners)
	for _, run := range done {
		last[run[0]] = run
	}
	if last['a'] != "a:off" || last['b'] != "b:off" {
		t.Errorf("the runs %q leave the machine with power", done)
	}
}

func TestManualPowerOnDoesNotReplaceUnfencing(t *testing.T) {
	levels, runners := [][]Device{{{ID: "ipmi"}}, {{ID: "disk", Unfences: true}}}, []Runner{{Name: "n2"}}
	for client, want := range map[string][]string{"stonith_admin": {"ipmi:on", "disk:on"}, Controller + ".1": {"disk:on"}} {
		c := NewLog().Coordinator(ids("run"))
		runs := c.Start(0, time.Time{}, Request{ID: "1", Target: "n1", Action: "on", Client: client}, levels, runners).Runs
		own := Request{ID: "2", Target: "n1", Action: "on", Client: Controller + ".2"}
		runs = append(runs, c.Start(0, time.Time{}, own, levels, runners).Runs...)
		if got := succeedAll(c, runs, runners); !slices.Equal(got, want) {
			t.Errorf("after a request of %s: ran %q, want %q", client, got, want)
		}
	}
}

func TestRetriedRebootDoesNotUndoLaterPowerOff(t *testing.T) {
	for _, actions := range [][]string{{"reboot", "off"}, {"off", "reboot", "off"}} {
		device := Device{ID: "a"}
		device.Options.ActionLimit = -1
		levels, runners := [][]Device{{device}}, []Runner{{Name: "n2"}, {Name: "n3"}}
		c, newID := NewLog().Coordinator(ids("run")), ids("op")
		var runs []Run
		for _, action := range actions {
			runs = append(runs, c.Start(0, time.Time{}, Request{ID: newID(), Target: "n1", Action: action}, levels, runners).Runs...)
		}
		at := slices.IndexFunc(runs, func(r Run) bool { return r.Action == "reboot" })
		retry := c.Answered(0, time.Time{}, Answer{ID: runs[at].ID, Why: "no route"}, runners).Runs
		done := succeedAll(c, append(slices.Delete(runs, at, at+1), retry...), runners)
		if done[len(done)-1] != "a:off" || c.Busy("n1") {
			t.Errorf("after the requests %q, the runs %q leave the machine with power", actions, done)
		}
	}
}
