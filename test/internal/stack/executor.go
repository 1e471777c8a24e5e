// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/journal"
	"github.com/quorate/quorate/lrmd/queue"
)

// closeGrace is how long an executor that is stopping waits for its agents.
const closeGrace = 10 * time.Second

// A journalFile is what reached the executor's journal in this boot.
type journalFile struct {
	base      journal.State
	changes   []queue.Change
	fullUntil time.Duration
	orphans   []*agentRun // the agents that a dead executor left running
}

// An executor is the real queue in a model of lrmd/runner.
type executor struct {
	*process
	core    *queue.Core
	boot    string
	runs    []*agentRun
	tickAt  time.Duration
	closing bool
	watcher func(lrmd.Result)
}

func startExecutor(p *process) *executor {
	e := &executor{process: p, core: queue.New(queue.DefaultConfig(p.m.cpus)), boot: p.w.newID()}
	p.m.executor = e
	file := &p.m.journal
	for _, run := range file.orphans {
		run.interrupt()
	}
	out := e.core.Restore(p.w.now, p.m.wall(), file.read().Saved)
	*file = journalFile{base: e.state(e.core.Saved()), fullUntil: file.fullUntil}
	p.onExit(func() { file.orphans = e.runs })
	e.apply(out)
	return e
}

// read passes what was written through the real journal.
func (f *journalFile) read() journal.State {
	if len(f.changes) == 0 {
		return f.base
	}
	dir, err := os.MkdirTemp("/dev/shm", "journal")
	must(err)
	defer os.RemoveAll(dir)
	j, _, err := journal.Open(dir)
	must(err)
	must(j.Rewrite(f.base))
	for _, c := range f.changes {
		must(j.Save(c))
	}
	must(j.Close())
	j, state, err := journal.Open(dir)
	must(err)
	must(j.Close())
	return state
}

func (e *executor) state(s queue.Saved) journal.State {
	return journal.State{Boot: e.boot, Kernel: e.m.bootID(), Saved: s}
}

func (e *executor) snapshot() lrmd.Snapshot {
	s := e.core.Snapshot()
	s.Boot = e.boot
	return s
}

func (e *executor) execute(op lrmd.Op) (int, error) {
	if e.closing {
		return 0, lrmd.ErrClosed
	}
	call, out, err := e.core.Submit(e.w.now, op)
	e.apply(out)
	if _, waiting := e.core.Counts(); waiting > 0 && op.Interval == 0 && op.Action != "monitor" {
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
	for _, o := range out {
		switch o := o.(type) {
		case queue.Save:
			if file := &e.m.journal; file.fullUntil <= e.w.now {
				file.changes = append(file.changes, o.Change)
			}
		case queue.Start:
			if !e.closing {
				e.start(o)
			}
		case queue.Kill:
			e.after(time.Millisecond, func() { e.killRun(o.Run) })
		case queue.Report:
			e.report(o.Result)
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

func (e *executor) report(res lrmd.Result) {
	if e.w.trace != nil {
		op := res.Op
		e.w.logf(e.m, "result of %s %s/%v: %s", op.Resource, op.Action, op.Interval,
			fmt.Sprint("exit ", int(res.ExitCode), " ", res.Status, " ", res.ExitReason))
	}
	e.w.reported(e.m, res)
	if e.watcher != nil {
		e.watcher(res)
	}
}

func (e *executor) start(s queue.Start) {
	run := &agentRun{w: e.w, m: e.m, id: s.Run, op: s.Op}
	began, wall := e.w.now, e.m.wall()
	run.done = func(res lrmd.Result) {
		res.Started, res.Ended, res.Ran = wall, e.m.wall(), e.w.now-began
		e.after(0, func() {
			e.runs = slices.DeleteFunc(e.runs, func(r *agentRun) bool { return r == run })
			e.apply(e.core.Finished(e.w.now, s.Run, res))
		})
	}
	e.runs = append(e.runs, run)
	run.begin()
}

func (e *executor) killRun(id queue.Run) {
	for _, run := range e.runs {
		if run.id == id && !run.over {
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
		e.m.journal.base, e.m.journal.changes = e.state(e.core.Left()), nil
		e.exit()
	}
	wait()
}
