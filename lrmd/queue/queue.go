// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"container/heap"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/invariant"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// A Core is the state machine of the operation queue. It is not safe for concurrent use.
type Core struct {
	cfg       Config
	lastCall  int
	lastRun   Run
	byKey     map[Key]*entry // recurring operations
	running   map[Run]*entry
	resources map[string]*resource
	timers    timers
	once      lane
	recurring lane
	// The field named connecting is a separate concurrency limit for operations that connect to remote nodes.
	// These operations only wait for the network, and the wait can be long if a remote node is dead. They
	// therefore must not count against the limit for agents.
	connecting lane
	known      int
	history    map[Key]lrmd.Result
	requests   requestTracker
	instances  lrmd.Instances
	unpromoted map[string]bool // the instances that this process has started or demoted, and not promoted since
	blocked    map[string]int  // number of unkillable processes, by resource
	lingering  map[string]bool // see [Core.SetLingering]
	cleanedUp  map[string]bool // the resources without a result since [Core.noteCleanup]
	holds      hold.Ledger
	gate       hold.Gate
	out        []Output
}

type phase int

const (
	delayed phase = iota // waiting for its start delay
	queued
	running
	waiting // waiting for its next recurring run
)

var phaseNames = map[phase]string{delayed: "delayed", queued: "queued", running: "running", waiting: "waiting"}

// An entry holds the scheduling state of one operation in the queue.
type entry struct {
	call     int
	op       lrmd.Op
	phase    phase
	run      Run
	due      time.Duration // when the timer expires
	heapAt   int           // index in the timer heap, or -1 if there is no timer
	queuedAt time.Duration
	waited   time.Duration
	// The field named cancelled is set if a recurring operation was canceled while its agent was running. The
	// field named replaced is set if a new operation with the same key arrived while the agent was running. The
	// new operation runs after that agent has exited.
	cancelled, replaced bool
	// The field named forgotten is set if [Core.Forget] was called while the agent of a recurring operation was
	// running. The result of that run is then not added to the history.
	forgotten bool
	// overdraws is set while the operation runs without counting against its concurrency limit; see [Core.overdraw].
	overdraws bool
	// reported is set once the latest result has been sent to the watchers.
	reported bool
	last     verdict
	// firstRun is set while a probe runs a second time, with other parameters. It holds the
	// result of the first run.
	firstRun *lrmd.Result
}

type verdict struct {
	exit   lrmd.ExitCode
	status lrmd.OpStatus
}

func (e *entry) recurs() bool { return e.op.Interval > 0 }

// The resource type holds the queue of operations for one cluster resource, in the order in which they will run.
type resource struct {
	name  string
	queue []*entry // a one-shot operation holds its place here during its start delay
	busy  *entry
	ops   int // number of operations, including idle recurring ones
}

// A lane is a category of operations that has its own concurrency limit.
type lane struct {
	max, running int
	ready        []*resource   // resources whose next operation belongs to this lane
	answeredAt   time.Duration // when an operation within the limit last ended other than by a timeout
}

// New returns an empty queue.
func New(cfg Config) *Core {
	return &Core{
		cfg: cfg, byKey: map[Key]*entry{}, running: map[Run]*entry{},
		resources: map[string]*resource{}, history: map[Key]lrmd.Result{},
		blocked: map[string]int{}, instances: lrmd.Instances{}, unpromoted: map[string]bool{},
		requests: newRequestTracker(maxEnded), lingering: map[string]bool{}, cleanedUp: map[string]bool{},
		once: lane{max: cfg.MaxOnce}, recurring: lane{max: cfg.MaxRecurring}, connecting: lane{max: cfg.MaxOps},
	}
}

