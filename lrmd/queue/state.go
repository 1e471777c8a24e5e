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

	"github.com/quorate/quorate/lrmd"
)

// LostReason is the exit reason of an operation that was in flight when the executor
// stopped or crashed.
const LostReason = "the executor was restarted before the operation ended"

// Restore loads the state of a crashed executor into an empty queue. Unfinished one-shot operations are reported as
// lost. Recurring operations that have a result resume immediately. If a recurring operation has no result yet, its
// start delay begins again, because the remaining part of the delay is unknown.
func (c *Core) Restore(now time.Duration, wall time.Time, s Saved) []Output {
	c.lastCall = s.LastCall
	c.instances = s.instances()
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
		c.instances.Observe(res)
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
		if !e.reported && p.Op.StartDelay > 0 {
			c.delay(now, e)
		} else {
			c.enqueue(now, e)
		}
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

// End returns the final results to report when the executor shuts down cleanly. One-shot operations are reported
// as lost, and recurring operations are reported as canceled. These results need not be written to the journal.
// The Core must not be used to run operations afterwards.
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
	s := lrmd.Snapshot{Results: slices.Collect(maps.Values(c.history)), Instances: c.instances.List()}
	s.Strays = c.instances.Strays(s.Results)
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
	s := Saved{LastCall: c.lastCall, Results: now.Results, Strays: now.Strays, Instances: now.Instances}
	s.Blocked = slices.Sorted(maps.Keys(c.blocked))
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

// The Left method returns the state that a clean shutdown leaves for the next executor.
func (c *Core) Left() Saved { return c.Saved().WithoutResults() }

// WithoutResults returns a copy of the state without operation results, so that all resources are
// probed again. The copy keeps the last call ID and the resources that may be active or blocked.
func (s Saved) WithoutResults() Saved {
	m := s.instances()
	for _, p := range s.Once {
		if p.Op.Action != "monitor" {
			m.Observe(lostResult(p, time.Time{}))
		}
	}
	return Saved{LastCall: s.LastCall, Strays: m.Strays(nil), Instances: m.List(), Blocked: s.Blocked}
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
		for _, e := range r.queue {
			if e.phase == queued {
				waiting++
			}
		}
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
