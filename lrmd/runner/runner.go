// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/journal"
	"github.com/quorate/quorate/lrmd/queue"
)

const (
	// maxEvents limits how many events can wait for the event loop.
	maxEvents = 1024
	// maxResults limits how many results can be queued for one watching client. A client
	// that falls further behind is disconnected.
	maxResults = 4096
	// MaxOutput is the maximum number of bytes of agent output in a result.
	MaxOutput = 8 << 10
)

// Config configures an Executor.
type Config struct {
	Classes *classes.Table
	Queue   queue.Config
	// Dir is the directory for the journal. Its content must not survive a reboot.
	Dir string
	// CloseGrace is how long Close waits for running operations before it kills them or hands them over.
	CloseGrace time.Duration
	Clock      clock.Clock
	Log        *slog.Logger
	Metrics    prometheus.Registerer // nil disables metrics
}

// An Executor implements [lrmd.Executor].
type Executor struct {
	cfg       Config
	boot      string
	kernel    string
	nodeMark  string // see markOfNode
	lingering lingering
	metrics   *metrics
	events    chan func()
	quit      chan struct{} // closed by Close
	done      chan struct{} // closed when the event loop has returned
	once      sync.Once
	runs      sync.WaitGroup
	neighbors atomic.Pointer[agents.Neighbors] // see updateNeighbors

	// The remaining fields belong to the event loop.
	core    *queue.Core
	journal *journal.Journal
	holds   *journal.Holds
	seals   int // the number of seals so far
	procs   map[queue.Run]agentProcess
	stuck   []agentProcess // agents that could not be killed
	cancels map[queue.Run]context.CancelCauseFunc
	watches map[*watch]struct{}
	units   *[]string // the configured units, or nil until [Executor.SetUnits] is called
	closing bool
	broken  bool // the journal cannot be written; logged only once
	// hasUnsavedHolds is set while a change of the holds could not be stored.
	hasUnsavedHolds bool
	// migrating lists the resources that have processes left from a migrate_to.
	migrating []string
}

var _ lrmd.Executor = (*Executor)(nil)

// New starts an executor and recovers any state that the previous executor left in the
// journal.
func New(cfg Config) (*Executor, error) {
	if cfg.Clock == nil || cfg.Log == nil || cfg.Dir == "" || cfg.Classes == nil {
		return nil, errors.New("runner: Config.Classes, Config.Clock, Config.Log and Config.Dir are required")
	}
	id := make([]byte, 8)
	if _, err := rand.Read(id); err != nil {
		return nil, fmt.Errorf("runner: %w", err)
	}
	j, old, err := journal.Open(cfg.Dir)
	if err != nil {
		return nil, err
	}
	e := &Executor{
		cfg: cfg, boot: hex.EncodeToString(id), metrics: newMetrics(cfg.Metrics, cfg.Clock.Wall),
		events: make(chan func(), maxEvents), quit: make(chan struct{}), done: make(chan struct{}),
		core: queue.New(cfg.Queue), journal: j, procs: map[queue.Run]agentProcess{},
		cancels: map[queue.Run]context.CancelCauseFunc{}, watches: map[*watch]struct{}{},
	}
	kernel := kernelBoot()
	e.kernel, e.nodeMark = kernel, markOfNode(cfg.Dir)
	var holds []hold.Hold
	if e.holds, holds, err = journal.OpenHolds(cfg.Dir, kernel); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	e.adoptSubreapers()
	if old.Kernel == kernel {
		e.killLeftOvers(old)
	}
	e.EndFencing()
	e.trackMigrations()
	e.apply(e.core.RestoreHolds(append(holds, old.ImpliedHolds(kernel)...)))
	out := e.core.Restore(cfg.Clock.Now(), cfg.Clock.Wall(), old.Trusted(kernel))
	e.rewrite()
	e.apply(out)
	go e.loop()
	return e, nil
}

// loop is the event loop. It is the only goroutine that uses the queue.
func (e *Executor) loop() {
	defer close(e.done)
	timer := e.cfg.Clock.AfterFunc(time.Hour, func() { e.post(e.tick) }) // cheaper than NewTimer; see ADR 10
	defer timer.Stop()
	quit := e.quit
	var grace <-chan time.Time
	for {
		e.arm(timer)
		select {
		case f := <-e.events:
			f()
		case <-quit:
			quit, e.closing = nil, true
			grace = e.cfg.Clock.NewTimer(e.cfg.CloseGrace).C()
		case <-grace:
			for _, cancel := range e.cancels {
				cancel(exec.ErrCallerExits)
			}
		}
		if e.closing && len(e.cancels) == 0 {
			break
		}
	}
	e.shutDown()
}

