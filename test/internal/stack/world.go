// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"math/rand/v2"
	"runtime/debug"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// These constants limit the length of a run. A run that exceeds a limit is reported as a failure to recover (G4).
const (
	maxTransitions = 1000
	maxEvents      = 2_000_000
	maxSettleTime  = time.Hour // how long a run may continue after the last fault
)

// A Failure describes the violation of a guarantee.
type Failure struct {
	// Checker is "G1" to "G5", "panic" if the product or the model panicked, "expect" if an expectation
	// is not met, or "scenario" if a step has missed its moment or its target.
	Checker string
	// Kind describes what went wrong. The text is the same for every seed that fails in this way.
	Kind string
	// Detail names the resources and nodes that are involved in the failure.
	Detail string
	// At is the virtual time since the start of the run.
	At time.Duration
}

// Signature returns a key for grouping similar failures.
func (f *Failure) Signature() string { return f.Checker + ": " + f.Kind }

func (f *Failure) Error() string {
	return fmt.Sprintf("%s: %s (at %v)", f.Signature(), f.Detail, f.At.Round(time.Millisecond))
}

// A world is one run of a scenario.
type world struct {
	clock
	cfg      *config
	nodes    []*machine
	remotes  []*machine // remote nodes and guests
	machines []*machine // nodes and remotes
	network  network
	script   script
	arbiter  *arbiter // nil without a quorum device
	sbdDisk  []byte
	saboteur *saboteur // nil unless the cluster line asks for one

	begunLevels []levelRun // the multi-device fencing levels in which at least one device has acted

	agentFaults []agentFault
	defects     []defect
	badPaths    []badPath
	faultsUntil time.Duration // the time by which all faults injected so far will have ended
	busyUntil   time.Duration // when all running agents and fence devices will have finished
	activeAt    time.Duration // when the cluster last did something

	recovery      recovery
	ledger        writeLog
	promise       promise
	noCauseToStop bool // nothing has happened that could be a reason to stop a healthy service

	ids         int
	transitions int
	trace       io.Writer
	record      *record // nil unless the scenario has expectations
	failure     *Failure
	finished    bool
}

// Run runs a scenario and returns the first guarantee that it breaks, or nil. If trace is
// not nil, Run logs every event there. The result depends only on the scenario.
func Run(s Scenario, trace io.Writer) *Failure { return newWorld(s, trace).run() }

func (w *world) run() (failure *Failure) {
	defer func() {
		if fault := recover(); fault != nil {
			kind, _, _ := strings.Cut(fmt.Sprint(fault), "\n")
			failure = &Failure{Checker: "panic", Kind: kind, Detail: string(debug.Stack()), At: w.now}
		}
	}()
	w.begin()
	for events := 0; w.failure == nil && !w.finished; events++ {
		w.advance()
		if events > maxEvents || w.transitions > maxTransitions {
			w.fail("G4", "the cluster spins", "%d transitions and %d events", w.transitions, events)
			w.finished = true
		}
	}
	return w.failure
}

func newWorld(s Scenario, trace io.Writer) *world {
	w := &world{cfg: readConfig(s), trace: trace}
	w.rng = rand.New(rand.NewPCG(uint64(w.cfg.line.number("timing", 0)), 1)) //nolint:gosec // a run must be repeatable
	w.now = time.Second                                                      // the state machines use time 0 for "never"
	w.network.w, w.script.labels = w, map[string]*machine{}
	if w.cfg.line.has("saboteur") {
		w.saboteur = &saboteur{dice: newDice(0, 4), w: w, models: map[string]*graph.Action{}}
	}
	for _, l := range s {
		if l.isStep() {
			w.script.add(l)
		}
		if l.Verb == "expect" {
			w.record = &record{marks: map[string]mark{"start": {}, "step": {}}}
		}
	}
	root, err := document.Parse([]byte(w.cfg.document()))
	must(err)
	for _, l := range s {
		if l.Verb == "cib" {
			root = w.edited(root, l)
		}
	}
	for range w.cfg.nodes {
		w.addNode().disk.stored = root
	}
	for _, l := range w.cfg.remotes {
		w.addRemote(l.text("name", "far"), "")
	}
	for _, r := range w.cfg.resources {
		if r.guest != "" && w.machine(r.guest) == nil {
			w.addRemote(r.guest, r.name)
		}
	}
	return w
}

