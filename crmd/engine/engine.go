// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/core"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition"
)

// The limits and timeouts of the engine.
const (
	maxEvents   = 4096    // events queued for the core
	maxQueued   = 1 << 16 // actions queued for one worker
	firstRetry  = 50 * time.Millisecond
	longRetry   = 2 * time.Second
	stopTimeout = 5 * time.Second
)

// errOverflow means that the queue of requests for another daemon is full, because that daemon has not answered
// for a long time. The controller exits with this error, and the supervisor then restarts the controller.
var errOverflow = errors.New("crmd: too many requests are queued for a daemon that does not answer")

// A Fencer runs fence devices. The action "status" only checks that the device could fence the target.
type Fencer interface {
	Describe(ctx context.Context, agent string) (fence.Info, error)
	Fence(ctx context.Context, d fencing.Device, action, target string, timeout time.Duration) error
}

// An Observer is notified of events, so that it can count them in metrics. Its methods must not block.
type Observer interface {
	State(from, to string)
	Election()
	Transition(d transition.Done, took time.Duration)
	Action(operation string)
	Fencing(state string)
}

// Config holds the dependencies of an [Engine].
type Config struct {
	Core     view.Config
	Bus      messaging.Bus
	Detector messaging.Detector
	Store    cib.Store
	Exec     lrmd.Executor
	Policy   pengine.Engine
	Engine   transition.Engine
	Fencer   Fencer
	// Vouch tells the executor whether the node may keep running if it loses its SBD disks. It returns the
	// name of the program that watches those disks.
	Vouch func(context.Context, lrmd.Standing) (string, error)
	// KeepLease saves the watchdog lease, which is the period during which this node is
	// allowed to feed its watchdog. If the controller restarts, it can then keep feeding the
	// watchdog until the saved lease expires. KeepLease may be nil.
	KeepLease func(step.Lease)
	// SaveMemory stores the roll call's memory, or else erases the stored copy. An error means that both have failed, and
	// ends the controller. SaveMemory may be nil.
	SaveMemory func(roll.Memory) error
	// SaveTerms stores the terms durably. It may block, and may be nil.
	SaveTerms func(terms.File) error
	// StartStateDone records that a restarted controller must not apply Core.StartStandby again. It may be nil.
	StartStateDone func()
	// Feed feeds the watchdog and returns the watchdog's name. A timeout of 0 disarms the
	// watchdog.
	Feed func(ctx context.Context, timeout time.Duration) (string, error)
	// HoldsLocks reports whether the kernel has DLM lockspaces, which need not belong to any resource. It may be nil.
	HoldsLocks func() bool
	// Ping returns nil if a local daemon answers. If Ping is nil, hung daemons go unnoticed.
	Ping func(context.Context, step.Daemon) error
	// Remotes connects to remote nodes.
	Remotes Remotes
	// Alert starts an alert agent. If it is nil, no alerts are sent.
	Alert func(context.Context, lrmd.Alert) error
	// Panic resets the machine, and returns only if that fails. It may be nil.
	Panic    func() error
	Clock    clock.Clock
	Log      *slog.Logger
	Observer Observer // may be nil
	// ObserveCIB is called with each snapshot and each patchset of the CIB, outside the event loop. It must not block,
	// and must not keep or modify its argument. It may be nil.
	ObserveCIB func(*etree.Element)
	// Draining is called once a second during a shutdown of the node. The argument says
	// what the shutdown is waiting for. Draining may be nil.
	Draining func(waitsFor string)
}