// tick starts the operations that are due. It is harmless if none is.
func (e *Executor) tick() {
	if !e.closing {
		e.reapStuck()
		if len(e.migrating) > 0 {
			e.trackMigrations()
		}
		e.apply(e.core.Tick(e.cfg.Clock.Now()))
	}
}

// shutDown reports a final result for every remaining operation, and removes all results from the journal. The
// removal makes the cluster probe the resources again. The probes are needed because an administrator might start
// or stop resources before the next executor starts.
func (e *Executor) shutDown() {
	for _, o := range e.core.End(e.cfg.Clock.Wall()) {
		if r, ok := o.(queue.Report); ok {
			e.report(lrmd.Event{Result: &r.Result})
		}
	}
	for w := range e.watches {
		w.end(lrmd.ErrClosed)
	}
	// Keep the last call ID, because call IDs determine the order of a resource's results.
	// Also keep the list of unkillable agents, because their resources must stay blocked
	// until these agents exit.
	left := e.state()
	left.Saved = e.core.Left()
	if err := e.journal.End(left); err != nil {
		e.cfg.Log.Error("cannot close the journal", "error", err)
	}
}

func (e *Executor) arm(t clock.Timer) {
	d := time.Hour
	if at, ok := e.core.Next(); ok && !e.closing {
		d = max(0, at-e.cfg.Clock.Now())
	}
	if len(e.stuck)+len(e.migrating) > 0 || e.hasUnsavedHolds {
		d = min(d, stuckPoll)
	}
	t.Reset(d)
}

// runInLoop runs f on the event loop and waits for it to return.
func (e *Executor) runInLoop(ctx context.Context, f func()) error {
	ran := make(chan struct{})
	select {
	case e.events <- func() { f(); close(ran) }:
	case <-e.done:
		return lrmd.ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-ran:
		return nil
	case <-e.done:
		return lrmd.ErrClosed
	}
}

// post schedules f to run on the event loop.
func (e *Executor) post(f func()) {
	select {
	case e.events <- f:
	case <-e.done:
	}
}

// apply executes the queue's outputs.
func (e *Executor) apply(out []queue.Output) {
	e.saveHolds(out)
	var failed error
	saves := false
	for _, o := range out {
		if s, ok := o.(queue.Save); ok {
			failed, saves = errors.Join(failed, e.journal.Save(s.Change)), true
		}
	}
	if saves {
		e.afterJournalWrite(failed)
	}
	for _, o := range out {
		switch o := o.(type) {
		case queue.Start:
			e.start(o)
		case queue.Kill:
			if cancel := e.cancels[o.Run]; cancel != nil {
				cancel(nil)
			}
		case queue.Report:
			e.report(lrmd.Event{Result: &o.Result})
		case queue.Announce:
			e.report(lrmd.Event{Update: &o.Update})
		}
	}
	running, waiting := e.core.Counts()
	e.metrics.inFlight.Set(float64(running))
	e.metrics.queued.Set(float64(waiting))
}

func (e *Executor) state() journal.State {
	s := journal.State{Boot: e.boot, Kernel: e.kernel, Saved: e.core.Saved(), Origins: map[agents.Process]journal.Origin{}}
	add := func(run queue.Run, a agentProcess) {
		s.Running = append(s.Running, a.process)
		s.Origins[a.process] = journal.Origin{Run: run, Changes: a.changes}
	}
	for _, a := range e.stuck {
		add(0, a)
	}
	for run, a := range e.procs {
		add(run, a)
	}
	return s
}

// afterJournalWrite is called after each write to the journal. It rewrites the journal if the write failed or the file
// is large. The executor keeps working even if the journal cannot be written. It is better to run an operation without
// a journal record than to refuse the operation, and the holds do not depend on that record.
func (e *Executor) afterJournalWrite(err error) {
	if err != nil || e.journal.Grown() {
		e.rewrite()
	}
}

func (e *Executor) rewrite() {
	err := e.journal.Rewrite(e.state())
	if err != nil && !e.broken {
		e.cfg.Log.Error("cannot write the journal; all resources will be probed if the executor restarts", "error", err)
	}
	e.broken = err != nil
}

