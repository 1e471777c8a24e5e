// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// LostReason is the exit reason of an operation that was in flight when the executor
// stopped or crashed.
const LostReason = "the executor was restarted before the operation ended"

// Restore loads the state of a crashed executor into an empty queue. Unfinished one-shot
// operations are reported as lost, and recurring operations resume immediately.
func (c *Core) Restore(now time.Duration, wall time.Time, s Saved) []Output {
	c.lastCall = s.LastCall
	c.strays = s.Strays
	for _, r := range s.Results {
		c.history[KeyOf(r.Op)] = r
		if r.Op.Interval == 0 {
			c.requests.accept(r.Op, r.CallID)
			c.requests.markFinished(r.Op)
		}
	}
	for _, p := range s.Once {
		c.lastCall = max(c.lastCall, p.CallID)
		res := lostResult(p, wall)
		c.history[KeyOf(p.Op)] = res
		c.requests.accept(p.Op, p.CallID)
		c.requests.markFinished(p.Op)
		c.emit(Save{Change{Result: &res, CallID: p.CallID}})
		c.emit(Report{res})
	}
	for _, p := range s.Recurring {
		c.lastCall = max(c.lastCall, p.CallID)
		if c.byKey[KeyOf(p.Op)] != nil || p.Op.Interval <= 0 {
			continue
		}
		e := &entry{call: p.CallID, op: p.Op, heapAt: -1}
		if last, ok := c.history[KeyOf(p.Op)]; ok && last.CallID == p.CallID {
			e.reported, e.last = true, verdict{last.ExitCode, last.Status}
		}
		c.requests.accept(p.Op, p.CallID)
		c.track(e)
		c.enqueue(now, e)
	}
	c.dispatch(now)
	return c.takeOutputs()
}

func lostResult(p Pending, wall time.Time) lrmd.Result {
	return lrmd.Result{
		Op: p.Op, CallID: p.CallID, ExitCode: 1, Status: lrmd.StatusError,
		ExitReason: LostReason, Started: wall, Ended: wall, Lost: true,
	}
}

// End returns the final reports for a clean shutdown of the executor. One-shot operations
// are reported as lost and recurring operations as canceled. Nothing needs to be saved,
// and the Core must not be used afterwards.
func (c *Core) End(wall time.Time) []Output {
	for _, e := range c.entries() {
		if e.recurs() || e.cancelled {
			c.emit(Report{canceledResult(e.op, e.call, lrmd.Result{})})
		} else {
			c.emit(Report{lostResult(Pending{CallID: e.call, Op: e.op}, wall)})
		}
	}
	return c.takeOutputs()
}

// Snapshot returns the current results and operations, ordered by call ID.
func (c *Core) Snapshot() lrmd.Snapshot {
	var s lrmd.Snapshot
	known := map[string]bool{}
	for _, r := range c.history {
		s.Results, known[r.Op.Resource] = append(s.Results, r), true
	}
	for _, name := range c.strays {
		if !known[name] {
			s.Strays = append(s.Strays, name)
		}
	}
	slices.SortFunc(s.Results, func(a, b lrmd.Result) int { return cmp.Compare(a.CallID, b.CallID) })
	for _, e := range c.entries() {
		if e.recurs() && !e.cancelled {
			s.Recurring = append(s.Recurring, e.op)
		}
		if e.phase == running || !e.recurs() {
			s.InFlight = append(s.InFlight, e.op)
		}
	}
	return s
}

// Saved returns the state that must survive a crash, for rewriting the journal.
func (c *Core) Saved() Saved {
	now := c.Snapshot()
	s := Saved{LastCall: c.lastCall, Results: now.Results, Strays: now.Strays}
	for _, e := range c.entries() {
		p := Pending{CallID: e.call, Op: e.op}
		if e.cancelled {
			continue
		}
		if e.recurs() {
			s.Recurring = append(s.Recurring, p)
		} else {
			s.Once = append(s.Once, p)
		}
	}
	return s
}

// Left returns the state to pass to the next executor after a clean shutdown.
func (c *Core) Left() Saved { return c.Saved().WithoutResults() }

// WithoutResults returns a state without any results, so that all resources are probed
// again. It keeps the last call ID and the names of the resources that may be running.
func (s Saved) WithoutResults() Saved {
	runs := map[string]bool{}
	for _, r := range s.Results {
		stopped := r.Op.Action == "stop" && r.ExitCode == outcome.OK && r.Status == lrmd.StatusDone
		absent := r.Op.Action == "monitor" && (r.ExitCode == outcome.NotRunning || r.ExitCode == outcome.NotInstalled)
		if r.Op.Interval == 0 && r.Op.Action != "notify" {
			runs[r.Op.Resource] = !stopped && !absent
		}
	}
	for _, p := range s.Once {
		runs[p.Op.Resource] = runs[p.Op.Resource] || p.Op.Action != "monitor"
	}
	maps.DeleteFunc(runs, func(_ string, does bool) bool { return !does })
	return Saved{LastCall: s.LastCall, Strays: slices.Concat(s.Strays, slices.Sorted(maps.Keys(runs)))}
}

// entries returns all operations, ordered by call ID.
func (c *Core) entries() []*entry {
	seen := map[*entry]bool{}
	var all []*entry
	add := func(e *entry) {
		if e != nil && !seen[e] {
			seen[e] = true
			all = append(all, e)
		}
	}
	for _, r := range c.resources {
		add(r.busy)
		for _, e := range r.queue {
			add(e)
		}
		for _, e := range r.delay {
			add(e)
		}
	}
	for _, e := range c.byKey {
		add(e)
	}
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Compare(a.call, b.call) })
	return all
}

// Counts returns the number of running and of queued operations.
func (c *Core) Counts() (running, waiting int) {
	for _, r := range c.resources {
		waiting += len(r.queue)
	}
	return len(c.running), waiting
}

// String describes the state, for tests and debugging.
func (c *Core) String() string {
	var b strings.Builder
	for _, e := range c.entries() {
		fmt.Fprintf(&b, "%d %s %s", e.call, name(e.op), phaseNames[e.phase])
		if e.heapAt >= 0 {
			fmt.Fprintf(&b, " due=%v", e.due)
		}
		if e.cancelled {
			b.WriteString(" cancelled")
		}
		if e.replaced {
			b.WriteString(" again")
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func name(op lrmd.Op) string {
	return fmt.Sprintf("%s_%s_%d", op.Resource, op.Action, op.Interval.Milliseconds())
}