// An Engine is a running controller.
type Engine struct {
	cfg    Config
	core   *core.Core
	events chan func() step.Event // queued functions; the main loop calls each one to get an event for the core
	alive  chan struct{}          // unbuffered; the main loop receives from it to pass a health check
	ctx    context.Context        //nolint:containedctx // ends with Run; used by the goroutines that actions start
	cancel context.CancelCauseFunc
	wg     sync.WaitGroup
	done   chan struct{}
	// The flushed channel signals that the controller can leave the process group. It is
	// closed once all CIB writes that were queued before the LeaveGroup action are done.
	flushed chan struct{}
	// The sent channel is the same for the messages that were queued before that action.
	sent chan struct{}
	// isHalted is set if no more actions may be executed. It is owned by the main loop.
	isHalted bool

	// The queues and state of the workers.
	sends    *queue[*wire.Message] // nil stands for the LeaveGroup action
	terms    *queue[step.SaveTerms]
	writes   *queue[step.Action]
	vouching vouching
	settings ringSettings
	feeding  sync.Mutex // held while the watchdog is fed
	execs    *keyedRunner
	executor *executorConn                  // this node's executor
	machines map[step.Machine]*executorConn // owned by the loop
	group    groupHandle
	run      runHandle
	leaving  atomic.Bool
	timers   map[string]*timer            // owned by the loop
	queries  map[step.Token]evidenceQuery // owned by the loop
	runs     int                          // the number of transitions begun; owned by the loop
	endRun   context.CancelFunc
	// endCompute cancels the current scheduler run. It is owned by the main loop.
	endCompute context.CancelFunc

	// The API calls that are waiting for a reply. The main loop owns these fields.
	replies map[step.Token]chan step.Reply
	tokens  step.Token
}

type timer struct {
	t   clock.Timer
	gen int
}

// New creates an engine. Call [Engine.Run] to start it.
func New(cfg Config) *Engine {
	ctx, cancel := context.WithCancelCause(context.Background())
	executor := newExecutorConn(ctx, cfg.Exec, nil)
	return &Engine{
		cfg: cfg, core: core.New(cfg.Core, step.Time{Mono: cfg.Clock.Now(), Wall: cfg.Clock.Wall()}), ctx: ctx, cancel: cancel,
		events: make(chan func() step.Event, maxEvents), alive: make(chan struct{}),
		done: make(chan struct{}), flushed: make(chan struct{}), sent: make(chan struct{}), terms: newQueue[step.SaveTerms](),
		sends: newQueue[*wire.Message](), writes: newQueue[step.Action](), execs: newKeyedRunner(),
		executor: executor, machines: map[step.Machine]*executorConn{0: executor},
		timers: map[string]*timer{}, replies: map[step.Token]chan step.Reply{}, queries: map[step.Token]evidenceQuery{},
	}
}

// Run runs the controller until the node leaves the cluster or parent is done. It returns nil after a clean
// shutdown, and local.ErrFenced if the node was fenced.
func (e *Engine) Run(parent context.Context) error {
	ctx := e.ctx
	defer context.AfterFunc(parent, func() { e.cancel(context.Cause(parent)) })()
	defer close(e.done)
	defer e.wg.Wait()
	defer e.cancel(nil)
	e.wg.Go(func() { e.watchQuorum(ctx) })
	e.wg.Go(func() { e.watchSettings(ctx) })
	e.wg.Go(func() { e.watchCIB(ctx) })
	e.wg.Go(func() { e.watchExecutor(ctx) })
	e.wg.Go(func() { e.runSender(ctx) })
	e.wg.Go(func() { e.runWriter(ctx) })
	e.wg.Go(func() { e.watchSilence(ctx) })
	go e.runTermsWriter(ctx) // Run does not wait for it, because the disk may hang.
	if e.cfg.Ping != nil {
		for _, daemon := range step.Daemons() {
			e.wg.Go(func() { e.watchDaemon(ctx, daemon) })
		}
	}
	for {
		select {
		case <-ctx.Done():
			if err := context.Cause(ctx); !errors.Is(err, errLeft) {
				return err
			}
			return nil
		case <-e.alive:
		case f := <-e.events:
			if ev := f(); ev != nil {
				e.step(ev)
			}
		}
	}
}

// errLeft is the cancellation cause after a clean shutdown.
var errLeft = errors.New("crmd: left the cluster")

func (e *Engine) now() step.Time {
	return step.Time{Mono: e.cfg.Clock.Now(), Wall: e.cfg.Clock.Wall()}
}

// post queues an event for the state machine. It blocks while the queue is full.
func (e *Engine) post(ev step.Event) { e.postLater(func() step.Event { return ev }) }

// postLater queues f to run on the main loop. If f returns an event, the loop passes it to
// the state machine.
func (e *Engine) postLater(f func() step.Event) {
	select {
	case e.events <- f:
	case <-e.ctx.Done():
	}
}

