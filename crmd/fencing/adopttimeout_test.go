// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strconv"
	"testing"
	"time"
)

func newCountingCoordinator(l *Log) *Coordinator {
	runs := 0
	return l.Coordinator(func() string { runs++; return strconv.Itoa(runs) })
}

// This test checks that a new DC applies the timeout that the client requested. The client allows five minutes per
// device, and the DC changes while the first device is running. The second device must still get five minutes.
func TestNewDCHonorsRequestedTimeout(t *testing.T) {
	for title, changesDC := range map[string]bool{"control": false, "new DC": true} {
		t.Run(title, func(t *testing.T) {
			l := NewLog()
			c := newCountingCoordinator(l)
			levels, runners := [][]Device{{{ID: "a"}, {ID: "b"}}}, []Runner{{Name: "n1"}, {Name: "n2"}}
			req := Request{ID: "op", Target: "n3", Action: "off", Client: "stonith_admin", Origin: "n2", Timeout: 5 * time.Minute}
			out := c.Start(0, time.Time{}, req, levels, runners)
			r := out.Runs[0]
			l.Record(0, out.Events[0])
			l.Began(0, Attempt{ID: r.ID, Op: r.Op, Node: r.Node, Device: r.Device.ID, Target: r.Target, Action: r.Action, Timeout: r.Timeout})
			if changesDC {
				c = l.Coordinator(func() string { return "next" })
				c.Adopt(time.Second, time.Time{}, func(_, _ string) [][]Device { return levels }, time.Minute, runners)
				c.Start(time.Second, time.Time{}, req, levels, runners) // The client's node repeats the request.
			}
			next := c.Answered(2*time.Minute, time.Time{}, Answer{ID: r.ID, OK: true}, runners).Runs[0]
			if next.Timeout != req.Timeout {
				t.Errorf("device %s gets %v, want %v", next.Device.ID, next.Timeout, req.Timeout)
			}
		})
	}
}
