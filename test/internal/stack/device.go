// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencer"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// slowDeviceTime is the extra time that a device with the fault "slow" takes. It is longer than the
// default boot time, and shorter than the timeout of a fence agent.
const slowDeviceTime = 25 * time.Second

var (
	errDevice        = errors.New("the fence device does not answer")
	errNoReservation = errors.New("only another node with a reservation can revoke a reservation")
	errNotOnTarget   = errors.New("a node must register its own reservation")
)

// A device is a fence device to which all machines are connected.
type device struct {
	name    string
	circuit *circuit
	fault   string // "fails", "hangs", "slow", "late", "lies" or "denies"
	until   time.Duration
	// The field "outlets" records whether each machine's outlet is on (true) or off (false). An outlet has an
	// entry only after the device has switched it. A device of the kind "switch" has no outlets, because it
	// presses a machine's power button.
	outlets map[*machine]bool
}

// isOn reports whether the device currently gives a machine power or, for a storage device, access to the shared
// disks. At the start of a run, all machines have power and none has disk access.
func (d *device) isOn(m *machine) bool {
	if on, switched := d.outlets[m]; switched {
		return on
	}
	return !d.circuit.isStorage()
}

// A badPath is a permanent fault between one node and one fence device.
type badPath struct {
	node, device string
	how          string // "fails", "hangs", or "missing" if the node lacks the agent
}

// pathFault returns the permanent fault between this controller's node and a device, or "".
func (c *controller) pathFault(device string) string {
	for _, p := range c.w.badPaths {
		if p.node == c.m.name && p.device == device {
			return p.how
		}
	}
	return ""
}

// checkDevice returns the error of a status query from this controller's node.
func (c *controller) checkDevice(d *device) error {
	if c.pathFault(d.name) != "" || d.circuit.kind == "sbd" && !c.m.hasSBDDisk() {
		return errDevice
	}
	return d.check(c.w.now)
}

// describe answers a request for the metadata of a fence agent.
func (c *controller) describe(agent string) step.FenceDescribed {
	for _, d := range c.w.cfg.devices {
		if d.circuit.agent() == agent && c.pathFault(d.name) == "missing" {
			return step.FenceDescribed{Agent: agent, Err: fence.ErrNotFound}
		}
	}
	return step.FenceDescribed{Agent: agent, Info: describeFenceAgent(agent)}
}

func (d *device) faultAt(now time.Duration) string {
	if now < d.until {
		return d.fault
	}
	return ""
}

// isBroken reports whether the device cannot be relied on. A slow device still works.
func (d *device) isBroken(now time.Duration) bool {
	return d.faultAt(now) != "" && d.fault != "slow"
}

func (d *device) check(now time.Duration) error {
	if fault := d.faultAt(now); fault == "fails" || fault == "hangs" {
		return errDevice
	}
	return nil
}

// describeFenceAgent returns the metadata of a modeled fence agent.
func describeFenceAgent(agent string) fence.Info {
	reserves := agent == "fence_reservation"
	return fence.Info{Actions: []string{"on", "off", "reboot", "status"}, OnAutomatic: reserves, OnTarget: reserves}
}

// runFence runs the fence agent after the delay that the request specifies. Once the agent has started, the
// fencing takes effect even if the controller dies.
func (c *controller) runFence(a step.RunFence) {
	c.after(a.Run.Delay, func() {
		w, target, d := c.w, c.w.machine(a.Run.Target), c.w.cfg.device(a.Device.ID)
		answer := func(err error) {
			c.deliver(answerStream, step.FenceRan{ID: a.Run.ID, Op: a.Run.Op, Err: err})
		}
		switch {
		case target == nil:
			answer(nil)
			return
		case c.pathFault(d.name) == "missing":
			answer(&fencing.Failure{Cause: fencing.NoDevice, Err: fence.ErrNotFound})
			return
		case a.Run.Action == "on" && d.circuit.kind == "reservation" && target != c.m:
			answer(&fencing.Failure{Cause: fencing.OnTargetOnly, Err: errNotOnTarget})
			return
		}
		run := agentStart{
			by: c.m, target: target, device: d, op: a.Run.Op, action: a.Run.Action,
			fault: cmp.Or(c.pathFault(d.name), d.faultAt(w.now)),
		}
		w.onFenceAgentStart(run)
		if d.circuit.kind == "sbd" && run.fault != "fails" && run.fault != "hangs" {
			c.sendPill(run, a.Run.Timeout, answer)
			return
		}
		takes := d.circuit.line.duration("time", w.cfg.fenceTime) + w.randomBetween(0, 300*time.Millisecond)
		if run.fault == "slow" {
			takes += slowDeviceTime
		}
		timeOut := func() { answer(&fencing.Failure{Cause: fencing.TimedOut, Err: errDevice}) }
		if run.fault == "hangs" || takes > a.Run.Timeout {
			w.busyUntil = max(w.busyUntil, w.now+a.Run.Timeout)
			c.after(a.Run.Timeout, timeOut)
			return
		}
		w.busyUntil = max(w.busyUntil, w.now+min(takes+w.cfg.fenceLag, a.Run.Timeout))
		if run.timesOut = takes+w.cfg.fenceLag > a.Run.Timeout; run.timesOut {
			c.after(a.Run.Timeout, timeOut)
		}
		w.after(takes, c.m.untilPowerLoss(func() {
			err := c.actOnDevice(run)
			w.whenAgentEnds(run, func() { answer(err) })
		}))
	})
}

