// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"testing"
	"time"
)

// parseLevels turns "a,b c" into two levels.
func parseLevels(text string) [][]Device {
	var levels [][]Device
	for field := range strings.FieldsSeq(text) {
		var devices []Device
		for id := range strings.SplitSeq(field, ",") {
			devices = append(devices, Device{ID: id})
		}
		levels = append(levels, devices)
	}
	return levels
}

func TestNewDCCompletesInterruptedFencingLevel(t *testing.T) {
	for _, row := range []struct {
		name, action, levels string
		// The field "seen" holds the fence agent executions that the new DC's log contains. A trailing "!" marks an
		// execution that failed. The last execution in the list is still in progress.
		seen, want string
	}{
		{"level continues", "off", "a,b", "a:off", "b:off"},
		{"levels share a device", "off", "a,b b,c", "a:off! b:off", "c:off"},
		{"levels share a device in a reboot", "reboot", "a,b b,c", "a:off! b:off", "c:off b:on c:on"},
		{"first runs were missed", "off", "a,b c,b,d", "b:off", "a:off b:off"},
		{"level was removed", "off", "c", "a:off", "c:off"},
		{"level was removed in a reboot", "reboot", "c", "a:off", "c:reboot"},
		{"single device was removed", "reboot", "c", "a:reboot", ""},
		{"power is being restored", "reboot", "a,b", "a:on", "b:on"},
		{"power cannot be restored", "reboot", "a,b", "a:off b:off a:on! b:on", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			log, runners := NewLog(), []Runner{{Name: "node1"}}
			log.Record(0, Event{ID: "op", Target: "node3", Action: row.action, State: StatePending})
			var last string
			for run := range strings.FieldsSeq(row.seen) {
				if last != "" {
					log.Ended(Answer{ID: last, OK: !strings.HasSuffix(last, "!")})
				}
				last = run
				device, action, _ := strings.Cut(strings.TrimSuffix(run, "!"), ":")
				log.Began(0, Attempt{ID: run, Op: "op", Node: "node1", Device: device, Action: action, Timeout: time.Minute})
			}
			c := log.Coordinator(func() string { return "new" })
			levels := func(string, string) [][]Device { return parseLevels(row.levels) }
			c.Adopt(time.Second, time.Time{}, levels, time.Minute, runners)

			var got []string
			out := c.Answered(time.Second, time.Time{}, Answer{ID: last, OK: true}, runners)
			for len(out.Runs) > 0 {
				got = append(got, out.Runs[0].Device.ID+":"+out.Runs[0].Action)
				out = c.Answered(time.Second, time.Time{}, Answer{ID: "new", OK: true}, runners)
			}
			if strings.Join(got, " ") != row.want || len(out.Events) != 1 || out.Events[0].State != StateSuccess {
				t.Errorf("ran %q, want %q; events: %+v", got, row.want, out.Events)
			}
		})
	}
}
