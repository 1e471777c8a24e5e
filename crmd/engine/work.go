// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/transition"
	"github.com/quorate/quorate/transition/graph"
)

// execAttempts limits how often a request is sent to an executor that does not answer. The attempts last long enough
// for the executor to restart.
const execAttempts = 100

// An executorConn is a connection to the executor of this node or of a remote node.
type executorConn struct {
	lrmd.Executor
	ctx context.Context //nolint:containedctx // ends when the remote node is detached
	end context.CancelFunc
	// The turn channel is a lock that keeps the executor's snapshots and replies in order. The engine takes the lock
	// before it requests a snapshot. It releases the lock after passing the snapshot to the state machine. Without the
	// lock, the state machine could receive the reply to a request first, and then an older snapshot that does not
	// reflect the request.
	turn chan struct{}
	// endWatch ends the latest watch of the executor.
	endWatch atomic.Pointer[context.CancelFunc]

	mu sync.Mutex
	// unsent holds, for each resource, the cancellations that the executor has never answered. It is guarded by mu.
	unsent map[string][]step.CancelOp
	// recalled counts the queued cancellations of starts and promotions. It is guarded by mu.
	recalled map[activation]int
}

// An activation identifies the start or the promotion of a resource.
type activation struct{ resource, action string }

func newExecutorConn(ctx context.Context, x lrmd.Executor, end context.CancelFunc) *executorConn {
	return &executorConn{
		Executor: x, ctx: ctx, end: end, turn: make(chan struct{}, 1),
		unsent: map[string][]step.CancelOp{}, recalled: map[activation]int{},
	}
}

// takeTurn locks m.turn, and returns the function that unlocks it.
func (m *executorConn) takeTurn() (release func()) {
	m.turn <- struct{}{}
	return func() { <-m.turn }
}

// enqueueJob queues a job behind the earlier jobs for the same resource and machine.
func (e *Engine) enqueueJob(on step.Machine, resource string, job func(*executorConn)) {
	if m := e.machines[on]; m != nil {
		e.checkOverflow(e.execs.push(e, strconv.Itoa(int(on))+" "+resource, func() { job(m) }))
	}
}

func (e *Engine) execute(m *executorConn, x step.Execute) {
	var call int
	// Give up on an operation whose cancellation is queued behind it. An executor that returns from an outage would
	// otherwise begin the operation before it learns of the cancellation. If an attempt may have arrived, its error is
	// reported, and the operation can count as lost.
	mayHaveArrived := false
	err := e.retryUnless(m, func() bool { return mayHaveArrived && m.isRecalled(x.Op) }, func() (err error) {
		if err := m.repeatCancellations(x.Op); err != nil {
			return err
		}
		if !mayHaveArrived && m.isRecalled(x.Op) {
			return step.ErrNotSent
		}
		call, err = m.Execute(m.ctx, x.Op)
		mayHaveArrived = mayHaveArrived || !errors.Is(err, ipc.ErrNotConnected)
		return err
	})
	defer m.takeTurn()()
	e.post(step.Accepted{Token: x.Token, CallID: call, Err: err})
}

// enqueueCancellation queues a cancellation, and makes it known to the earlier jobs.
func (e *Engine) enqueueCancellation(x step.CancelOp) {
	if m := e.machines[x.On]; m != nil {
		m.countRecall(x, 1)
	}
	e.enqueueJob(x.On, x.Resource, func(m *executorConn) {
		m.countRecall(x, -1)
		e.cancelOp(m, x)
	})
}

func (m *executorConn) countRecall(x step.CancelOp, n int) {
	if x.Action != "start" && x.Action != "promote" {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	a := activation{x.Resource, x.Action}
	if m.recalled[a] += n; m.recalled[a] == 0 {
		delete(m.recalled, a)
	}
}

func (m *executorConn) isRecalled(op lrmd.Op) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.recalled[activation{op.Resource, op.Action}] > 0
}

func (e *Engine) cancelOp(m *executorConn, x step.CancelOp) {
	var known bool
	err := e.withRetries(m, func() (err error) {
		known, err = m.Cancel(m.ctx, x.Resource, x.Action, x.Interval)
		return err
	})
	if isTransient(err) {
		m.mu.Lock()
		m.unsent[x.Resource] = append(m.unsent[x.Resource], x)
		m.mu.Unlock()
	}
	defer m.takeTurn()()
	e.post(step.Cancelled{Token: x.Token, Known: known, Err: err})
}

