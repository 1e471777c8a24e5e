// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
)

// This file decides which guarantees apply to a run. It follows docs/operations/guarantees.md.

// A class is a set of configurations for which the same is promised.
type class string

const (
	coreClass        class = "core"
	extendedClass    class = "extended"
	unprotectedClass class = "unprotected"
)

func (c *config) class() class {
	isExtended := func(r *resource) bool { return r.guest != "" || r.line.has("ticket") }
	sharesLevel := func(d *device) bool { return !c.beginsLevel(d) }
	switch {
	case c.fencing == "none", c.line.text("no-quorum-policy", "") == "ignore" && !c.twoNode():
		return unprotectedClass
	case len(c.remotes) > 0, slices.ContainsFunc(c.resources, isExtended), c.hasStorage(),
		slices.ContainsFunc(c.devices, sharesLevel), c.line.has("auto-tie-breaker"), c.line.text("qdevice", "") == "lms":
		return extendedClass
	}
	return coreClass
}

// isPinned reports whether the scenario expects all five guarantees whatever happens in it. That is the default for
// written scenarios, which can therefore pin better behavior than is promised.
func (c *config) isPinned() bool { return c.line.text("check", "") != "promised" }

// A promise holds the facts that decide which guarantees apply to a run.
type promise struct {
	episode
	mostFaults int // the highest number of faults in any episode
	// isAssumptionBroken is set once a device has falsely reported a fencing, or most nodes have lost their disks.
	isAssumptionBroken bool
	waived             map[string]*Failure // the first violation of each guarantee while it did not apply
}

// An episode is the time since the cluster was last whole and at rest.
type episode struct {
	faults, commands int
	scope            scope
	logged           map[placement]bool // the fencings and stops whose cause has been logged; see check_log.go
}

// isPromised reports whether a guarantee applies at this point of the run.
func (w *world) isPromised(guarantee string) bool {
	p, class := &w.promise, w.cfg.class()
	switch {
	case w.isNothingPromised():
		return false
	case guarantee == "G3":
		return p.faults == 0 || p.faults == 1 && p.commands <= 1
	case class == coreClass:
		return true
	case guarantee == "G4":
		return p.faults <= 1
	}
	return p.mostFaults <= 2 // The damage of a third fault might show only in a later episode.
}

func (w *world) isNothingPromised() bool {
	return w.cfg.class() == unprotectedClass || w.promise.isAssumptionBroken
}

// waives is called for each violation. It reports whether the run may go on, because the guarantee does not apply.
func (w *world) waives(f *Failure) bool {
	checker := f.Checker
	if w.cfg.isPinned() || !strings.HasPrefix(checker, "G") || w.isPromised(checker) {
		return false
	}
	if w.promise.waived == nil {
		w.promise.waived = map[string]*Failure{}
	}
	w.promise.waived[checker] = cmp.Or(w.promise.waived[checker], f)
	return true
}

// commandVerbs lists the steps that are an administrator's commands. All other steps inject faults.
var commandVerbs = strings.Fields(`add-node attribute ban cleanup clear-history confirm connection delete disable edit fence
	maintenance move option refresh remove-node rename restart-lrmd set shutdown standby terminate ticket unfence unmanage write`)

// countStep adds a step to the episode. A command and its later reversal count as one command.
func (w *world) countStep(l Line) {
	p := &w.promise
	if w.isWhole() && w.isAtRest() {
		if p.faults+p.commands == 0 {
			for _, m := range w.machines {
				m.fencingStatus.cause = "" // Every node has joined, and nothing else has happened yet.
			}
		}
		p.episode = episode{faults: len(w.agentFaults) + len(w.defects) + len(w.badPaths), scope: scope{isLimited: true}}
	} else if p.faults+p.commands == 0 && w.cfg.line.has("unplugged") {
		p.faults++
	}
	switch {
	case l.Verb == "sabotage": // G1 and G2 must hold under any amount of it.
	case slices.Contains(commandVerbs, l.Verb), l.Verb == "cold-start" && l.has("orderly"):
		p.commands++
	case l.Verb == "power-off":
		p.faults += len(w.pickAll(l.text("node", "dc")))
	case l.Verb == "fill-disk":
		p.faults += len(w.pickAll(l.text("node", "all")))
	default:
		p.faults += l.number("times", 1)
	}
	if l.has("disk") || l.has("empty") || w.cfg.line.text("evidence", "") == "wrong" && p.faults > 0 {
		p.faults++
	}
	p.mostFaults = max(p.mostFaults, p.faults)
}

// isWhole reports whether all faults have ended, every machine that ought to run is a healthy member, and the DC has
// nothing left to do. A fencing or an operation that waits for its delay leaves no trace on the machines.
func (w *world) isWhole() bool {
	dc := w.dc()
	isPending := func(e crmd.FenceEvent) bool { return e.State == fencing.StatePending }
	if dc == nil || !dc.controller.core.Status().Idle || slices.ContainsFunc(dc.controller.core.FenceHistory(""), isPending) {
		return false
	}
	return w.now > w.faultsUntil && !slices.ContainsFunc(w.machines, func(m *machine) bool {
		isExpected := m.configured || m.remote != nil && (m.on || m.remote.container == "")
		st := &m.fencingStatus
		return isExpected && (!m.isHealthy() || !m.hasDisks() || st.lastingCause != "" || st.mustTerminate || st.requests > 0)
	})
}
