// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// defaultLength is how long a fault lasts if its step does not say.
const defaultLength = 10 * time.Minute

func length(l Line) time.Duration { return l.duration("for", defaultLength) }

func (w *world) pickDaemon(l Line) (*machine, daemon) {
	m := w.pick(l.text("node", "dc"))
	if m.remote != nil {
		return m, executorDaemon
	}
	return m, daemon(max(slices.Index(daemonNames, l.text("daemon", "crmd")), 0))
}

// killDaemon kills a daemon. If the step has the argument "for", the daemon cannot restart
// for that duration.
func (w *world) killDaemon(l Line) {
	m, d := w.pickDaemon(l)
	if l.has("for") && m.on {
		m.absent[d] = w.now + length(l)
		w.afterFault(length(l), func() {})
	}
	m.kill(d)
}

// restartExecutor stops the executor of a cluster node cleanly and starts it again. The
// checkers do not accept such a restart as a reason to fence the node.
func (w *world) restartExecutor(l Line) {
	m := w.pick(l.text("node", "dc"))
	if m.remote == nil && !m.stopping && m.procs[executorDaemon].running() && !m.executor.closing {
		w.logf(m, "lrmd is restarted")
		m.executor.close(func() { m.startLater(executorDaemon, w.randomBetween(10*time.Millisecond, 100*time.Millisecond)) })
	}
}

func (w *world) hangDaemon(l Line) {
	m, d := w.pickDaemon(l)
	p := m.procs[d]
	m.pause(d, min(length(l), d.hangLimit()))
	if length(l) >= d.hangLimit() {
		w.after(d.hangLimit()-time.Millisecond, func() {
			if p.alive() {
				m.kill(d)
			}
		})
	}
}

func (w *world) loopDaemon(l Line) {
	m, d := w.pickDaemon(l)
	if m.on {
		m.looping[d] = crashLoop{
			until: w.now + length(l),
			lives: l.duration("lives", 5*time.Millisecond),
			down:  l.duration("down", 2*time.Second),
		}
		w.afterFault(length(l), func() {})
		m.kill(d)
	}
}

// freezeMachine pauses all daemons of a machine for a time. The machine's services and
// watchdog keep running.
func (w *world) freezeMachine(l Line) {
	m := w.pick(l.text("node", "dc"))
	if !m.on {
		return
	}
	m.frozen++
	w.afterFault(length(l), m.untilPowerLoss(func() { m.frozen-- }))
	for d := range daemons {
		m.pause(d, length(l))
	}
}

func (w *world) cutPower(l Line) {
	for _, m := range w.pickAll(l.text("node", "dc")) {
		m.fencingStatus.unplugged = true
		m.powerOff("its power failed")
		w.restartLater(m, length(l), l)
	}
}

// shutDown stops the stack in an orderly way, and starts it again later.
func (w *world) shutDown(l Line) {
	for _, m := range w.pickAll(l.text("node", "dc")) {
		w.recovery.stopRequested(m)
		m.stopStack(func() { w.restartLater(m, length(l), l) })
	}
}

// restartLater starts a machine again after a delay, unless a later step has set a different
// start time.
func (w *world) restartLater(m *machine, after time.Duration, l Line) {
	m.plans++
	plan := m.plans
	w.afterFault(after, func() {
		if m.plans != plan {
			return
		}
		if l.text("disk", "") == "empty" && !m.enabled {
			w.replaceDisk(m)
		}
		m.restorePower()
	})
}

// coldStart takes all nodes down and starts them one after the other. If the step has the
// argument empty=N, the first N nodes start with empty disks, as if they had been
// replaced.
func (w *world) coldStart(l Line) {
	left := len(w.nodes)
	down := func() {
		left--
		if left > 0 {
			return
		}
		first := slices.Index(w.nodes, w.pickNode(l.text("first", "node1")))
		for i := range w.nodes {
			var how Line
			if i < min(l.number("empty", 0), len(w.nodes)-1) {
				how = how.withArg("disk", "empty")
			}
			w.restartLater(w.nodes[(first+i)%len(w.nodes)], time.Second+time.Duration(i)*l.duration("gap", 0), how)
		}
	}
	for _, m := range w.nodes {
		m.plans++
		if l.has("orderly") {
			w.recovery.stopRequested(m)
			m.stopStack(down)
			continue
		}
		m.powerOff("its power failed")
		down()
	}
}