// repeatCancellations sends the unanswered cancellations of a resource's monitors again, if op changes the state of that
// resource. After a long outage, a stop could otherwise arrive without the cancellation that preceded it, and the monitor
// would report the stopped resource as failed.
func (m *executorConn) repeatCancellations(op lrmd.Op) error {
	if op.Interval > 0 || op.Action == "monitor" || op.Action == "notify" {
		return nil
	}
	m.mu.Lock()
	unsent := m.unsent[op.Resource]
	m.mu.Unlock()
	for _, x := range unsent {
		if _, err := m.Cancel(m.ctx, x.Resource, x.Action, x.Interval); isTransient(err) {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.unsent, op.Resource)
	return nil
}

func (e *Engine) forget(m *executorConn, x step.ForgetRsc) {
	err := e.withRetries(m, func() error {
		if x.Disown {
			return m.Disown(m.ctx, x.Resource)
		}
		return m.Forget(m.ctx, x.Resource)
	})
	defer m.takeTurn()()
	e.post(step.Cancelled{Token: x.Token, Known: true, Err: err})
}

// inform sends the executor a request whose answer the state machine does not need. If the
// request fails, inform merely logs the error.
func (e *Engine) inform(m *executorConn, subject string, send func() error) {
	if err := e.withRetries(m, send); err != nil {
		e.cfg.Log.Info("cannot inform an executor", "about", subject, "error", err)
	}
}

// withRetries calls f again for as long as the executor does not answer, up to execAttempts times. It does not wait
// after the last attempt, because the state machine must learn of the error before it gets the executor's next snapshot.
func (e *Engine) withRetries(m *executorConn, f func() error) error {
	return e.retryUnless(m, func() bool { return false }, f)
}

// retryUnless is like [Engine.withRetries], but also gives up if isObsolete returns true after a failed attempt.
func (e *Engine) retryUnless(m *executorConn, isObsolete func() bool, f func() error) error {
	var err error
	for attempt := range execAttempts {
		if err = f(); !isTransient(err) || attempt == execAttempts-1 || isObsolete() || !e.sleepBackoff(m.ctx, attempt) {
			break
		}
	}
	return err
}

// metadataTimeout is the timeout of an agent's meta-data action.
const metadataTimeout = 10 * time.Second

func (e *Engine) metadata(m *executorConn, x step.Metadata) {
	ctx, cancel := context.WithTimeout(m.ctx, metadataTimeout)
	defer cancel()
	text, err := m.Metadata(ctx, x.Agent)
	e.post(step.GotMetadata{On: x.On, Agent: x.Agent, Text: text, Err: err})
}

func (e *Engine) fence(x step.RunFence) {
	var err error
	if x.Run.Delay > 0 {
		t := e.cfg.Clock.NewTimer(x.Run.Delay)
		select {
		case <-e.ctx.Done():
			err = e.ctx.Err()
		case <-t.C():
		}
		t.Stop()
	}
	if err == nil {
		ctx := fencer.WithCheck(e.ctx, func() error { return e.recheckFence(x) })
		err = e.cfg.Fencer.Fence(ctx, x.Device, x.Run.Action, x.Run.Target, x.Run.Timeout)
	}
	e.post(step.FenceRan{ID: x.Run.ID, Op: x.Run.Op, Err: err})
}

// A targetChecker is a [Fencer] that can ask a device whether it controls a target.
type targetChecker interface {
	Knows(ctx context.Context, d fencing.Device, target string, timeout time.Duration) error
}

var _ targetChecker = (*fencer.Fencer)(nil)

// queryFenceTarget asks a fence device whether the device controls the target. The query runs while the fencing
// delay is elapsing. If the device does not control the target, the method tells the state machine. If the query
// fails for any other reason, the error is ignored, because the device is asked again when the delay ends.
func (e *Engine) queryFenceTarget(x step.QueryFenceTarget) {
	checker, ok := e.cfg.Fencer.(targetChecker)
	if !ok {
		return
	}
	err := checker.Knows(e.ctx, x.Device, x.Run.Target, 2*x.Run.Delay) // The query gets half of the timeout.
	var failure *fencing.Failure
	if errors.As(err, &failure) && failure.Cause == fencing.NotItsTarget {
		e.post(step.FenceTargetRejected{ID: x.Run.ID, Op: x.Run.Op, Err: err})
	}
}

// recheckFence asks the state machine whether an order to run a fence device is still valid. If recheckFence
// returns an error, the caller must not start the fence agent.
func (e *Engine) recheckFence(x step.RunFence) error {
	withdrawn, err := queryLoop(e.ctx, e, func() error { return e.core.RecheckFence(x) })
	if withdrawn == nil {
		return err
	}
	e.cfg.Log.Warn("canceled a fencing action before starting the fence agent",
		"target", x.Run.Target, "device", x.Run.Device, "why", withdrawn.Error())
	return withdrawn
}

// alertTimeout limits how long starting an alert agent may take.
const alertTimeout = 10 * time.Second

func (e *Engine) alert(x step.Alert) {
	if e.cfg.Alert == nil {
		return
	}
	ctx, cancel := context.WithTimeout(e.ctx, alertTimeout)
	defer cancel()
	if err := e.cfg.Alert(ctx, lrmd.Alert(x.Call)); err != nil {
		e.cfg.Log.Warn("cannot start an alert agent", "alert", x.Call.ID, "agent", x.Call.Path, "error", err.Error())
	}
}

func (e *Engine) compute(x step.Compute) {
	ctx, cancel := context.WithCancel(e.ctx)
	e.endCompute = cancel
	e.wg.Go(func() {
		defer cancel()
		reply, err := e.cfg.Policy.Compute(ctx, x.Req)
		if err != nil && ctx.Err() != nil {
			err = ctx.Err() // The core has to distinguish a canceled run from a failure of the daemon.
		}
		var g *graph.Graph
		if err == nil {
			g, err = graph.Parse(reply.Graph)
		}
		e.post(step.Computed{Token: x.Token, Graph: g, Reply: withoutGraph(reply), Err: err})
	})
}

func withoutGraph(r pengine.Reply) pengine.Reply {
	r.Graph = nil
	return r
}

// A runHandle holds the queue of the current transition.
type runHandle struct {
	mu sync.Mutex
	q  *queue[step.Action] // guarded by mu
}

func (h *runHandle) push(x step.Action) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.q == nil || h.q.push(x)
}