// Submit accepts an operation and returns its call ID. A retried request returns the original
// call ID and runs nothing.
//
// A recurring operation replaces any existing operation with the same key, and the old operation is reported as
// canceled. The new operation normally skips its start delay. It is delayed only if the old operation was still waiting
// for its own start delay.
func (c *Core) Submit(now time.Duration, op lrmd.Op) (int, []Output, error) {
	if err := check(op); err != nil {
		return 0, nil, err
	}
	permit := op.Permit
	op.Permit = hold.Permit{}
	if call, ok := c.requests.callID(op); ok {
		if c.gate.Admit(op.Resource, permit) == nil {
			c.announce(op.Resource) // The controller has repeated the request with a new permit.
		}
		c.handleRetry(op, call)
		return call, c.takeOutputs(), nil
	}
	if op.Timeout == 0 {
		op.Timeout = DefaultTimeout
	}
	old := c.byKey[KeyOf(op)]
	if old != nil && old.cancelled {
		old = nil // the canceled operation gets its own final report
	}
	if old == nil && c.known >= c.cfg.MaxOps {
		return 0, nil, fmt.Errorf("%w: %d", lrmd.ErrBusy, c.known)
	}
	if err := c.admit(op, permit); err != nil {
		return 0, nil, err
	}
	c.lastCall++
	c.queueHolds(op, permit)
	saved := op
	c.requests.accept(op, c.lastCall)
	c.emit(Save{Change{Accepted: &saved, CallID: c.lastCall}})
	if op.Interval > 0 && old != nil {
		c.replace(now, old, op)
	} else {
		c.add(now, op)
	}
	c.dispatch(now)
	return c.lastCall, c.takeOutputs(), nil
}

// handleRetry handles a retried request. If the operation has finished, its result is reported again, because the
// caller might have missed the first report. The result is not reported again if later operations have superseded it.
// For example, suppose that a start request is retried after a promotion has run. A second report of the start would
// hide the result of the promotion.
func (c *Core) handleRetry(op lrmd.Op, call int) {
	if last, ok := c.history[KeyOf(op)]; ok && last.CallID == call {
		if op.Interval > 0 || !c.isSuperseded(op.Resource, call) {
			c.emit(Report{last})
		}
		return
	}
	for _, e := range c.entries() {
		if e.call == call {
			return // the operation has not finished yet
		}
	}
	c.emit(Report{canceledResult(op, call, lrmd.Result{})})
}

// isSuperseded reports whether a one-shot operation on the resource was accepted after the
// given call.
func (c *Core) isSuperseded(resource string, call int) bool {
	for k, r := range c.history {
		if k.Resource == resource && k.Interval == 0 && r.CallID > call {
			return true
		}
	}
	return slices.ContainsFunc(c.entries(), func(e *entry) bool {
		return e.op.Resource == resource && !e.recurs() && e.call > call
	})
}

func check(op lrmd.Op) error {
	switch {
	case op.Resource == "" || op.Action == "" || op.Agent.Class == "":
		return fmt.Errorf("%w: resource, agent class and action are required", lrmd.ErrInvalid)
	case op.Interval < 0 || op.Timeout < 0 || op.StartDelay < 0,
		op.Interval > maxSpan || op.Timeout > maxSpan || op.StartDelay > maxSpan:
		return fmt.Errorf("%w: interval, timeout and start delay must be between 0 and ten years", lrmd.ErrInvalid)
	case op.Interval > 0 && len(op.Holds()) > 0:
		return fmt.Errorf("%w: the action %s cannot have an interval", lrmd.ErrInvalid, op.Action)
	}
	return nil
}

func (c *Core) add(now time.Duration, op lrmd.Op) {
	e := &entry{call: c.lastCall, op: op, heapAt: -1}
	c.track(e)
	if op.Action == "stop" {
		c.cancelDelayed(now, op.Resource)
	}
	if op.StartDelay > 0 {
		c.delay(now, e)
	} else {
		c.enqueue(now, e)
	}
}

// delay makes an operation wait for its start delay. A one-shot operation keeps its place in the
// resource's queue meanwhile, so that later operations cannot overtake it.
func (c *Core) delay(now time.Duration, e *entry) {
	e.phase = delayed
	c.arm(e, now+e.op.StartDelay)
	if !e.recurs() {
		r := c.resource(e.op.Resource)
		r.queue = append(r.queue, e)
	}
}

// track adds e to the known operations.
func (c *Core) track(e *entry) {
	c.known++
	c.resource(e.op.Resource).ops++
	if e.recurs() {
		c.byKey[KeyOf(e.op)] = e
	}
}

