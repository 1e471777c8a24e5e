// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// A device is the power switch that all machines are plugged into.
type device struct {
	fault string // "fails", "hangs" or "lies"
	until time.Duration
}

var errDevice = errors.New("the power switch does not answer")

func (d *device) faultAt(now time.Duration) string {
	if now < d.until {
		return d.fault
	}
	return ""
}

func (d *device) check(now time.Duration) error {
	if fault := d.faultAt(now); fault == "fails" || fault == "hangs" {
		return errDevice
	}
	return nil
}

// runFence runs the fence agent after the delay that the request asks for. Once the agent
// has started, it acts even if the controller dies.
func (c *controller) runFence(a step.RunFence) {
	c.after(a.Run.Delay, func() {
		w, target := c.w, c.w.machine(a.Run.Target)
		answer := func(err error) {
			c.deliver(answerStream, step.FenceRan{ID: a.Run.ID, Op: a.Run.Op, Err: err})
		}
		if target == nil || a.Run.Action == "on" {
			answer(nil)
			return
		}
		began, before := w.now, target.controller
		fault := w.device.faultAt(w.now)
		w.logf(c.m, "the fence agent starts: %s %s %s", a.Run.Action, target.name, fault)
		w.checkFencing(c.m, target)
		w.trigger(moment{kind: "fence", node: target, peer: c.m})
		takes := w.cfg.fenceTime + w.between(0, 300*time.Millisecond)
		if fault == "hangs" || takes > a.Run.Timeout {
			w.busyUntil = max(w.busyUntil, w.now+a.Run.Timeout)
			c.after(a.Run.Timeout, func() { answer(&fencing.Failure{Cause: fencing.TimedOut, Err: errDevice}) })
			return
		}
		w.busyUntil = max(w.busyUntil, w.now+takes)
		w.after(takes, c.m.during(func() {
			if fault == "fails" {
				answer(errDevice)
				return
			}
			conclusive := fault != "lies" && !w.hidesOutcome(target, began, before)
			w.switchOff(target, a.Run.Action, fault == "lies")
			w.fenced(c, target, conclusive)
			answer(nil)
		}))
	})
}

func (w *world) switchOff(target *machine, action string, lie bool) {
	w.disturb()
	switch {
	case lie:
		target.standing.liedAbout = true
		w.suspect(target, "a device claimed to have fenced it")
	case action == "off" || !target.on && target.standing.unplugged:
		target.powerOff("it was fenced")
	default:
		target.reset("it was fenced")
	}
}
