// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

// This test checks which devices run if the fencing levels are reconfigured while the first device is running. The
// device named "broken" fails, and all other devices succeed.
func TestFencingInProgressAdaptsToTopologyChange(t *testing.T) {
	parse := func(text string) (levels [][]Device) {
		for level := range strings.FieldsSeq(text) {
			var devices []Device
			for id := range strings.SplitSeq(level, ",") {
				devices = append(devices, Device{ID: id})
			}
			levels = append(levels, devices)
		}
		return levels
	}
	for _, tc := range []struct{ before, after, want string }{
		{"broken a b", "broken a b", "broken:reboot a:reboot success"},
		{"broken a b", "broken a,b", "broken:reboot a:off b:off a:on b:on success"},
		{"broken a", "broken", "broken:reboot failed"},
		{"a b", "a,b", "a:reboot a:off b:off a:on b:on success"},
		{"a,b", "a,b,c", "a:off a:off b:off c:off a:on b:on c:on success"},
		{"a,b", "a b", "a:off b:off a:on b:on success"},
		{"a", "b", "a:reboot failed"},
		{"a", "", "a:reboot failed"},
	} {
		var got []string
		c := new(Log).Coordinator(func() string { return strconv.Itoa(len(got)) })
		levels, runners := parse(tc.before), []Runner{{Name: "n1"}}
		c.LevelsOf = func(string) ([][]Device, bool) { return levels, true }
		out := c.Start(0, time.Time{}, Request{ID: "op", Target: "n2", Action: "reboot", Timeout: time.Minute}, levels, runners)
		levels = parse(tc.after)
		for len(out.Runs) > 0 && len(got) < 10 {
			r := out.Runs[0]
			got = append(got, r.Device.ID+":"+r.Action)
			out = c.Answered(0, time.Time{}, Answer{ID: r.ID, OK: r.Device.ID != "broken"}, runners)
		}
		for _, e := range out.Events {
			got = append(got, e.State)
		}
		if text := strings.Join(got, " "); text != tc.want {
			t.Errorf("levels changed from %q to %q: got %q, want %q", tc.before, tc.after, text, tc.want)
		}
	}
}

func TestDeviceChangeRestartsFencingLevel(t *testing.T) {
	a, b := Device{ID: "a", Params: map[string]string{"plug": "4"}}, Device{ID: "b"}
	for _, tc := range []struct {
		during int // the step during which the configuration changes
		after  [][]Device
		want   string
	}{
		{0, [][]Device{{a, b}}, "a:off a:off b:off a:on b:on"},
		{1, [][]Device{{a, b}}, "a:off b:off a:off b:off a:on b:on"},
		{2, [][]Device{{a, b}}, "a:off b:off a:on b:on"},
		{0, [][]Device{{a}}, "a:off a:off b:off a:on b:on"},
		{0, [][]Device{{a}, {b, a}, {a, b}}, "a:off a:off b:off a:on b:on"},
	} {
		var got []string
		c := new(Log).Coordinator(func() string { return strconv.Itoa(len(got)) })
		levels, runners := [][]Device{{{ID: "a"}, {ID: "b"}}}, []Runner{{Name: "n1"}}
		c.LevelsOf = func(string) ([][]Device, bool) { return levels, true }
		out := c.Start(0, time.Time{}, Request{ID: "op", Target: "n2", Action: "reboot", Timeout: time.Minute}, levels, runners)
		for len(out.Runs) > 0 && len(got) < 10 {
			if len(got) == tc.during {
				levels = tc.after
			}
			r := out.Runs[0]
			got = append(got, r.Device.ID+":"+r.Action)
			out = c.Answered(0, time.Time{}, Answer{ID: r.ID, OK: true}, runners)
		}
		if text := strings.Join(got, " "); text != tc.want {
			t.Errorf("change during step %d: got %q, want %q", tc.during, text, tc.want)
		}
	}
}

func TestFencingIsRepeatedIfPlugIsReconfigured(t *testing.T) {
	withPlug := func(plug string) [][]Device { return [][]Device{{{ID: "a", Params: map[string]string{"plug": plug}}}} }
	var got []string
	c := new(Log).Coordinator(func() string { return strconv.Itoa(len(got)) })
	levels, runners := withPlug("4"), []Runner{{Name: "n1"}}
	c.LevelsOf = func(string) ([][]Device, bool) { return levels, true }
	out := c.Start(0, time.Time{}, Request{ID: "op", Target: "n2", Action: "reboot", Timeout: time.Minute}, levels, runners)
	levels = withPlug("2")
	for len(out.Runs) > 0 && len(got) < 10 {
		got = append(got, out.Runs[0].Device.Params["plug"])
		out = c.Answered(0, time.Time{}, Answer{ID: out.Runs[0].ID, OK: true}, runners)
	}
	if text := strings.Join(got, " "); text != "4 2" {
		t.Errorf("the device switched the outlets %q, want 4 and then 2", text)
	}
}

func TestFencingWaitsWhileConfigurationIsOutdated(t *testing.T) {
	a, b := Device{ID: "a"}, Device{ID: "b"}
	for title, arrives := range map[string]bool{"the change arrives": true, "the change stays away": false} {
		levels, runners, isOutdated := [][]Device{{a}}, []Runner{{Name: "n1"}}, false
		c := new(Log).Coordinator(func() string { return "run" })
		c.LevelsOf = func(string) ([][]Device, bool) { return levels, true }
		c.IsOutdated = func() bool { return isOutdated }
		c.Start(0, time.Time{}, Request{ID: "op", Target: "n2", Action: "off", Timeout: time.Minute}, levels, runners)
		isOutdated = true
		if out := c.Answered(0, time.Time{}, Answer{ID: "run", OK: true}, runners); len(out.Events)+len(out.Runs) > 0 {
			t.Fatalf("%s: the operation continued with an outdated level: %+v", title, out)
		}
		if _, ok := c.Deadline(); !ok {
			t.Fatalf("%s: the wait has no deadline", title)
		}
		if arrives {
			levels, isOutdated = [][]Device{{a, b}}, false
		}
		out := c.Tick(maxConfigWait, time.Time{}, runners)
		continues := len(out.Runs) == 1 && len(out.Events) == 0
		fails := len(out.Runs) == 0 && len(out.Events) == 1 && out.Events[0].State == StateFailed
		if continues != arrives || fails == arrives {
			t.Errorf("%s: got %+v", title, out)
		}
	}
}
