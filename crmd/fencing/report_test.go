// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"
)

// A reportCase is a test fixture in which node n2 tells the DC that it is running a fence device against n1.
type reportCase struct {
	log     *Log
	report  RunReport
	level   []Device
	target  Target
	runners []Runner
}

func newReportCase() *reportCase {
	return &reportCase{
		log: NewLog(),
		report: RunReport{
			ID: "run", Op: "op", Device: "a", Target: "n1", Action: "reboot",
			Client: "stonith_admin", Origin: "n3", Requested: "reboot", BootID: "1", Left: time.Minute,
		},
		level:   []Device{{ID: "a"}},
		target:  Target{BootID: "1"},
		runners: []Runner{{Name: "n2"}, {Name: "n3"}},
	}
}

func (r *reportCase) levels(string, string) [][]Device { return [][]Device{r.level} }

func (r *reportCase) coordinator() *Coordinator {
	c := r.log.Coordinator(ids("dc"))
	c.Observe = func(string) Target { return r.target }
	return c
}

func TestDCAcceptsOnlyConclusiveFencingReports(t *testing.T) {
	ended := func(e Event) func(*reportCase) {
		return func(r *reportCase) {
			e.ID, e.Target, e.State = "op", "n1", StateFailed
			r.log.Record(0, e)
		}
	}
	for _, tt := range []struct {
		name          string
		before, after func(*reportCase) // run before and after the report arrives
		counts        bool
	}{
		{name: "unknown operation", counts: true},
		{name: "operation that has failed in another partition", before: ended(Event{}), counts: true},
		{name: "operation that was announced as abandoned", before: ended(Event{Abandoned: true}), counts: true},
		{name: "earlier success", before: func(r *reportCase) { r.report.Succeeded = true }, counts: true},
		{
			name:   "quorum view arrives after the vote",
			before: func(r *reportCase) { r.report.Succeeded = true },
			after:  func(r *reportCase) { r.log.NoteMissedQuorum() },
			counts: true,
		},
		{
			name:   "members join after the vote",
			before: func(r *reportCase) { r.report.Succeeded = true },
			after:  func(r *reportCase) { r.log.Outdate("") },
		},
		{name: "no boot ID", before: func(r *reportCase) { r.report.BootID = "" }},
		{name: "later boot", before: func(r *reportCase) { r.target = Target{BootID: "2", HasUpSince: true} }},
		{name: "part of a level", before: func(r *reportCase) { r.level = []Device{{ID: "a"}, {ID: "b"}} }},
		{name: "fabric device", before: func(r *reportCase) { r.level[0].Unfences = true }},
		{name: "unknown request", before: func(r *reportCase) { r.report.Requested = "" }},
		{name: "node has left", after: func(r *reportCase) { r.log.Lost("n2") }},
		{name: "node no longer lists the run", after: func(r *reportCase) { r.log.Reported(0, "n2", nil) }},
		{name: "failure", after: func(r *reportCase) { r.log.Ended(Answer{ID: "run"}) }},
		{name: "target heard after the success", after: func(r *reportCase) {
			r.log.Ended(Answer{ID: "run", OK: true})
			r.log.Outdate("n1")
		}},
		{name: "target is a member after the success", before: func(r *reportCase) {
			r.report.Succeeded, r.runners = true, append(r.runners, Runner{Name: "n1"})
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newReportCase()
			if tt.before != nil {
				tt.before(r)
			}
			r.log.Reported(0, "n2", []RunReport{r.report})
			if tt.after != nil {
				tt.after(r)
			}
			c := r.coordinator()
			adopted := c.Adopt(0, wall, r.levels, time.Minute, r.runners)
			answered := c.Answered(time.Second, wall, Answer{ID: "run", OK: true}, r.runners)
			counts := false
			for _, e := range append(adopted.Events, answered.Events...) {
				counts = r.log.Record(time.Second, e) && e.State == StateSuccess && !e.Back && e.BootID == "1"
			}
			if counts != tt.counts || len(adopted.Runs)+len(answered.Runs) > 0 {
				t.Errorf("got %+v and %+v, want success %t and no run", adopted, answered, tt.counts)
			}
		})
	}
}

// This test checks how the DC handles two concurrent device runs against the same target. The DC is waiting for a
// run that it ordered itself, and node n2 reports a second run, which succeeds. Normally the DC must accept that
// success. The DC must reject the success if the run on n2 applies to an earlier boot of the target, or if the DC
// is switching the target on.
func TestDCAcceptsConcurrentFencingByAPeer(t *testing.T) {
	for _, tt := range []struct {
		name, id, action string // id and action describe the DC's own operation
		boot             string // the target's boot ID in the report
		want             string // the ID of the operation that succeeds, or "" for none
	}{
		{name: "same operation", id: "op", action: "reboot", boot: "1", want: "run"},
		{name: "other operation", id: "own", action: "reboot", boot: "1", want: "op"},
		{name: "earlier boot", id: "op", action: "reboot", boot: "0"},
		{name: "target is being switched on", id: "own", action: "on", boot: "1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newReportCase()
			r.report.BootID = tt.boot
			c := r.coordinator()
			c.Start(0, wall, Request{ID: tt.id, Target: "n1", Action: tt.action, BootID: "1"}, r.levels("", ""), r.runners)
			for range 2 { // A second election must not adopt the run again.
				r.log.Reported(0, "n2", []RunReport{r.report})
				c.Reconcile(0, wall, r.levels, time.Minute, r.runners)
			}
			got := ""
			for _, e := range c.Answered(0, wall, Answer{ID: "run", OK: true}, r.runners).Events {
				if e.State == StateSuccess {
					got += e.ID
				}
			}
			if got != tt.want {
				t.Errorf("the operation %q succeeded, want %q", got, tt.want)
			}
			if !c.Running() {
				t.Error("the DC no longer waits for its own run")
			}
		})
	}
}