// whenAgentEnds calls f when the given fence agent exits, unless the agent times out first. Call whenAgentEnds
// just after the fence device has acted. A real agent can exit long after the device has acted, because the agent
// waits until the machine has power again.
func (w *world) whenAgentEnds(run agentStart, f func()) {
	switch {
	case run.timesOut:
	case run.fault == "late":
		w.after(slowDeviceTime, run.by.untilPowerLoss(f))
	case w.cfg.fenceLag == 0:
		f()
	default:
		w.after(w.cfg.fenceLag, run.by.untilPowerLoss(f))
	}
}

// checkAccess asks a storage fence device whether the controller's machine can access the shared disks. The answer
// reflects the time at which the fence agent starts, so it can be outdated when it arrives.
func (c *controller) checkAccess(a step.CheckAccess) {
	w, d := c.w, c.w.cfg.device(a.Device.ID)
	target := w.machine(a.Target)
	answer := step.AccessChecked{Token: a.Token, Device: d.name, Err: c.checkDevice(d)}
	answer.IsCutOff = answer.Err == nil && !d.isOn(target)
	takes := w.randomBetween(50*time.Millisecond, time.Second)
	switch cmp.Or(c.pathFault(d.name), d.faultAt(w.now)) {
	case "slow":
		takes += slowDeviceTime
	case "hangs":
		takes = fencer.AskTimeout
	}
	w.logf(c.m, "the fence agent starts: status of %s with %s", target.name, d.name)
	c.after(takes, func() { c.deliver(answerStream, answer) })
}

// onFenceAgentStart checks that a fencing is justified, and triggers the scenario steps that wait for a fence agent
// to start.
//
// The check is skipped in two cases. The first is a fencing level in which another device has already acted, because
// the cluster always completes such a level. (The check does apply if the target has rebooted since the other device
// acted.) The second is storage fencing of a target that has already lost access to the disks, because such a fencing
// is harmless.
func (w *world) onFenceAgentStart(run agentStart) {
	m, circuit := run.target, run.device.circuit
	w.logf(run.by, "the fence agent starts: %s %s with %s %s", run.action, m.name, run.device.name, run.fault)
	w.onFenceRun(run)
	if run.action == "on" {
		w.trigger(moment{kind: "unfence", node: m, peer: run.by})
		return
	}
	if !slices.Contains(w.begunLevels, run.level()) && (!circuit.isStorage() || m.hasDisks()) {
		w.checkFencing(run.by, m)
	}
	w.trigger(moment{kind: "fence", node: m, peer: run.by})
}

// actOnDevice applies the effects of a fence agent, and returns its result.
func (c *controller) actOnDevice(run agentStart) (result error) {
	w, d, m := c.w, run.device, run.target
	if run.fault == "denies" {
		result = errDevice
	}
	switch {
	case run.fault == "fails":
		return errDevice
	case run.action == "on":
		w.switchOn(d, m)
		return result
	case d.circuit.kind == "reservation" && d.isOn(m) && (m == c.m || !d.isOn(c.m)):
		return errNoReservation
	}
	if len(w.cfg.devicesOfLevel(d.circuit.level)) > 1 {
		w.begunLevels = append(w.begunLevels, run.level())
	}
	if w.switchOff(run) {
		w.noteFenced(m)
	}
	w.trigger(moment{kind: "switched", node: m, peer: c.m})
	return result
}

// A levelRun identifies one level of one fencing operation.
type levelRun struct {
	op    string
	level int
	boots int // the target's boot count
}

func (run agentStart) level() levelRun {
	return levelRun{run.op, run.device.circuit.level, run.target.boots}
}

// An agentStart records the situation at the start of a fence agent.
type agentStart struct {
	by, target *machine
	device     *device
	op         string // the ID of the fencing operation
	action     string
	fault      string // the device's fault at that moment
	timesOut   bool   // the agent will time out after the device has acted
}

func (w *world) noteFenced(m *machine) {
	w.script.fenced = m
	w.record.noteFenced(m)
	w.onFenced(m)
}

// switchOff applies the fence action "off" or "reboot", and reports whether the target now counts as fenced. The
// target is not fenced while a redundant device still gives it power or disk access.
func (w *world) switchOff(run agentStart) bool {
	w.noteNewWork()
	switch d, target := run.device, run.target; {
	case run.fault == "lies":
		target.fencingStatus.falselyFenced = true
		w.noteFencingCause(target, "a device claimed to have fenced it")
	case d.circuit.kind != "switch":
		return w.switchOutletOff(d, target)
	case run.action == "off" || !target.on && target.fencingStatus.unplugged:
		target.powerOff("it was fenced")
	default:
		target.reset("it was fenced")
	}
	return true
}

// switchOutletOff turns off a machine's outlet on a power strip or storage device. It reports whether the machine is
// now cut off on all redundant devices too.
//
// The action "reboot" needs no separate handling here. Package crmd/fencer converts "reboot" to "off" for storage
// devices and for fencing levels with several devices. A level with power strips always has at least two devices.
func (w *world) switchOutletOff(d *device, m *machine) bool {
	d.outlets[m] = false
	w.logf(m, "%s is off", d.name)
	switch {
	case d.circuit.supplies(m):
		return false
	case d.circuit.isStorage():
		w.onCutOff(m)
	default:
		m.powerOff("it was fenced")
	}
	return true
}

// switchOn applies the action "on".
func (w *world) switchOn(d *device, m *machine) {
	hadDisks := m.hasDisks()
	d.outlets[m] = true
	w.logf(m, "%s is on", d.name)
	w.activeAt = w.now
	switch {
	case d.circuit.isStorage():
		w.onUnfenced(m, hadDisks)
	case !m.on:
		m.bootLater()
	}
}
