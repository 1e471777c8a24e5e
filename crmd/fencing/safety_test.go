// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

func TestFencingLevelWithAnInvalidTargetPatternStillUsesAllItsDevices(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><fencing-topology>
<fencing-level id="l" index="1" target-pattern="(n)\1.*" devices="a,b"/></fencing-topology></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, level := range Levels(root, []Device{{ID: "a"}, {ID: "b"}, {ID: "c"}}, "nn1") {
		ids := ""
		for _, d := range level {
			ids += d.ID
		}
		got = append(got, ids)
	}
	if want := []string{"ab", "c"}; !slices.Equal(got, want) {
		t.Errorf("got the levels %q, want %q", got, want)
	}
}

func TestFencingCancelsPendingUnfencing(t *testing.T) {
	a, b := Device{ID: "a", Unfences: true}, Device{ID: "b", Unfences: true}
	runners := []Runner{{Name: "n2"}}
	c := NewLog().Coordinator(ids("run"))
	on := c.Start(0, time.Time{}, Request{ID: "1", Target: "n1", Action: "on", Client: Controller}, [][]Device{{a, b}}, runners)
	off := c.Start(0, time.Time{}, Request{ID: "2", Target: "n1", Action: "off"}, [][]Device{{b}}, runners)
	if len(off.Runs) > 0 {
		t.Fatalf("the fencing did not wait for the unfencing agent: %+v", off)
	}
	out := c.Answered(0, time.Time{}, Answer{ID: on.Runs[0].ID, OK: true}, runners)
	if len(out.Runs) != 1 || out.Runs[0].Action != "off" || len(out.Events) != 1 || !out.Events[0].Withdrawn() {
		t.Errorf("got %+v, want the end of the unfencing and the start of the fencing", out)
	}
}

func TestAutomaticUnfencingNeedsQuorum(t *testing.T) {
	log := NewLog()
	log.Record(0, Event{ID: "own", Action: "on", Client: Controller + ".1", State: StatePending})
	log.Record(0, Event{ID: "manual", Action: "on", Client: "stonith_admin", State: StatePending})
	log.Record(0, Event{ID: "reboot", Action: "reboot", Client: Controller + ".1", State: StatePending})
	for op, want := range map[string]bool{"own": true, "manual": false, "reboot": false, "unannounced": true} {
		if got := log.NeedsQuorum(op, Device{Unfences: true}); got != want {
			t.Errorf("NeedsQuorum(%q) = %t, want %t", op, got, want)
		}
	}
}
