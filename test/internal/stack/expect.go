// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
)

// These values of [Failure.Checker] are not guarantees.
const (
	unmetExpectation = "expect"   // an "expect" step disagrees with the run
	faultyScenario   = "scenario" // a step of a scenario with expectations has missed its moment or its target
)

// pollInterval is how often an "expect" step with the argument "within" or "for" looks at the cluster.
const pollInterval = 100 * time.Millisecond

// A record holds the past of a run, for the "expect" steps. A run without such steps has no record.
type record struct {
	trace  bytes.Buffer
	fenced []*machine      // one entry for each fencing or self-reset
	marks  map[string]mark // the latest step of each verb, the latest of any verb as "step", and "start"
}

// A mark is a position in a record.
type mark struct{ trace, fenced int }

func (r *record) markStep(verb string) {
	if r != nil {
		here := mark{r.trace.Len(), len(r.fenced)}
		r.marks[verb], r.marks["step"] = here, here
	}
}

func (r *record) noteFenced(m *machine) {
	if r != nil {
		r.fenced = append(r.fenced, m)
	}
}

// conditionNames lists the arguments of "expect" that state a condition. The first four need a resource.
var conditionNames = []string{
	"runs", "not-on", "promoted", "count", "fenced", "up", "down", "dc", "quorate", "trace", "no-trace", "cib", "no-cib",
}

func validateExpectation(l Line) error {
	switch {
	case !slices.ContainsFunc(conditionNames, l.has):
		return fmt.Errorf("expect needs one of %s", strings.Join(conditionNames, ", "))
	case slices.ContainsFunc(conditionNames[:4], l.has) != l.has("resource"):
		return errors.New("resource goes with runs, not-on, promoted or count")
	case l.has("times") && !l.has("trace"):
		return errors.New("times goes with trace")
	case len(l.values("within"))+len(l.values("for"))+len(l.values("at")) > 1:
		return errors.New("use only one of within, for and at")
	}
	return nil
}

// expect checks the conditions of an "expect" step, and then schedules the next step. With the argument "within", the
// conditions must become true in that time. With the argument "for", they must stay true for that time.
func (w *world) expect(l Line) {
	deadline := w.now + l.duration("within", l.duration("for", 0))
	var poll func()
	poll = func() {
		switch problem := w.unmetCondition(l); {
		case problem != "" && (!l.has("within") || w.now >= deadline):
			w.fail(unmetExpectation, l.String(), "%s", problem)
		case problem == "" && (!l.has("for") || w.now >= deadline):
			w.script.next++
			w.nextStep()
		default:
			w.faultsUntil = max(w.faultsUntil, w.now)
			w.after(pollInterval, poll)
		}
	}
	poll()
}

// expectAtEnd checks the "expect" lines with the argument at=end. Call it when all faults have ended and the cluster has
// come to rest.
func (w *world) expectAtEnd() {
	for _, l := range w.script.final {
		w.checkTargets(l)
		if problem := w.unmetCondition(l); problem != "" {
			w.fail(unmetExpectation, l.String(), "%s", problem)
		}
	}
}

// unmetCondition describes the first condition of the line that does not hold, or returns "".
func (w *world) unmetCondition(l Line) string {
	if _, ok := w.record.marks[l.text("since", "start")]; !ok {
		return "since must be start, step, or the verb of an earlier step"
	}
	for _, a := range l.Args {
		if !slices.Contains(conditionNames, a.Name) {
			continue
		}
		if holds, found := w.evaluate(l, a); !holds {
			return fmt.Sprintf("%s: found %v", a.Name, found)
		}
	}
	return ""
}

