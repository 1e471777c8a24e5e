// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/cockroachdb/datadriven"

	"github.com/quorate/quorate/cib/document"
)

// A script simulates the cluster around a coordinator. Whatever the DC sends reaches the log at once.
//
// A test file can use the following commands. "cib" sets the configuration, and "devices" and "levels" print parts
// of the configuration. "fence", "ran", "lost" and "tick" call the coordinator. "successor" replaces the
// coordinator with the coordinator of a new DC. "merge" adds the history of another DC to the log, and "history"
// prints the log.
type script struct {
	log     *Log
	c       *Coordinator
	root    *etree.Element
	now     time.Duration
	runners []Runner
}

var wall = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// ids returns a function that generates the run IDs of one coordinator.
func ids(prefix string) func() string {
	n := 0
	return func() string { n++; return fmt.Sprintf("%s.%d", prefix, n) }
}

func TestFencingCoordinatorBehavesAsScripted(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		log := NewLog()
		s := &script{log: log, c: log.Coordinator(ids("dc")), runners: []Runner{{Name: "node1"}, {Name: "node2"}, {Name: "node3"}}}
		datadriven.RunTest(t, path, s.run)
	})
}

func (s *script) run(t *testing.T, d *datadriven.TestData) string {
	var b strings.Builder
	switch d.Cmd {
	case "cib":
		var err error
		if s.root, err = document.Parse([]byte(d.Input)); err != nil {
			t.Fatal(err)
		}
	case "devices":
		for _, dev := range Registered(s.root, wall, "") {
			fmt.Fprintf(&b, "%s %s params=%v banned=%v active=%v\n", dev.ID, dev.Agent, dev.Params, dev.Banned, dev.Active)
		}
	case "levels":
		for i, l := range s.levels("off", arg(t, d, "target")) {
			fmt.Fprintf(&b, "%d:", i+1)
			for _, dev := range l {
				fmt.Fprintf(&b, " %s", dev.ID)
			}
			b.WriteByte('\n')
		}
	case "at":
		s.now, _ = time.ParseDuration(arg(t, d, "t"))
	case "runners":
		s.runners = nil
		for _, a := range d.CmdArgs {
			r := Runner{Name: a.Key}
			if len(a.Vals) > 0 {
				r.Born, _ = time.ParseDuration(a.Vals[0])
			}
			s.runners = append(s.runners, r)
		}
	case "pause":
		wait, failed := s.log.Pause(s.now, "off", arg(t, d, "target"))
		fmt.Fprintf(&b, "wait %v after %d failures, busy %v\n", wait, failed, s.c.Busy(arg(t, d, "target")))
	case "history":
		for _, e := range s.log.History("*") {
			fmt.Fprintf(&b, "%s %s of %s by %s with %s: %s %s\n", e.ID, e.Action, e.Target, e.Delegate, e.Device, e.State, e.Why)
		}
	case "merge":
		var list []Event
		for id := range strings.FieldsSeq(d.Input) {
			list = append(list, Event{ID: id, Target: "node9", State: StateSuccess})
		}
		s.log.Merge(wall, list)
	default:
		return s.step(t, d)
	}
	return b.String()
}

// step runs a command that drives the coordinator.
func (s *script) step(t *testing.T, d *datadriven.TestData) string {
	switch d.Cmd {
	case "fence":
		req := Request{ID: arg(t, d, "id"), Target: arg(t, d, "target"), Action: "reboot", Client: "crmd", Origin: "node1", Timeout: time.Minute}
		d.MaybeScanArgs(t, "action", &req.Action)
		d.MaybeScanArgs(t, "client", &req.Client)
		if d.HasArg("delay") {
			req.Delay, _ = time.ParseDuration(arg(t, d, "delay"))
		}
		return s.show(s.c.Start(s.now, wall, req, s.levels(req.Action, req.Target), s.runners))
	case "ran":
		a := Answer{ID: arg(t, d, "id")}
		d.MaybeScanArgs(t, "why", &a.Why)
		for _, c := range []Cause{TimedOut, NotItsTarget, OnTargetOnly} {
			if d.HasArg(strings.ReplaceAll(string(c), " ", "-")) {
				a.Cause = c
			}
		}
		a.OK = a.Why == "" && a.Cause == ""
		s.log.Ended(a)
		if d.HasArg("unheard") {
			return ""
		}
		return s.show(s.c.Answered(s.now, wall, a, s.runners))
	case "lost":
		s.log.Lost(arg(t, d, "node"))
		return s.show(s.c.Lost(s.now, wall, arg(t, d, "node"), s.runners))
	case "tick":
		return s.show(s.c.Tick(s.now, wall, s.runners))
	case "successor":
		s.c = s.log.Coordinator(ids(arg(t, d, "prefix")))
		return s.show(s.c.Adopt(s.now, wall, s.levels, time.Minute, s.runners))
	}
	return "unknown command\n"
}

func (s *script) levels(action, target string) [][]Device {
	return LevelsTo(action, s.root, Registered(s.root, wall, ""), target)
}

func arg(t *testing.T, d *datadriven.TestData, name string) string {
	t.Helper()
	var v string
	d.ScanArgs(t, name, &v)
	return v
}

// show prints the output of the coordinator and records it in the log.
func (s *script) show(out Output) string {
	var b strings.Builder
	for _, r := range out.Runs {
		fmt.Fprintf(&b, "run %s of %s: %s %s with %s on %s, timeout %v, delay %v to %v\n",
			r.ID, r.Op, r.Action, r.Target, r.Device.ID, r.Node, r.Timeout, r.DelayBase, r.DelayLimit)
		s.log.Began(s.now, Attempt{
			ID: r.ID, Op: r.Op, Node: r.Node, Device: r.Device.ID, Target: r.Target, Action: r.Action, Timeout: r.Timeout, Delay: r.DelayLimit,
			Digest: r.Digest,
		})
	}
	for _, e := range out.Events {
		back := ""
		if e.Back {
			back = "(back already)"
		}
		if e.Cause != "" {
			back = " (" + e.Cause + ")"
		}
		fmt.Fprintf(&b, "event %s %s of %s: %s %s%s\n", e.ID, e.Action, e.Target, e.State, e.Why, back)
		s.log.Record(s.now, e)
	}
	return b.String()
}

func TestHistoryIsBounded(t *testing.T) {
	c := NewLog()
	for i := range 3 * MaxHistory {
		c.Record(0, Event{ID: fmt.Sprint(i), Target: "n", State: StateSuccess})
	}
	if got := c.History(""); len(got) != MaxHistory || got[0].ID != fmt.Sprint(3*MaxHistory-1) {
		t.Errorf("%d events, newest %s", len(got), got[0].ID)
	}
	c.Clear("n")
	if got := c.History("*"); len(got) != 0 {
		t.Errorf("%d events after clearing", len(got))
	}
}

func TestFinishedOperationStaysFinished(t *testing.T) {
	c := NewLog()
	c.Record(0, Event{ID: "a", State: StateSuccess})
	if c.Record(0, Event{ID: "a", State: StatePending}) || c.Record(0, Event{ID: "a", State: StateFailed}) {
		t.Error("a result was overwritten")
	}
}