func (h *runHandle) reset() *queue[step.Action] {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.q = newQueue[step.Action]()
	return h.q
}

// beginTransition starts a transition. One goroutine reads the steps of the transition, and a second goroutine sends
// the transition all action results and any request to abort.
//
// An earlier transition may still be running if this node gave up the DC role and then won
// it again. That transition is canceled, and its remaining events are dropped.
func (e *Engine) beginTransition(x step.Begin) {
	q := e.run.reset()
	if e.endRun != nil {
		e.endRun()
	}
	ctx, cancel := context.WithCancel(e.ctx)
	e.endRun = cancel
	e.runs++
	n := e.runs
	present := func(ev step.Event) {
		e.postLater(func() step.Event {
			if e.runs != n {
				return nil
			}
			return ev
		})
	}
	e.wg.Go(func() {
		defer cancel()
		run, err := e.cfg.Engine.Begin(ctx, x.Graph, x.Opts)
		if err != nil {
			present(step.TransitionLost{Err: err})
			return
		}
		e.wg.Go(func() { e.forwardResults(ctx, run, q) })
		for {
			s, err := run.Next(ctx)
			if err != nil {
				present(step.TransitionLost{Err: err})
				return
			}
			present(step.TransitionStep{Step: s})
			if _, last := s.(*transition.Done); last {
				return
			}
		}
	})
}

func (e *Engine) forwardResults(ctx context.Context, run transition.Run, q *queue[step.Action]) {
	for {
		eff, ok := q.pop(ctx)
		if !ok {
			return
		}
		var err error
		switch x := eff.(type) {
		case step.Confirm:
			err = run.Confirm(ctx, x.Confirm)
		case step.Abort:
			err = run.Abort(ctx, x.Abort)
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, transition.ErrClosed) {
			e.cfg.Log.Warn("cannot send an action result or an abort request to the transition engine", "error", err.Error())
		}
	}
}