// Health waits until the main loop is between two events, and returns an error if ctx is done first. It does not wait
// for the queued events. A burst of CIB changes reaches all controllers at once, and must not get them all killed.
func (e *Engine) Health(ctx context.Context) error {
	select {
	case e.alive <- struct{}{}:
		return nil
	case <-e.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// step passes an event to the state machine and executes the resulting actions.
func (e *Engine) step(ev step.Event) { e.executeAll(e.core.Step(e.now(), ev)) }

func (e *Engine) executeAll(actions []step.Action) {
	for _, a := range actions {
		if !e.isHalted && !e.executeInquiry(a) && !e.executeRoll(a) {
			e.executeAction(a)
		}
	}
}

func (e *Engine) executeAction(a step.Action) {
	switch x := a.(type) {
	case step.JoinGroup:
		e.wg.Go(func() { e.joinGroup(e.ctx) })
	case step.LeaveGroup:
		e.cfg.Log.Info("leaving the cluster", "cause", x.Why)
		e.leaving.Store(true)
		e.checkOverflow(e.writes.push(x) && e.sends.push(nil))
		e.wg.Go(func() {
			if x.Disarm {
				e.disarm()
			}
			if !x.KeepSBD {
				e.releaseSBDWatcher(x.Detached)
			}
			e.awaitWrites()
			e.awaitSends()
			e.leaveGroup(cmp.Or(x.Err, errLeft))
		})
	case step.Send:
		e.checkOverflow(e.sends.push(x.Msg))
	case step.Write, step.Attr:
		e.checkOverflow(e.writes.push(x))
	case step.Compute:
		e.compute(x)
	case step.StopCompute:
		if e.endCompute != nil {
			e.endCompute()
		}
	case step.Begin:
		e.beginTransition(x)
	case step.Confirm, step.Abort:
		e.checkOverflow(e.run.push(x))
	case step.Attach:
		e.attach(x)
	case step.Detach:
		e.machines[x.On].end()
		delete(e.machines, x.On)
	case step.Execute:
		e.enqueueJob(x.On, x.Op.Resource, func(m *executorConn) { e.execute(m, x) })
	case step.CancelOp:
		e.enqueueCancellation(x)
	case step.ForgetRsc:
		e.enqueueJob(x.On, x.Resource, func(m *executorConn) { e.forget(m, x) })
	case step.SetUnits:
		e.enqueueJob(x.On, "", func(m *executorConn) {
			e.inform(m, "the configured systemd units", func() error { return m.SetUnits(m.ctx, x.Types) })
		})
	case step.Metadata:
		if m := e.machines[x.On]; m != nil {
			e.wg.Go(func() { e.metadata(m, x) })
		}
	case step.RunFence:
		e.fenceAfterQueries(x)
	case step.QueryFenceTarget:
		e.wg.Go(func() { e.queryFenceTarget(x) })
	case step.DescribeFence:
		e.wg.Go(func() { e.describeFence(x) })
	case step.CheckFence:
		e.wg.Go(func() { e.checkFence(x) })
	case step.CheckAccess:
		e.wg.Go(func() { e.checkAccess(x) })
	case step.Vouch:
		e.wg.Go(func() { e.vouch(x) })
	case step.Feed:
		e.wg.Go(func() { e.feed(x) })
	case step.Alert:
		e.wg.Go(func() { e.alert(x) })
	case step.SetTimer:
		e.setTimer(x)
	case step.StopTimer:
		if t := e.timers[x.Name]; t != nil {
			t.t.Stop()
			t.gen++
		}
	default:
		e.executeReport(a)
	}
}

// executeReport executes the actions that log, record progress, update metrics, answer callers or end the process.
func (e *Engine) executeReport(a step.Action) {
	switch x := a.(type) {
	case step.StartStateDone:
		if e.cfg.StartStateDone != nil {
			e.wg.Go(e.cfg.StartStateDone)
		}
	case step.Reply:
		if ch := e.replies[x.Token]; ch != nil {
			delete(e.replies, x.Token)
			ch <- x
		}
	case step.Log:
		e.cfg.Log.Log(e.ctx, level(x.Level), x.Msg, x.Attrs...) //nolint:sloglint // people and tools search for Pacemaker's wording
	case step.StateChanged:
		//nolint:sloglint // as above
		e.cfg.Log.Info("State transition "+string(x.From)+" -> "+string(x.To),
			"from", x.From, "to", x.To, "input", x.Input, "cause", x.Cause)
		if o := e.cfg.Observer; o != nil {
			o.State(string(x.From), string(x.To))
		}
	case step.RunEnded:
		if o := e.cfg.Observer; o != nil {
			o.Transition(x.Done, x.Took)
		}
	case step.Note:
		e.note(x)
	case step.Draining:
		if f := e.cfg.Draining; f != nil {
			f(x.WaitsFor)
		}
	case step.Panic:
		e.reset(x)
	case step.Exit:
		e.cancel(x.Err)
	}
}

func (e *Engine) reset(x step.Panic) {
	err := errors.New("no method of resetting this machine is configured")
	if e.cfg.Panic != nil {
		err = e.cfg.Panic()
	}
	if err != nil {
		e.cfg.Log.Error("cannot reset the machine", "why", x.Why, "error", err)
	}
}

func (e *Engine) note(x step.Note) {
	o := e.cfg.Observer
	if o == nil {
		return
	}
	switch x.What {
	case "election":
		o.Election()
	case "action":
		o.Action(x.Label)
	case "fence":
		o.Fencing(x.Label)
	}
}

func level(l step.Level) slog.Level {
	return [...]slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError}[l]
}

// checkOverflow ends the controller if a worker's queue is full. Pass it the result of
// [queue.push].
func (e *Engine) checkOverflow(ok bool) {
	if !ok {
		e.cancel(errOverflow)
	}
}

func (e *Engine) setTimer(x step.SetTimer) {
	t := e.timers[x.Name]
	if t == nil {
		t = &timer{}
		e.timers[x.Name] = t
	}
	if t.t != nil {
		t.t.Stop()
	}
	t.gen++
	gen, name := t.gen, x.Name
	t.t = e.cfg.Clock.AfterFunc(max(x.At-e.cfg.Clock.Now(), 0), func() {
		e.postLater(func() step.Event {
			if t.gen != gen {
				return nil
			}
			return step.TimerFired{Name: name}
		})
	})
}

// sleepBackoff sleeps for the backoff of the given attempt. It returns false if ctx is done first.
func (e *Engine) sleepBackoff(ctx context.Context, attempt int) bool {
	d := longRetry
	if attempt < 6 {
		d = min(firstRetry<<attempt, longRetry)
	}
	return e.sleep(ctx, d)
}

// sleep sleeps for d. It returns false if ctx is done first.
func (e *Engine) sleep(ctx context.Context, d time.Duration) bool {
	t := e.cfg.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C():
		return true
	}
}

