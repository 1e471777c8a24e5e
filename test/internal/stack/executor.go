// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/journal"
	"github.com/quorate/quorate/lrmd/queue"
)

// closeGrace is how long an executor waits for its running agents when it shuts down.
const closeGrace = 10 * time.Second

// A journalFile is the executor's journal on a file system that can be full.
type journalFile struct {
	clock     *clock
	data      []byte
	fullUntil time.Duration
}

func (f *journalFile) full() bool { return f.fullUntil > f.clock.now }

// Append implements [journal.File]. On a full file system it writes half of the data.
func (f *journalFile) Append(data []byte) error {
	if f.full() {
		f.data = append(f.data, data[:len(data)/2]...)
		return syscall.ENOSPC
	}
	f.data = append(f.data, data...)
	return nil
}

// Replace implements [journal.File].
func (f *journalFile) Replace(data []byte) error {
	if f.full() {
		return syscall.ENOSPC
	}
	f.data = slices.Clone(data)
	return nil
}

// Clear implements [journal.File].
func (f *journalFile) Clear() error {
	f.data = nil
	return nil
}

// Close implements [journal.File].
func (f *journalFile) Close() error { return nil }

// An executor runs the real operation queue inside a model of package lrmd/runner.
type executor struct {
	*process
	core    *queue.Core
	journal *journal.Journal
	holds   *journal.Holds
	seals   int // the number of seals so far
	boot    string
	blocked map[*agentRun][]string // for each unkillable agent, the resources that it blocks
	runs    []*agentRun
	tickAt  time.Duration
	closing bool
	watcher func(lrmd.Event)
}

func startExecutor(p *process) *executor {
	e := &executor{process: p, core: queue.New(queue.DefaultConfig(p.m.cpus)), boot: p.w.newID()}
	e.journal, e.blocked = journal.New(&p.m.journal), map[*agentRun][]string{}
	p.m.executor = e
	var old journal.State
	if data := p.m.journal.data; len(data) > 0 {
		var err error
		old, err = journal.Read(bytes.NewReader(data))
		must(err)
	}
	for _, run := range slices.Clone(p.m.agents) {
		run.interrupt()
		if run.unkillable {
			e.blocked[run] = old.Unsettled()
			for _, name := range e.blocked[run] {
				e.core.Block(p.w.now, name)
			}
		}
	}
	saved := old.Trusted(p.m.bootID())
	for name, s := range p.m.services { // map order does not affect the result
		s.forgotten = s.forgotten || !slices.ContainsFunc(saved.Results, func(r lrmd.Result) bool { return r.Op.Resource == name })
	}
	holds := slices.SortedFunc(maps.Keys(p.m.storedHolds), hold.Compare)
	e.holds = journal.NewHolds(p.m.storedHolds, holds)
	e.apply(e.core.RestoreHolds(holds))
	out := e.core.Restore(p.w.now, p.m.wall(), saved)
	e.rewrite()
	e.apply(out)
	return e
}

// rewrite replaces the journal with the current state. A failure is ignored.
func (e *executor) rewrite() { _ = e.journal.Rewrite(e.state(e.core.Saved())) }

func (e *executor) save(out []queue.Output) {
	must(e.holds.Save(out))
	var failed error
	saved := false
	for _, o := range out {
		if s, ok := o.(queue.Save); ok {
			failed, saved = errors.Join(failed, e.journal.Save(s.Change)), true
		}
	}
	if saved && (failed != nil || e.journal.Grown()) {
		e.rewrite()
	}
}

// reap is called when an agent that could not be killed has finally exited. It unblocks the resources that the
// agent was blocking.
func (e *executor) reap(run *agentRun) {
	for _, name := range e.blocked[run] {
		e.apply(e.core.Unblock(e.w.now, name))
	}
	delete(e.blocked, run)
}

func (e *executor) state(s queue.Saved) journal.State {
	return journal.State{Boot: e.boot, Kernel: e.m.bootID(), Saved: s}
}

func (e *executor) snapshot() lrmd.Snapshot {
	s := e.core.Snapshot()
	s.Boot = e.boot
	return s
}

// submit passes a request to the queue after storing the holds that it needs.
func (e *executor) submit(needs []hold.Hold, request func() ([]queue.Output, error)) error {
	if e.closing {
		return lrmd.ErrClosed
	}
	return e.holds.Guard(e.core, needs, func() error {
		out, err := request()
		e.apply(out)
		return err
	})
}