// Node n2 tells the DC that n2 is running a fence device, and the device then fails. This test checks that the DC
// retries the device only if there is still a request for the fencing.
func TestFenceDeviceIsRetriedOnlyIfStillRequested(t *testing.T) {
	for _, asked := range []bool{false, true} {
		r := newReportCase()
		c := r.coordinator()
		r.log.Reported(0, "n2", []RunReport{r.report})
		c.Reconcile(0, wall, r.levels, time.Minute, r.runners)
		if asked {
			req := Request{ID: "own", Target: "n1", Action: "reboot", Client: Controller + ".3", BootID: "1"}
			if out := c.Start(0, wall, req, r.levels("", ""), r.runners); len(out.Runs) > 0 {
				t.Fatalf("a second device runs: %+v", out)
			}
		}
		if out := c.Answered(0, wall, Answer{ID: "run", Why: "no route"}, r.runners); (len(out.Runs) == 1) != asked {
			t.Errorf("with a request %t, got %+v", asked, out)
		}
	}
}

// This test checks what the DC does if the controller of n2 leaves while n2 is running a fence device. The DC must
// first wait for a grace period, and then run the device again. The second run is unnecessary only if n2 returns
// with one of two reports. Either the agent is still running, or the agent has succeeded and the report includes
// the target's boot ID.
func TestControllerRestartWhileFenceAgentIsRunning(t *testing.T) {
	const grace = 3 * time.Second
	for _, tt := range []struct {
		name              string
		votes             bool
		report            []RunReport
		repeats, succeeds bool
	}{
		{name: "stays away", repeats: true},
		{name: "returns without the run", votes: true, repeats: true},
		{name: "returns with the run", votes: true, report: []RunReport{{ID: "run"}}},
		{name: "returns with a success", votes: true, report: []RunReport{{ID: "run", Op: "op", BootID: "1", Succeeded: true}}, succeeds: true},
		{name: "returns with an inconclusive success", votes: true, report: []RunReport{{ID: "run", Succeeded: true}}, repeats: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newReportCase()
			r.log.Record(0, Event{ID: "op", Target: "n1", Action: "reboot", Client: Controller + ".3", State: StatePending})
			r.log.Began(0, Attempt{ID: "run", Op: "op", Node: "n2", Device: "a", Target: "n1", Action: "reboot", Timeout: time.Minute})
			r.log.Interrupted("n2", grace)
			c := r.coordinator()
			c.Adopt(0, wall, r.levels, time.Minute, r.runners[1:])
			out := c.Lost(0, wall, "n2", r.runners[1:])
			if at, _ := c.Deadline(); at != grace || len(out.Runs)+len(out.Events) > 0 {
				t.Fatalf("got %+v and the deadline %v, want to wait for %v", out, at, grace)
			}
			if tt.votes {
				r.log.Reported(time.Second, "n2", tt.report)
				out = c.Reconcile(time.Second, wall, r.levels, time.Minute, r.runners)
			}
			runs := append(out.Runs, c.Tick(grace, wall, r.runners).Runs...)
			succeeds := len(out.Events) == 1 && out.Events[0].State == StateSuccess
			if (len(runs) == 1) != tt.repeats || succeeds != tt.succeeds {
				t.Errorf("got the runs %+v and the events %+v", runs, out.Events)
			}
		})
	}
}

func TestStaleFencingSuccessIsNoLongerReported(t *testing.T) {
	for name, tt := range map[string]struct {
		then func(*Log)
		at   time.Duration
		want int
	}{
		"other nodes have joined": {then: func(l *Log) { l.Outdate("") }, want: 1},
		"target was heard":        {then: func(l *Log) { l.Outdate("n1") }},
		"target was switched on":  {then: func(l *Log) { l.Began(0, Attempt{ID: "on", Target: "n1", Action: "on"}) }},
		"quorum has the result":   {then: func(l *Log) { l.ForgetOwn("op") }},
		"timeout has passed":      {then: func(*Log) {}, at: time.Minute},
	} {
		log := NewLog()
		log.BeginOwn(0, Attempt{ID: "run", Op: "op", Target: "n1", Timeout: time.Minute}, "1")
		log.EndOwn("run", true)
		tt.then(log)
		if got := log.OwnRuns(tt.at); len(got) != tt.want {
			t.Errorf("%s: got %+v, want %d runs", name, got, tt.want)
		}
	}
}