// awaitWrites waits until the queued CIB writes are done. It is called before this node leaves the cluster,
// because one of the writes might hold the result of a stop operation. If that result were lost, the other nodes
// would consider the resource active and would fence this node.
func (e *Engine) awaitWrites() {
	limit := e.cfg.Clock.NewTimer(stopTimeout)
	defer limit.Stop()
	select {
	case <-e.flushed:
	case <-e.ctx.Done():
	case <-limit.C():
		e.cfg.Log.Error("timed out writing this node's operation results to the CIB; leaving the cluster anyway",
			"waited", stopTimeout)
	}
}

// awaitSends waits until the queued messages have been passed to the messaging daemon, which orders them before the request
// to leave the group. One of them tells the other nodes that they need not fence this node.
func (e *Engine) awaitSends() {
	limit := e.cfg.Clock.NewTimer(stopTimeout)
	defer limit.Stop()
	select {
	case <-e.sent:
	case <-e.ctx.Done():
	case <-limit.C():
		e.cfg.Log.Error("timed out telling the other nodes that this node is leaving; they may fence it", "waited", stopTimeout)
	}
}

// leaveGroup clears the executor's history, leaves the group and ends the controller.
func (e *Engine) leaveGroup(cause error) {
	ctx, cancel := context.WithTimeout(e.ctx, stopTimeout)
	defer cancel()
	// In maintenance mode, resources stay active after the node has left, and an administrator might start or stop
	// them by hand before the node rejoins. Clear the executor's history, so that the resources are probed when
	// the node rejoins.
	soon, done := context.WithTimeout(ctx, stopTimeout/2)
	if err := e.cfg.Exec.Forget(soon, ""); err != nil {
		e.cfg.Log.Warn("cannot clear the executor's history", "error", err.Error())
	}
	done()
	if g := e.group.get(); g != nil {
		if err := g.Leave(ctx); err != nil {
			e.cfg.Log.Warn("cannot leave the controllers' process group cleanly", "error", fmt.Sprint(err))
		}
	}
	e.cancel(cause)
}