func (e *executor) execute(op lrmd.Op) (call int, err error) {
	err = e.submit(e.core.Needs(op), func() (out []queue.Output, err error) {
		call, out, err = e.core.Submit(e.w.now, op)
		return out, err
	})
	if _, waiting := e.core.Counts(); err == nil && waiting > 0 && op.Interval == 0 && op.Action != "monitor" {
		e.w.trigger(moment{kind: "queued", node: e.m, resource: op.Resource})
	}
	return call, err
}

func (e *executor) cancel(key queue.Key) bool {
	known, out := e.core.Cancel(e.w.now, key)
	e.apply(out)
	return known
}

func (e *executor) forget(resource string) {
	for name, s := range e.m.services {
		if resource == "" || name == resource {
			s.forgotten = true
		}
	}
	e.apply(e.core.Forget(e.w.now, resource))
}

func (e *executor) apply(out []queue.Output) {
	e.save(out)
	for _, o := range out {
		switch o := o.(type) {
		case queue.Start:
			if !e.closing {
				e.start(o)
			}
		case queue.Kill:
			e.after(time.Millisecond, func() { e.killRun(o.Run) })
		case queue.Report:
			e.report(o.Result)
		case queue.Announce:
			e.announce(o.Update)
		}
	}
	if at, ok := e.core.Next(); ok && at != e.tickAt {
		e.tickAt = at
		e.after(at-e.w.now, func() {
			if e.tickAt == at && !e.closing {
				e.tickAt = 0
				e.apply(e.core.Tick(e.w.now))
			}
		})
	}
}

func (e *executor) announce(u hold.Update) {
	if e.w.isTraced() {
		e.w.logf(e.m, "holds: %+v", u)
	}
	if e.watcher != nil {
		e.watcher(lrmd.Event{Update: &u})
	}
}

func (e *executor) report(res lrmd.Result) {
	if e.w.isTraced() {
		op := res.Op
		e.w.logf(e.m, "result of %s %s/%v: %s", op.Resource, op.Action, op.Interval,
			fmt.Sprint("exit ", int(res.ExitCode), " ", res.Status, " ", res.ExitReason))
	}
	activeAt := e.w.activeAt
	checked := res
	if r := e.w.cfg.resource(res.Op.Resource); r != nil {
		checked.Op.Resource = r.serviceName(res.Op.Resource)
	}
	e.w.onResult(e.m, checked)
	if e.w.isEndlessReconnect(res.Op) {
		e.w.activeAt = activeAt
	}
	if e.watcher != nil {
		e.watcher(lrmd.Event{Result: &res})
	}
}

func (e *executor) start(s queue.Start) {
	must(e.holds.Check(s.Op))
	run := &agentRun{w: e.w, m: e.m, id: s.Run, op: s.Op}
	began, wall := e.w.now, e.m.wall()
	run.done = func(res lrmd.Result) {
		res.Started, res.Ended, res.Ran = wall, e.m.wall(), e.w.now-began
		e.after(0, func() {
			e.runs = slices.DeleteFunc(e.runs, func(r *agentRun) bool { return r == run })
			if !run.unkillable {
				e.apply(e.core.Finished(e.w.now, s.Run, res))
				return
			}
			blocked, out := e.core.Abandon(e.w.now, s.Run, res)
			if blocked {
				e.blocked[run] = []string{s.Op.Resource}
			}
			e.apply(out)
		})
	}
	e.runs = append(e.runs, run)
	e.m.agents = append(e.m.agents, run)
	run.begin()
}

func (e *executor) killRun(id queue.Run) {
	for _, run := range e.runs {
		if run.id == id && !run.over && !run.unkillable {
			run.interrupt()
			run.done(lrmd.Result{Status: lrmd.StatusCancelled})
		}
	}
}

// close stops the executor in an orderly way and then calls done.
func (e *executor) close(done func()) {
	e.closing = true
	e.onExit(done)
	deadline := e.w.now + closeGrace
	var wait func()
	wait = func() {
		if len(e.runs) > 0 && e.w.now < deadline {
			e.after(100*time.Millisecond, wait)
			return
		}
		for _, run := range e.runs {
			run.interrupt()
		}
		for _, o := range e.core.End(e.m.wall()) {
			if r, ok := o.(queue.Report); ok {
				e.report(r.Result)
			}
		}
		// Ignore the error. If the file system is full, the journal is simply left empty.
		_ = e.journal.End(e.state(e.core.Left()))
		e.exit()
	}
	wait()
}