func (w *world) begin() {
	if w.cfg.hasArbiter() {
		w.startArbiter()
	}
	w.sbdDisk = newSBDDisk()
	for _, m := range w.machines {
		m.fencingStatus.cause = "the cluster has not seen it yet"
		if m.name != w.cfg.line.text("unplugged", "") {
			m.powerOn()
		} else {
			m.fencingStatus.unplugged = true
			w.afterFault(5*time.Minute, m.restorePower)
		}
	}
	w.nextStep()
	w.tick()
}

// tickInterval is the interval of the periodic checks. The other checks are triggered by
// events.
const tickInterval = time.Second

func (w *world) tick() {
	w.updateFencingStatus()
	w.checkInvariants()
	owed := w.checks("G4") && w.checkRecovery()
	owed = w.checkTerminations() || owed
	if w.script.done() && w.now > w.faultsUntil {
		switch {
		case !owed && w.isQuietFor(25*time.Second+5*w.cfg.token) && w.now > w.faultsUntil+25*time.Second:
			w.checkWritesAtEnd()
			w.expectAtEnd()
			w.finished = true
		case w.now > w.faultsUntil+maxSettleTime:
			w.fail("G4", "the cluster never comes to rest", "%v after the last fault", maxSettleTime)
			w.finished = true
		}
	}
	if !w.finished && w.saboteur.isOver() {
		w.expectAtEnd()
		w.finished = true
	}
	w.after(tickInterval, w.tick)
}

// isQuietFor reports whether the cluster has been inactive for the given duration and no new ring is forming.
func (w *world) isQuietFor(d time.Duration) bool {
	return w.now > max(w.activeAt, w.busyUntil)+d && len(w.network.forming) == 0
}

// afterFault schedules the end of a fault. The simulation keeps running at least until the fault has ended.
func (w *world) afterFault(d time.Duration, end func()) {
	w.faultsUntil = max(w.faultsUntil, w.now+d)
	w.after(d, func() {
		w.activeAt = w.now
		w.noteNewWork()
		end()
	})
}

func (w *world) machine(name string) *machine {
	for _, m := range w.machines {
		if m.name == name {
			return m
		}
	}
	return nil
}

// isMajority reports whether n is more than half the number of configured nodes.
func (w *world) isMajority(n int) bool {
	configured := 0
	for _, m := range w.nodes {
		if m.configured {
			configured++
		}
	}
	return 2*n > configured
}

func (w *world) newID() string {
	w.ids++
	return fmt.Sprintf("%08x-0000-4000-8000-%012d", w.rng.Uint32(), w.ids)
}

// fail ends the run with a failure, unless the guarantee does not apply to the run.
func (w *world) fail(checker, kind, format string, args ...any) {
	if w.checks(checker) && !w.waives(&Failure{checker, kind, fmt.Sprintf(format, args...), w.now}) {
		w.failAlways(checker, kind, format, args...)
	}
}

// failAlways ends the run with a failure.
func (w *world) failAlways(checker, kind, format string, args ...any) {
	if w.failure == nil {
		w.failure = &Failure{Checker: checker, Kind: kind, Detail: fmt.Sprintf(format, args...), At: w.now}
		w.logf(nil, "FAILURE %v", w.failure)
	}
}

// traceFormat is the format of a line of the trace: the time, the machine and the text.
const traceFormat = "%9.3f %-5s %s\n"

func (w *world) isTraced() bool { return w.trace != nil || w.record != nil }

func (w *world) logf(m *machine, format string, args ...any) {
	if !w.isTraced() {
		return
	}
	name := "-"
	if m != nil {
		name = m.name
	}
	text := fmt.Sprintf(format, args...)
	if w.trace != nil {
		fmt.Fprintf(w.trace, traceFormat, w.now.Seconds(), name, text)
	}
	if w.record != nil {
		fmt.Fprintf(&w.record.trace, traceFormat, w.now.Seconds(), name, text)
	}
}

// must panics if err is not nil. It is for errors that no simulated fault can cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func unmodeled(action any) error {
	return fmt.Errorf("the model does not handle the action %T", action)
}
