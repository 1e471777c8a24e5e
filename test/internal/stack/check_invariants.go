// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd/hold"
)

// This file checks the invariants of the roll call (ADR 47) against the simulated machines. A broken invariant is
// reported as a violation of G1, although it might take another fault or a bad plan to start a second copy.

// trustSettleTime is how long a node that can survive its fencing must have been healthy before its saved memory counts.
const trustSettleTime = 2 * time.Second

// owesInvariants reports whether the invariants must hold. They are checked where G1 and G2 are promised, unless a step
// changes services or their names behind the executors' backs.
func (w *world) owesInvariants() bool {
	isUnknown := func(l Line) bool { return slices.Contains([]string{"by-hand", "rename", "edit", "unfence"}, l.Verb) }
	return !w.cfg.isPinned() && w.isPromised("G1") && !slices.ContainsFunc(w.script.steps, isUnknown)
}

// checkInvariants checks invariants (a) and (b). It runs at each tick, and whenever an executor reports a result.
func (w *world) checkInvariants() {
	if !slices.ContainsFunc(w.nodes, func(m *machine) bool { return m.memory != nil }) || !w.owesInvariants() {
		return
	}
	for _, m := range w.machines {
		if h, ok := m.exceeds(func(h hold.Hold) bool { return m.storedHolds[h] }); ok {
			w.fail("G1", "invariant (a): an executor does not hold what runs", "%+v on %s", h, m.name)
		}
	}
	for _, witness := range w.nodes {
		_, away := witness.savedMemory()
		for _, m := range w.machines {
			bound, isAway := away[m.rollName()]
			if !isAway || !m.hasDisks() {
				continue
			}
			if isTrusted, _ := m.savedMemory(); isTrusted {
				w.fail("G1", "invariant (b): a trusted node is remembered as away", "%s by %s", m.name, witness.name)
			}
			if h, ok := m.exceeds(func(h hold.Hold) bool { return slices.Contains(bound, h) }); ok {
				w.fail("G1", "invariant (b): a machine runs more than is remembered", "%+v on %s, by %s", h, m.name, witness.name)
			}
		}
	}
}

// exceeds returns a role that a service really has on the machine, and that the bound does not include. A service that has
// survived its stop is left to [world.checkLeak].
func (m *machine) exceeds(includes func(hold.Hold) bool) (h hold.Hold, isFound bool) {
	if len(m.services) == 0 {
		return h, false
	}
	for _, s := range m.sortedServices() {
		for _, h := range []hold.Hold{{Resource: s.name}, {Resource: s.name, Role: hold.Promoted}} {
			if s.active() && !s.leaked && (h.Role == hold.Active || s.promoted) && !includes(h) {
				return h, true
			}
		}
	}
	return h, false
}

// savedMemory returns what a node has saved, unless a fencing may have invalidated it. A reset erases the memory. A node
// that survives its fencing drops the memory when its controller sees that the lease has run out.
func (m *machine) savedMemory() (isTrusted bool, away map[string][]hold.Hold) {
	w, since := m.w, m.fencingStatus.healthySince
	maySurvive := w.cfg.fencing == "watchdog" || w.cfg.hasSBD() || w.cfg.hasStorage()
	if !m.on || m.memory == nil || maySurvive && (!m.isHealthy() || !m.hasDisks() || since == 0 || w.now < since+trustSettleTime) {
		return false, nil
	}
	var saved step.SaveMemory
	decode(m.memory, &saved.Memory)
	away = map[string][]hold.Hold{}
	for name, holds := range saved.Memory.Away {
		away[string(name)] = holds
	}
	return saved.Memory.Trusted, away
}

// rollName returns the machine's name in the roll call.
func (m *machine) rollName() string {
	if m.remote != nil {
		return "remote " + m.name
	}
	return m.uuid()
}
