// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition"
	transitionmachine "github.com/quorate/quorate/transition/machine"
)

// compute requests a transition from the node's scheduler daemon, which runs the real scheduler.
func (c *controller) compute(a step.Compute) {
	answered := false
	finish := func(ev step.Computed) {
		if !answered {
			answered = true
			ev.Token = a.Token
			c.step(ev)
		}
	}
	c.cancelCompute = func() { c.post(answerStream, func() { finish(step.Computed{Err: context.Canceled}) }) }
	server := c.m.procs[schedulerDaemon]
	c.call(server, func(answer func(func())) {
		server.after(c.w.randomBetween(time.Millisecond, c.w.cfg.computeTime), func() {
			if answered {
				answer(func() {})
				return
			}
			ev := c.w.runScheduler(a.Req)
			answer(func() { finish(ev) })
		})
	}, func() { finish(step.Computed{Err: errUnavailable}) })
}

func (w *world) runScheduler(req pengine.Request) step.Computed {
	root, err := document.Parse(req.CIB)
	must(err)
	w.transitions++
	res, err := sched.Schedule(sched.Input{CIB: root, Now: req.Now, TransitionID: w.transitions})
	if err != nil && w.saboteur != nil {
		return step.Computed{Err: err}
	}
	must(err)
	if w.trace != nil { // The record omits the input, in which nearly every expected text would occur.
		fmt.Fprintf(w.trace, traceFormat, w.now.Seconds(), "-", fmt.Sprintf("scheduler input %d: %s", w.transitions, req.CIB))
	}
	if w.isTraced() {
		for _, c := range res.Changes {
			w.logf(nil, "plan %d: %s %s %s %s>%s %s", w.transitions, c.Verb, c.Resource, c.Node, c.From, c.To, c.Reason)
		}
	}
	res.Graph = w.saboteur.replacePlan(root, res.Graph)
	return step.Computed{Graph: res.Graph, Reply: pengine.Reply{
		InputFile:  fmt.Sprintf("pe-input-%d.bz2", w.transitions),
		Actions:    len(res.Graph.Synapses),
		Warnings:   slices.Concat(res.Warnings, res.FencingCauses()),
		Errors:     res.Errors,
		RecheckBy:  res.RecheckBy,
		FenceNodes: res.Fence,
	}}
}

// A transitionRun runs the real transition state machine inside a model of package
// transition/runner.
type transitionRun struct {
	c       *controller
	server  *process
	machine *transitionmachine.Machine
	tickAt  time.Duration
}

func (c *controller) begin(a step.Begin) {
	r := &transitionRun{c: c, server: c.m.procs[transitionDaemon]}
	c.run = r
	if !r.server.alive() {
		r.report(step.TransitionLost{Err: errUnavailable})
		return
	}
	r.server.onExit(func() {
		if r.machine == nil || r.machine.Over() == nil {
			r.report(step.TransitionLost{Err: errUnavailable})
		}
	})
	r.server.post(requestStream, func() {
		var err error
		r.machine, err = transitionmachine.New(a.Graph, a.Opts)
		must(err)
		r.emit(r.machine.Start(c.w.now))
	})
}

// report queues an event for the controller. The event is dropped on arrival unless this transition is still the
// controller's current transition.
func (r *transitionRun) report(ev step.Event) {
	r.c.post(transitionStream, func() {
		if r.c.run == r {
			r.c.step(ev)
		}
	})
}

// forward passes a confirmation or an abort to the transition state machine.
func (r *transitionRun) forward(a step.Action) {
	if r == nil || !r.server.alive() {
		return
	}
	w := r.c.w
	r.server.post(requestStream, func() {
		if r.machine.Over() != nil {
			return
		}
		switch a := a.(type) {
		case step.Confirm:
			out, err := r.machine.Confirm(w.now, a.Confirm)
			if err != nil {
				w.logf(r.c.m, "transitiond refuses a confirmation: %v", err)
			}
			r.emit(out)
		case step.Abort:
			r.emit(r.machine.Abort(w.now, a.Abort))
		}
	})
}

func (r *transitionRun) emit(out transitionmachine.Output) {
	w := r.c.w
	for _, a := range out.Timeouts {
		r.report(step.TransitionStep{Step: &transition.Timeout{Action: a}})
	}
	for _, a := range out.Fire {
		r.report(step.TransitionStep{Step: &transition.Fire{Action: a}})
	}
	if out.Done != nil {
		r.report(step.TransitionStep{Step: out.Done})
	}
	if at, ok := r.machine.Deadline(); ok && at != r.tickAt {
		r.tickAt = at
		r.server.after(at-w.now, func() {
			if r.c.run == r && r.tickAt == at {
				r.tickAt = 0
				r.emit(r.machine.Tick(w.now))
			}
		})
	}
}