// replace replaces the operation in e with op, which has the same key.
func (c *Core) replace(now time.Duration, e *entry, op lrmd.Op) {
	c.emit(Save{Change{Dropped: true, CallID: e.call}})
	c.emit(Report{canceledResult(e.op, e.call, lrmd.Result{})})
	c.requests.markFinished(e.op)
	delete(c.history, KeyOf(op))
	e.call, e.op, e.reported, e.cancelled = c.lastCall, op, false, false
	switch {
	case e.phase == running:
		e.replaced = true
	case e.phase == queued:
	case e.phase == delayed && op.StartDelay > 0:
		c.disarm(e)
		// Keep the earlier due time. Otherwise, repeated requests could delay the operation forever.
		c.arm(e, min(e.due, now+op.StartDelay))
	default:
		c.disarm(e)
		c.enqueue(now, e)
	}
}

func (c *Core) resource(name string) *resource {
	r := c.resources[name]
	if r == nil {
		r = &resource{name: name}
		c.resources[name] = r
	}
	return r
}

// Tick handles all timers that have expired.
func (c *Core) Tick(now time.Duration) []Output {
	for len(c.timers) > 0 && c.timers[0].due <= now {
		e := c.timers[0]
		c.disarm(e)
		if e.phase == queued {
			c.expire(now, e)
			continue
		}
		if e.recurs() {
			c.enqueue(now, e)
		} else {
			c.markQueued(now, e)
		}
	}
	c.dispatch(now)
	return c.takeOutputs()
}

// Next returns the time at which the caller should call [Core.Tick] again.
func (c *Core) Next() (at time.Duration, ok bool) {
	at, ok = c.stallsAt()
	if len(c.timers) > 0 && (!ok || c.timers[0].due < at) {
		return c.timers[0].due, true
	}
	return at, ok
}

// Finished handles the end of a run. It fills in the Op, CallID and Queued fields of res.
// An unknown run is ignored.
func (c *Core) Finished(now time.Duration, run Run, res lrmd.Result) []Output {
	e := c.running[run]
	if e == nil {
		return nil
	}
	delete(c.running, run)
	c.lane(e).free(now, e, res)
	r := c.resources[e.op.Resource]
	r.busy = nil
	res.Op, res.CallID, res.Queued = c.opToRun(e), e.call, e.waited
	c.observeRole(res)
	c.settleHolds(e, res)
	if c.needsSecondProbe(e, res) {
		// Start the second run at once, in the concurrency slot that the first run has just
		// freed, so that both runs finish within the operation's timeout.
		e.firstRun = &res
		r.queue = slices.Insert(r.queue, 0, e)
		c.start(now, r)
		return c.takeOutputs()
	}
	c.handleResult(now, e, res)
	c.makeReady(r)
	c.dispatch(now)
	return c.takeOutputs()
}

// handleResult handles the result of one run of an operation.
func (c *Core) handleResult(now time.Duration, e *entry, res lrmd.Result) {
	switch {
	case e.cancelled:
		c.emit(Report{e.finalCanceledResult(res)})
		c.drop(e)
	case e.replaced:
		e.replaced = false
		c.enqueue(now, e)
	case e.recurs():
		c.reportIfChanged(e, res)
		e.phase = waiting
		c.arm(e, nextRun(now, e.op.Interval))
	default:
		res = resolveDegraded(c.checkProbe(c.chooseResult(e, res)))
		if res.Op.ShowsState() {
			delete(c.cleanedUp, res.Op.Resource)
		}
		c.refuteHolds(res)
		c.instances.Observe(res)
		c.remember(e, res)
		c.emit(Report{res})
		c.drop(e)
	}
}

// reportIfChanged reports the result of a recurring operation if it differs from the
// previous one, or if the operation asks for every result.
func (c *Core) reportIfChanged(e *entry, res lrmd.Result) {
	v := verdict{res.ExitCode, res.Status}
	if e.reported && v == e.last && !e.op.Every {
		return
	}
	e.reported, e.last = true, v
	c.remember(e, res)
	c.emit(Report{res})
}

func (c *Core) remember(e *entry, res lrmd.Result) {
	if e.forgotten {
		c.emit(Save{Change{Dropped: true, CallID: e.call}})
		return
	}
	c.history[KeyOf(res.Op)] = res
	saved := res
	c.emit(Save{Change{Result: &saved, CallID: e.call}})
}