// partition cuts machines off from the rest. If the step has the argument "one-way", those
// machines still receive packets from the rest. With arbiter=cut, they lose the arbitration server too.
func (w *world) partition(l Line) {
	if l.has("arbiter") {
		w.cutArbiter(l)
	}
	side := w.script.next
	for _, m := range w.pickAll(l.text("node", "dc")) {
		if r := m.remote; r != nil {
			w.noteFencingCause(m, "it was cut off")
			r.cut++
			r.session = nil
			w.afterFault(length(l), func() { r.cut-- })
			continue
		}
		m.side, m.receivesPackets = side, l.has("one-way")
	}
	w.network.updateRings()
	w.afterFault(length(l), func() {
		for _, m := range w.nodes {
			if m.side == side {
				m.side = 0
			}
		}
		w.network.updateRings()
	})
}

func (w *world) stepClock(l Line) {
	for _, m := range w.pickAll(l.text("node", "all")) {
		m.skew += l.duration("by", -time.Hour)
	}
}

// fillDisk fills the file system of the executor's journal, or that of the CIB.
func (w *world) fillDisk(l Line) {
	for _, m := range w.pickAll(l.text("node", "all")) {
		if l.text("of", "journal") == "journal" {
			m.journal.fullUntil = w.now + length(l)
		} else {
			m.disk.fullUntil = w.now + length(l)
		}
	}
	w.afterFault(length(l), func() {})
}

// breakService crashes a service. If the step has the argument "sick", the service keeps running and
// only its monitor fails.
func (w *world) breakService(l Line) {
	m, s := w.instanceOf(w.pickResource(l))
	if s != nil && l.has("node") {
		m = w.pick(l.text("node", ""))
		s = m.services[s.name]
	}
	switch {
	case s == nil || !s.started:
	case l.has("sick"):
		s.sick = true
	default:
		w.crashService(s)
		w.haltGuest(m, s.spec)
	}
}

func (w *world) crashService(s *service) {
	s.dead, s.promoted, s.spec.endedWithoutStop = true, false, true
}

func (w *world) failAction(l Line) {
	r := w.pickResource(l)
	if r == nil {
		return
	}
	var on *machine
	if l.has("node") {
		on = w.pick(l.text("node", ""))
	}
	for range l.number("times", 1) {
		w.agentFaults = append(w.agentFaults, agentFault{
			on:       on,
			resource: r.name,
			action:   l.text("action", "start"),
			how:      l.text("how", "error"),
			lasts:    l.duration("for", time.Minute),
		})
	}
}

// breakDevice injects a fault into the fence device that the step names. If the step names no device, all devices
// get the fault.
func (w *world) breakDevice(l Line) {
	for _, d := range w.cfg.devices {
		if l.text("device", d.name) == d.name {
			d.fault, d.until = l.text("how", "fails"), w.now+length(l)
		}
	}
	w.afterFault(length(l), func() {})
}

// breakPath makes a fence device, or all devices, unusable from some nodes for the rest of the run.
func (w *world) breakPath(l Line) {
	for _, m := range w.pickAll(l.text("node", "dc")) {
		for _, d := range w.cfg.devices {
			if l.text("device", d.name) == d.name {
				w.badPaths = append(w.badPaths, badPath{m.name, d.name, l.text("how", "fails")})
			}
		}
	}
}

// addDefect makes an action fail on some machines for the rest of the run. With code=0, the action times out.
func (w *world) addDefect(l Line) {
	for _, m := range w.pickAll(l.text("node", "dc")) {
		w.defects = append(w.defects, defect{m.name, l.text("resource", ""), l.text("action", "start"), lrmd.ExitCode(l.number("code", 1))})
	}
}