// start begins one run of an operation. While the executor is closing, it starts nothing,
// and the operation is later reported as lost.
func (e *Executor) start(s queue.Start) {
	if e.closing {
		return
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	e.cancels[s.Run] = cancel
	if s.Op.Interval == 0 {
		e.cfg.Log.Info("executing", opAttrs(s.CallID, s.Op)...)
	} else {
		e.cfg.Log.Debug("executing", opAttrs(s.CallID, s.Op)...)
	}
	if s.Op.Agent.MayBeUnit() {
		e.updateNeighbors()
	}
	refusal := e.holds.Check(s.Op)
	if refusal != nil {
		e.cfg.Log.Error("refusing to run an agent", append(opAttrs(s.CallID, s.Op), "error", refusal)...)
	}
	e.runs.Go(func() {
		res, took := e.run(ctx, s, refusal)
		e.post(func() { e.onRunFinished(s, res, took) })
		cancel(nil)
	})
}

// run runs an operation to completion, or fails it if refusal is not nil. It is not called on the event loop.
func (e *Executor) run(ctx context.Context, s queue.Start, refusal error) (agents.Result, time.Duration) {
	began, wall := e.cfg.Clock.Now(), e.cfg.Clock.Wall()
	var res agents.Result
	if c, err := e.cfg.Classes.Class(s.Op.Agent.Class); err != nil {
		res = agents.NoSuchName(s.Op.Action, "unknown agent class %q", s.Op.Agent.Class)
	} else if refusal != nil {
		res = agents.Failed(agents.GenericError, agents.StatusError, "%v", refusal)
	} else if req := e.buildRequest(s); e.mustTakeOver(req) {
		res = e.runAfterHandover(ctx, c, req)
	} else {
		res = e.runConclusively(ctx, c, req)
	}
	took := e.cfg.Clock.Now() - began
	if res.Started.IsZero() {
		res.Started = wall
	}
	if res.Ended.IsZero() {
		res.Ended = e.cfg.Clock.Wall()
	}
	return res, took
}

// buildRequest builds the request that is passed to the agent class for a run.
func (e *Executor) buildRequest(s queue.Start) agents.Request {
	return agents.Request{
		Provider: s.Op.Agent.Provider, Type: s.Op.Agent.Type, Instance: s.Op.Resource,
		Action: s.Op.Action, Interval: s.Op.Interval, Timeout: s.Op.Timeout,
		Params: s.Op.Params, Env: []string{e.envMark(e.boot)}, Subreaper: e.subreaperFor(s.Op), Neighbors: e.currentNeighbors,
		Started: func(p agents.Process) {
			e.post(func() {
				changes := changedBy(s.Op)
				e.procs[s.Run] = agentProcess{process: p, changes: changes}
				e.afterJournalWrite(e.journal.StartedFor(journal.Origin{Run: s.Run, Changes: changes}, p))
			})
		},
	}
}

func (e *Executor) onRunFinished(s queue.Start, r agents.Result, took time.Duration) {
	delete(e.cancels, s.Run)
	a, started := e.procs[s.Run]
	delete(e.procs, s.Run)
	if r.Stuck {
		e.stuck = append(e.stuck, agentProcess{process: a.process, changes: changedBy(s.Op)})
		for _, p := range r.Survivors {
			if p.PID != a.process.PID {
				e.block(p, changedBy(s.Op))
				e.afterJournalWrite(e.journal.StartedFor(journal.Origin{Changes: changedBy(s.Op)}, p))
			}
		}
	} else if started {
		e.afterJournalWrite(e.journal.Ended(s.Run))
	}
	e.metrics.observeRun(e.cfg.Classes, s.Op, r, took)
	if e.closing && r.Status == agents.StatusCancelled {
		e.logEnd(s, r, took, true)
		return // Close has given up waiting; the operation will be reported as lost
	}
	if s.Op.Action == "migrate_to" {
		e.trackMigrations()
	}
	res := resultOf(r)
	res.Ran = took
	var out []queue.Output
	if r.Stuck {
		_, out = e.core.Abandon(e.cfg.Clock.Now(), s.Run, res)
	} else {
		out = e.core.Finished(e.cfg.Clock.Now(), s.Run, res)
	}
	e.logEnd(s, r, took, slices.ContainsFunc(out, func(o queue.Output) bool {
		_, changed := o.(queue.Report)
		return changed
	}))
	e.apply(out)
}

func (e *Executor) report(ev lrmd.Event) {
	for w := range e.watches {
		if !w.offer(ev) {
			delete(e.watches, w)
			e.cfg.Log.Warn("disconnected a client that reads operation results too slowly", "behind", cap(w.events))
		}
	}
}
