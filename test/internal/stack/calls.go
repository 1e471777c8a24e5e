// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// Limits on how often the controller repeats a request.
const (
	maxRefusedWrites = 20
	maxExecutorCalls = 100
)

var errUnavailable = ipc.ErrUnavailable

// A writer sends the controller's changes to the CIB one at a time. While the outcome of a change is
// unknown, the writer resends the change with the same ID.
type writer struct {
	c       *controller
	run     string
	number  int
	waiting []step.Action
	busy    bool
}

func (w *writer) add(a step.Action) {
	w.waiting = append(w.waiting, a)
	if !w.busy {
		w.busy = true
		w.c.post(requestStream, w.next)
	}
}

func (w *writer) next() {
	if len(w.waiting) == 0 {
		w.busy = false
		return
	}
	first := w.waiting[0]
	w.waiting = w.waiting[1:]
	w.number++
	id := w.run + "-" + strconv.Itoa(w.number)
	switch a := first.(type) {
	case step.Write:
		tokens := w.batch(&a)
		a.Req.ID, a.Req.HeldOnly = id, true
		if w.c.w.isTraced() {
			w.c.w.logf(w.c.m, "write: %s %s %s", a.Req.Op, a.Req.XPath, a.Req.Data)
		}
		w.send(tokens, 0, func(s *cibServer, done func(cib.Result, error)) { s.write(a.Req, false, done) })
	case step.Attr:
		a.Up.ID = id
		w.c.w.logf(w.c.m, "write: attribute %s of %s = %q", a.Up.Name, a.Up.Node, a.Up.Value)
		w.send([]step.Token{a.Token}, 0, func(s *cibServer, done func(cib.Result, error)) {
			s.setAttr(a.Up, func(_ cib.Result, err error) {
				done(cib.Result{Version: operation.VersionOf(s.core.Root())}, err)
			})
		})
	}
}

// batch merges waiting writes into the given write, as the real controller does. It returns the tokens of all merged
// writes.
func (w *writer) batch(all *step.Write) []step.Token {
	combined, more, rest := step.Batch(*all, w.waiting)
	tokens := append([]step.Token{all.Token}, more...)
	*all, w.waiting = combined.(step.Write), rest //nolint:forcetypeassert // Batch returns a write for a write
	return tokens
}

func (w *writer) send(tokens []step.Token, attempt int, submit func(*cibServer, func(cib.Result, error))) {
	c, server := w.c, w.c.m.cib
	again := func() { c.retry(attempt, func() { w.send(tokens, attempt+1, submit) }) }
	answered := func(res cib.Result, err error) {
		outcome := cib.OutcomeOf(err)
		if err != nil && (outcome == cib.OutcomeOpen || outcome == cib.OutcomeLater && attempt < maxRefusedWrites) {
			again()
			return
		}
		if outcome == cib.OutcomeMade {
			err = nil
		}
		for _, t := range tokens {
			c.step(step.WriteDone{Token: t, Version: res.Version, Err: err})
		}
		w.next()
	}
	c.call(c.m.procs[cibDaemon], func(answer func(func())) {
		submit(server, func(res cib.Result, err error) { answer(func() { answered(res, err) }) })
	}, again)
}

// A jobKey identifies a queue of executor requests. Requests with the same key run in order.
type jobKey struct {
	on       step.Machine
	resource string
}

// A job is a function that makes one request to an executor. It returns the event that reports the result to the
// controller, or nil if the request has no answer. If the executor stays unreachable, the job is called with a nil executor.
type job func(*executor) (step.Event, error)

func (c *controller) execute(a step.Execute) {
	if a.On != 0 {
		c.w.onRemoteOrder(a.Op)
	}
	c.enqueue(jobKey{a.On, a.Op.Resource}, func(e *executor) (step.Event, error) {
		if e == nil {
			return step.Accepted{Token: a.Token, Err: errUnavailable}, nil
		}
		call, err := e.execute(a.Op)
		return step.Accepted{Token: a.Token, CallID: call, Err: err}, err
	})
}

func (c *controller) cancelOp(a step.CancelOp) {
	c.enqueue(jobKey{a.On, a.Resource}, func(e *executor) (step.Event, error) {
		if e == nil {
			return step.Cancelled{Token: a.Token, Err: errUnavailable}, nil
		}
		known := e.cancel(queue.Key{Resource: a.Resource, Action: a.Action, Interval: a.Interval})
		return step.Cancelled{Token: a.Token, Known: known}, nil
	})
}

func (c *controller) forget(a step.ForgetRsc) {
	c.enqueue(jobKey{a.On, a.Resource}, func(e *executor) (step.Event, error) {
		if e == nil {
			return step.Cancelled{Token: a.Token, Known: true, Err: errUnavailable}, nil
		}
		if err := e.core.CheckForget(a.Resource); err != nil && !a.Disown {
			return step.Cancelled{Token: a.Token, Known: true, Err: err}, nil
		}
		e.forget(a.Resource)
		if a.Disown {
			e.apply(e.core.Disown(c.w.now, a.Resource))
		}
		return step.Cancelled{Token: a.Token, Known: true}, nil
	})
}

func (c *controller) metadata(a step.Metadata) {
	c.after(c.w.randomBetween(time.Millisecond, 30*time.Millisecond), func() {
		got := step.GotMetadata{On: a.On, Agent: a.Agent, Text: agentMetadata}
		if e := c.executorOf(a.On); e == nil || !e.running() {
			got.Text, got.Err = "", errUnavailable
		}
		c.step(got)
	})
}

// executorOf returns the executor of this node or of an attached remote node, or nil.
func (c *controller) executorOf(on step.Machine) *executor {
	if on == 0 {
		return c.m.executor
	}
	if s := c.sessions[on]; s != nil && s.live() {
		return s.serving
	}
	return nil
}

func (c *controller) enqueue(key jobKey, j job) {
	c.jobs[key] = append(c.jobs[key], j)
	if len(c.jobs[key]) == 1 {
		c.runJob(key, 0)
	}
}

func (c *controller) runJob(key jobKey, attempt int) {
	j := c.jobs[key][0]
	finish := func(ev step.Event) {
		c.jobs[key] = c.jobs[key][1:]
		if len(c.jobs[key]) > 0 {
			c.runJob(key, 0)
		}
		if ev != nil {
			c.step(ev)
		}
	}
	again := func() {
		if attempt < maxExecutorCalls && (key.on == 0 || c.sessions[key.on] != nil) {
			c.retry(attempt, func() { c.runJob(key, attempt+1) })
			return
		}
		ev, _ := j(nil)
		finish(ev)
	}
	e := c.executorOf(key.on)
	if e == nil {
		c.post(answerStream, again)
		return
	}
	c.call(e.process, func(answer func(func())) {
		ev, err := j(e)
		if errors.Is(err, lrmd.ErrClosed) {
			answer(again)
			return
		}
		answer(func() { finish(ev) })
	}, again)
}