func (c *Core) drop(e *entry) {
	c.requests.markFinished(e.op)
	c.known--
	invariant.Check(c.known >= 0, "unexpected number of known operations: %d", c.known)
	if e.recurs() && c.byKey[KeyOf(e.op)] == e {
		delete(c.byKey, KeyOf(e.op))
	}
	r := c.resources[e.op.Resource]
	r.ops--
	if r.ops == 0 {
		delete(c.resources, r.name)
	}
}

func (c *Core) lane(e *entry) *lane {
	if e.op.Agent.IsConnection() {
		return &c.connecting
	}
	if e.recurs() {
		return &c.recurring
	}
	return &c.once
}

func (c *Core) enqueue(now time.Duration, e *entry) {
	r := c.resource(e.op.Resource)
	at := len(r.queue)
	// Let a one-shot operation overtake the queued monitors of its resource, if those monitors have already reported a
	// result. Otherwise the operation would have to wait until a concurrency slot for monitors is free.
	for !e.recurs() && at > 0 && r.queue[at-1].reported {
		at--
	}
	if at == 0 && len(r.queue) > 0 {
		c.unready(r)
	}
	r.queue = slices.Insert(r.queue, at, e)
	c.markQueued(now, e)
}

// markQueued makes an operation eligible to run once it reaches the front of its resource's queue.
func (c *Core) markQueued(now time.Duration, e *entry) {
	r := c.resources[e.op.Resource]
	e.phase, e.queuedAt = queued, now
	if c.blocked[r.name] > 0 {
		c.arm(e, now+e.op.Timeout)
	}
	if r.queue[0] == e {
		c.makeReady(r)
	}
}

// makeReady adds a resource to the list of resources that are waiting for a concurrency slot. There is one such
// list for each category of operations. The method does nothing if the resource is busy or blocked, or if its next
// operation is not due yet.
func (c *Core) makeReady(r *resource) {
	if r.busy != nil || len(r.queue) == 0 || r.queue[0].phase == delayed || c.blocked[r.name] > 0 {
		return
	}
	l := c.lane(r.queue[0])
	if !slices.Contains(l.ready, r) {
		l.ready = append(l.ready, r)
	}
}

func (c *Core) unready(r *resource) {
	c.connecting.ready = remove(c.connecting.ready, r)
	c.once.ready = remove(c.once.ready, r)
	c.recurring.ready = remove(c.recurring.ready, r)
}

func (c *Core) dispatch(now time.Duration) {
	for _, l := range []*lane{&c.once, &c.recurring, &c.connecting} {
		for l.running < l.max && len(l.ready) > 0 {
			r := l.ready[0]
			l.ready = l.ready[1:]
			c.start(now, r)
		}
	}
	if at, waits := c.stallsAt(); waits && at <= now {
		c.overdraw(now)
	}
}

func (c *Core) start(now time.Duration, r *resource) {
	e := r.queue[0]
	r.queue = r.queue[1:]
	invariant.Check(r.busy == nil, "two operations of resource %s are running at once", r.name)
	r.busy = e
	if e.firstRun == nil {
		c.holds.Begin(r.name)
	}
	c.lane(e).running++
	c.lastRun++
	e.phase, e.run, e.waited = running, c.lastRun, now-e.queuedAt
	c.running[e.run] = e
	c.emit(Start{Run: e.run, CallID: e.call, Op: c.opToRun(e)})
}

func (c *Core) arm(e *entry, due time.Duration) {
	e.due = due
	heap.Push(&c.timers, e)
}

func (c *Core) disarm(e *entry) {
	if e.heapAt >= 0 {
		heap.Remove(&c.timers, e.heapAt)
	}
}

func (c *Core) emit(o Output) { c.out = append(c.out, o) }

func (c *Core) takeOutputs() []Output {
	out := c.out
	c.out = nil
	return out
}

func remove[T comparable](s []T, v T) []T {
	if i := slices.Index(s, v); i >= 0 {
		return slices.Delete(s, i, i+1)
	}
	return s
}
