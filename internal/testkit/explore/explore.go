// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explore

import (
	"fmt"
	"slices"
	"strings"
)

// A Step is one way in which a state can change.
type Step[S comparable] struct {
	Name string
	// Take changes the state and reports whether the step is possible. If it is not, the change is discarded.
	Take func(*S) bool
}

// A Result says what a search has found.
type Result struct {
	States    int
	Violation string   // the first violation with the steps that lead to it, or ""
	Unused    []string // the steps that never changed a state
}

// Search visits all states that the steps can reach. The check returns what is wrong with a state, or "".
func Search[S comparable](first S, steps []Step[S], check func(*S) string) Result {
	type visit struct {
		state        S
		parent, step int32
	}
	seen, visits, isUsed := map[S]struct{}{first: {}}, []visit{{state: first}}, make([]bool, len(steps))
	var next S
	for at := 0; at < len(visits); at++ {
		for i, step := range steps {
			if next = visits[at].state; !step.Take(&next) || next == visits[at].state {
				continue
			}
			isUsed[i] = true
			if _, ok := seen[next]; ok {
				continue
			}
			seen[next] = struct{}{}
			visits = append(visits, visit{next, int32(at), int32(i)})
			if what := check(&next); what != "" {
				var trace []string
				for v := int32(len(visits) - 1); v != 0; v = visits[v].parent {
					trace = append(trace, steps[visits[v].step].Name)
				}
				slices.Reverse(trace)
				return Result{States: len(visits), Violation: fmt.Sprintf("%s, after these steps:\n%s", what, strings.Join(trace, "\n"))}
			}
		}
	}
	result := Result{States: len(visits)}
	for i, step := range steps {
		if !isUsed[i] {
			result.Unused = append(result.Unused, step.Name)
		}
	}
	return result
}

// T is the part of [testing.TB] that this package uses.
type T interface {
	Helper()
	Errorf(format string, args ...any)
	Logf(format string, args ...any)
}

// ExpectSafe fails a test if the search has found a violation, or if the model has a step that is never possible.
func (r Result) ExpectSafe(t T) {
	t.Helper()
	if r.Violation != "" {
		t.Errorf("%s", r.Violation)
	}
	if len(r.Unused) > 0 {
		t.Errorf("these steps are never possible: %q", r.Unused)
	}
	t.Logf("%d states", r.States)
}

// ExpectViolation fails a test unless the search has found a violation.
func (r Result) ExpectViolation(t T) {
	t.Helper()
	if r.Violation == "" {
		t.Errorf("no violation in %d states", r.States)
	}
	t.Logf("%s", r.Violation)
}

// A Queue is a comparable list of up to four values. The zero value of E must not be queued.
type Queue[E comparable] [4]E

// Len returns the number of values.
func (q *Queue[E]) Len() int {
	var zero E
	if n := slices.Index(q[:], zero); n >= 0 {
		return n
	}
	return len(q)
}

// Push appends a value, unless the queue already has the given number of values or is full.
func (q *Queue[E]) Push(e E, limit int) bool {
	n := q.Len()
	if n >= min(limit, len(q)) {
		return false
	}
	q[n] = e
	return true
}

// Pop removes the oldest value. It returns the zero value if the queue is empty.
func (q *Queue[E]) Pop() E {
	var zero E
	e := q[0]
	*q = Queue[E]{q[1], q[2], q[3], zero}
	return e
}

// Has reports whether any of the given values is queued.
func (q *Queue[E]) Has(values ...E) bool {
	return slices.ContainsFunc(values, func(e E) bool { return slices.Contains(q[:], e) })
}
