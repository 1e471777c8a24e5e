// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// This file simulates SBD with one disk. The watcher, the sender and the disk's format are the code of package
// agents/sbd. The guard is a model of package lrmd/reset.

const (
	sbdSectorSize = 512
	sbdPoll       = 2 * sbd.Tick
)

var errDiskLost = errors.New("the SBD disk does not answer")

// An sbdGuard is the part of a node's executor that watches the SBD disk. Its state survives a restart of the
// executor, but not a reboot.
type sbdGuard struct {
	m        *machine
	watcher  *sbd.Watcher // nil while no executor is starting or running
	isArmed  bool         // the watchdog has been fed since the stack started
	feeds    int          // how often the watchdog was fed or disarmed
	reliedOn bool         // the controller has been told that this node watches the disk, and has not left since
	detached bool         // the controller has left while resources might keep running
}

func (c *config) hasSBD() bool {
	return c.fencing == "device" && slices.ContainsFunc(c.circuits, func(c *circuit) bool { return c.kind == "sbd" })
}

func newSBDDisk() []byte {
	return sbd.Header{Timeouts: sbd.DefaultTimeouts(), Slots: 6, SectorSize: sbdSectorSize}.Image()
}

func (m *machine) sbdSettings() sbd.Settings {
	return sbd.Settings{Devices: []string{"/dev/sbd"}, Node: m.name, OnTimeout: sbd.Reset}
}

func (m *machine) hasSBDDisk() bool { return m.w.now >= m.sbdLostUntil }

// accessSBDDisk reads the disk, and writes what the given watcher or sender answers.
func (m *machine) accessSBDDisk(handle func(sbd.Reading) *sbd.Write) {
	r := sbd.Reading{Began: m.w.now, Ended: m.w.now, Err: errDiskLost}
	if m.hasSBDDisk() {
		r.Table, r.Err = sbd.Parse(m.w.sbdDisk, sbdSectorSize)
	}
	if write := handle(r); write != nil && r.Err == nil {
		copy(m.w.sbdDisk[write.Offset:], write.Data)
	}
}

// loseSBDDisk makes all access of some nodes to the disk fail.
func (w *world) loseSBDDisk(l Line) {
	for _, m := range w.pickAll(l.text("node", "all")) {
		m.sbdLostUntil = max(m.sbdLostUntil, w.now+length(l))
	}
	w.afterFault(length(l), func() {})
}

// delays reports whether a daemon cannot start yet. The executor serves nobody until its watcher has armed the
// watchdog, and the service manager starts the controller only after that.
func (g *sbdGuard) delays(d daemon) bool {
	if g == nil || d != executorDaemon {
		return g != nil && d == controllerDaemon && !g.isArmed
	}
	if g.watcher == nil {
		g.watcher = sbd.NewWatcher(g.m.sbdSettings(), g.m.w.now)
		if g.reliedOn {
			g.watcher.Resume(sbd.DefaultTimeouts())
			return false
		}
	}
	g.m.accessSBDDisk(g.watcher.Read)
	g.m.w.activeAt = g.m.w.now
	return !g.obey(false)
}

// watch polls the disk for as long as the executor runs.
func (g *sbdGuard) watch(e *executor) {
	var poll func()
	poll = func() {
		g.m.accessSBDDisk(g.watcher.Read)
		g.obey(false)
		e.after(sbdPoll, poll)
	}
	e.after(0, poll)
	e.onExit(func() {
		g.watcher = nil
		if !e.closing || g.reliedOn || !g.m.on {
			return
		}
		g.feeds++
		g.isArmed = false
		g.m.accessSBDDisk(func(r sbd.Reading) *sbd.Write {
			if at := r.Find(g.m.name); g.detached && at >= 0 {
				return r.Free(at)
			}
			return nil
		})
	})
}

// obey executes the watcher's order, and reports whether it has fed the watchdog.
func (g *sbdGuard) obey(isHealthy bool) bool {
	m, w := g.m, g.m.w
	order := g.watcher.Order(w.now, isHealthy)
	switch {
	case order.End.Pill():
		if !m.hasSBDDisk() {
			w.checkReset(m)
		}
		w.record.noteFenced(m)
		if m.powerOff("SBD: " + order.Why); order.End != sbd.Off {
			m.bootLater()
		}
	case order.Feed > 0:
		g.isArmed = true
		g.feeds++
		fed := g.feeds
		w.after(order.Feed, m.untilPowerLoss(func() {
			if g.feeds == fed {
				m.expireWatchdog()
			}
		}))
	}
	return order.Feed > 0
}

// vouch passes the controller's report on its node's health to the executor.
func (c *controller) vouch(a step.Vouch) {
	switch g := c.m.guard; {
	case g == nil:
		c.deliver(answerStream, step.Vouched{})
	case c.leaving:
	case !c.m.procs[executorDaemon].running():
		c.deliver(answerStream, step.Vouched{Err: errUnavailable})
	default:
		g.reliedOn, g.detached = true, false
		c.deliver(answerStream, step.Vouched{Watcher: "lrmd"})
		g.obey(a.Sound && c.m.bus.isWorking() && c.m.bus.quorate())
	}
}

// release allows the executor to disarm the watchdog when it exits.
func (g *sbdGuard) release(a step.LeaveGroup) {
	if g != nil && !a.KeepSBD && g.m.procs[executorDaemon].running() {
		g.reliedOn, g.detached = false, a.Detached
	}
}

// sendPill runs the SBD fence agent.
func (c *controller) sendPill(run agentStart, timeout time.Duration, answer func(error)) {
	w, m := c.w, run.target
	message := map[string]sbd.Message{"on": sbd.Clear, "off": sbd.Off, "reboot": sbd.Reset}[run.action]
	sender, deadline := sbd.NewSender(c.m.sbdSettings(), m.name, message, w.rng.Uint64(), w.now), w.now+timeout
	var poll func()
	poll = c.m.untilPowerLoss(func() {
		c.m.accessSBDDisk(sender.Read)
		switch isDone, err := sender.Done(w.now); {
		case isDone && err == nil && message.Pill():
			w.logf(c.m, "the poison pill for %s counts as delivered", m.name)
			w.noteNewWork()
			w.noteFenced(m)
			w.trigger(moment{kind: "switched", node: m, peer: c.m})
			answer(nil)
		case isDone:
			answer(err)
		case w.now >= deadline:
			answer(&fencing.Failure{Cause: fencing.TimedOut, Err: errDiskLost})
		default:
			w.busyUntil = max(w.busyUntil, w.now+sbdPoll)
			w.after(sbdPoll, poll)
		}
	})
	w.after(w.randomBetween(10*time.Millisecond, 100*time.Millisecond), poll)
}

// canSendPill reports whether one of the given nodes can reach the SBD disk, and the target has a slot there.
func (w *world) canSendPill(able []*machine, target *machine) bool {
	table, err := sbd.Parse(w.sbdDisk, sbdSectorSize)
	must(err)
	return table.Find(target.name) >= 0 && slices.ContainsFunc(able, func(m *machine) bool { return m != target && m.hasSBDDisk() })
}
