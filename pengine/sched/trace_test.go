// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"testing"

	"github.com/quorate/quorate/pengine/status"
)

// Without Input.Trace, the scheduler must not allocate any causes.
func TestDisabledTraceDoesNotAllocate(t *testing.T) {
	r := &rsc{Resource: &status.Resource{}, s: &scheduler{}}
	c := &colocation{id: "c", dependent: r}
	a := &nodeScore{node: &node{}}
	step := func() {
		a.add(1, r.s.cause(CauseLocation, "l", r))
		a.set(1, c.cause(CauseElsewhere, r))
	}
	if n := testing.AllocsPerRun(100, step); n > 0 {
		t.Errorf("got %v allocations with tracing disabled, want 0", n)
	}
	r.s.in.Trace = true
	if testing.AllocsPerRun(1, step) == 0 || a.why == nil {
		t.Error("no cause was recorded with tracing enabled")
	}
}

func BenchmarkDisabledTrace(b *testing.B) {
	r := &rsc{Resource: &status.Resource{}, s: &scheduler{}}
	a := &nodeScore{node: &node{}}
	b.ReportAllocs()
	for b.Loop() {
		a.add(1, r.s.cause(CauseLocation, "l", r))
	}
}