// evaluate reports whether one condition holds, and returns what it found.
func (w *world) evaluate(l Line, a Arg) (holds bool, found any) {
	// By default, the text that must occur is searched for in the shorter period, and the text that must not occur in
	// the longer one. A forgotten "since" therefore fails a run, and never passes it.
	since := w.record.marks[l.text("since", "start")]
	switch a.Name {
	case "trace":
		since = w.record.marks[l.text("since", "step")]
		n := len(regexp.MustCompile("(?m)"+a.Value).FindAllIndex(w.record.trace.Bytes()[since.trace:], -1))
		return n == l.number("times", max(n, 1)), fmt.Sprint(n, " matches")
	case "no-trace":
		match := regexp.MustCompile("(?m)" + a.Value).Find(w.record.trace.Bytes()[since.trace:])
		return match == nil, fmt.Sprintf("%q", match)
	case "cib", "no-cib":
		matches, err := w.matchesCIB(w.pickNode(l.text("node", "dc")), a.Value)
		if err != nil {
			return false, err
		}
		return matches == (a.Name == "cib"), "the opposite"
	}
	var actual []string
	for _, m := range w.machines {
		if a.Name == "fenced" && slices.Contains(w.record.fenced[since.fenced:], m) || m.satisfies(a.Name, w.pickResource(l)) {
			actual = append(actual, m.name)
		}
	}
	if a.Name == "count" {
		return len(actual) == l.number("count", 0), actual
	}
	var named []*machine
	if a.Value != "none" {
		named = w.pickAll(a.Value)
	}
	hits := len(slices.DeleteFunc(slices.Clone(named), func(m *machine) bool { return !slices.Contains(actual, m.name) }))
	switch a.Name {
	case "not-on":
		return hits == 0, actual
	case "up":
		return hits == len(named), actual
	}
	return hits == len(named) && hits == len(actual), actual
}

// satisfies reports whether the machine belongs to the set that a condition is about.
func (m *machine) satisfies(condition string, r *resource) bool {
	switch condition {
	case "runs", "not-on", "count", "promoted":
		return slices.ContainsFunc(m.sortedServices(), func(s *service) bool {
			return s.spec == r && s.active() && (s.promoted || condition != "promoted")
		})
	case "up":
		return m.isHealthy()
	case "down":
		return !m.on
	case "dc":
		return m == m.w.dc()
	case "quorate":
		return m.remote == nil && m.procs[messagingDaemon].alive() && m.bus.quorate()
	}
	return false
}

// matchesCIB reports whether an XPath expression selects anything in a node's CIB.
func (w *world) matchesCIB(m *machine, xpath string) (bool, error) {
	if !m.procs[cibDaemon].alive() {
		return false, fmt.Errorf("no CIB daemon on %s", m.name)
	}
	_, err := operation.Query(m.cib.core.Root(), cib.Request{Op: cib.OpQuery, XPath: xpath})
	if e, ok := errors.AsType[*cib.Error](err); ok && e.Code == cib.CodeNoSuch {
		return false, nil
	}
	return err == nil, err
}

// connectionVerbs lists the steps whose argument "resource" can also name the connection of a remote or guest node.
var connectionVerbs = []string{"defect", "refresh", "cleanup"}

// checkTargets fails the run if a step names a machine, a resource or a device that does not exist. It applies only to
// scenarios with expectations, because generated and shrunk scenarios rely on the defaults in those cases.
func (w *world) checkTargets(l Line) {
	if w.record == nil {
		return
	}
	types := argumentTypes(l.Verb)
	for _, a := range l.Args {
		exists := true
		switch {
		case a.Name == "resource":
			exists = w.pickResource(l) != nil || w.machine(a.Value) != nil && slices.Contains(connectionVerbs, l.Verb)
		case a.Name == "device":
			exists = slices.ContainsFunc(w.cfg.devices, func(d *device) bool { return d.name == a.Value })
		case types[a.Name] == "M" && a.Value != "all" && (a.Value != "none" || l.Verb != "expect"):
			exists = !slices.ContainsFunc(strings.Split(a.Value, ","), func(s string) bool { return w.find(s) == nil })
		}
		if !exists {
			w.fail(faultyScenario, "a step has no target", "%s=%s in %q", a.Name, a.Value, l)
		}
	}
}
