// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/quorate/quorate/lrmd"
)

// A model tracks the outputs of the queue's state machine and checks their invariants.
type model struct {
	t       *rapid.T
	core    *Core
	cfg     Config
	now     time.Duration
	runs    map[Run]Start
	open    map[int]lrmd.Op // accepted operations that have no final report yet
	reports map[int][]lrmd.Result
	given   map[string][]int // one-shot calls of each resource, in submission order
	asked   map[request]int  // call ID of each request that has a transition key
}

func (m *model) take(out []Output) {
	for _, o := range out {
		switch o := o.(type) {
		case Start:
			m.started(o)
		case Kill:
			if _, ok := m.runs[o.Run]; !ok {
				m.t.Fatalf("the queue killed run %d, which is not running", o.Run)
			}
		case Report:
			m.reported(o.Result)
		case Save:
			if o.Change.Accepted != nil {
				m.open[o.Change.CallID] = *o.Change.Accepted
			}
		}
	}
}

func (m *model) started(s Start) {
	once, recurring := 0, 0
	for _, r := range m.runs {
		if r.Op.Resource == s.Op.Resource {
			m.t.Fatalf("%s starts concurrently with %s", name(s.Op), name(r.Op))
		}
		if r.Op.Interval == 0 {
			once++
		} else if !m.core.running[r.Run].overdraws {
			recurring++
		}
	}
	if s.Op.Interval > 0 && recurring >= m.cfg.MaxRecurring && !m.core.running[s.Run].overdraws ||
		s.Op.Interval == 0 && once >= m.cfg.MaxOnce {
		m.t.Fatalf("run %d exceeds the concurrency limit", s.Run)
	}
	if s.Op.Interval == 0 {
		list := m.given[s.Op.Resource]
		i := slices.Index(list, s.CallID)
		for _, before := range list[:i] {
			if _, ok := m.open[before]; ok {
				m.t.Fatalf("call %d starts before call %d", s.CallID, before)
			}
		}
	}
	m.runs[s.Run] = s
}

func (m *model) reported(r lrmd.Result) {
	op, ok := m.open[r.CallID]
	if !ok {
		m.t.Fatalf("call %d was reported again after its final report", r.CallID)
	}
	m.reports[r.CallID] = append(m.reports[r.CallID], r)
	if op.Interval == 0 || r.Status == lrmd.StatusCancelled {
		delete(m.open, r.CallID)
	}
}

func (m *model) submit(t *rapid.T) {
	op := lrmd.Op{
		Resource: rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "resource"),
		Action:   rapid.SampledFrom([]string{"start", "stop", "monitor"}).Draw(t, "action"),
		Agent:    lrmd.Agent{Class: "ocf", Type: "T"},
		Interval: rapid.SampledFrom([]time.Duration{0, 0, time.Second, 5 * time.Second}).Draw(t, "interval"),
		UserData: rapid.SampledFrom([]string{"", "", "1:1:0:x", "2:1:0:x"}).Draw(t, "key"),
	}
	if rapid.Bool().Draw(t, "delayed") {
		op.StartDelay = time.Second
	}
	if first, ok := m.asked[requestOf(op)]; ok {
		m.resubmit(op, first)
		return
	}
	if op.Interval == 0 {
		m.given[op.Resource] = append(m.given[op.Resource], m.core.lastCall+1)
	}
	call, out, err := m.core.Submit(m.now, op)
	if err != nil {
		if len(out) > 0 {
			t.Fatalf("the operation was refused but still produced outputs: %v", out)
		}
		return
	}
	if op.UserData != "" {
		m.asked[requestOf(op)] = call
	}
	if call != m.core.lastCall {
		t.Fatalf("call ID %d was assigned after call ID %d", call, m.core.lastCall)
	}
	m.take(out)
}

// resubmit resubmits an earlier request, which is given by its call ID. The operation must
// not run again. If it has finished, its result must be reported again.
func (m *model) resubmit(op lrmd.Op, first int) {
	call, out, err := m.core.Submit(m.now, op)
	if call != first || err != nil {
		m.t.Fatalf("the retried request got call ID %d, want %d: %v", call, first, err)
	}
	_, open := m.open[first]
	if !open && len(out) != 1 && !m.core.isSuperseded(op.Resource, first) {
		m.t.Fatalf("retrying a finished request produced %v", out)
	}
	for _, o := range out {
		if r, ok := o.(Report); !ok || r.Result.CallID != first {
			m.t.Fatalf("repeated request produced %+v", o)
		}
	}
}

func (m *model) finish(t *rapid.T) {
	if len(m.runs) == 0 {
		t.Skip("no operation is running")
	}
	var ids []Run
	for r := range m.runs {
		ids = append(ids, r)
	}
	slices.Sort(ids)
	id := rapid.SampledFrom(ids).Draw(t, "run")
	delete(m.runs, id)
	m.take(m.core.Finished(m.now, id, lrmd.Result{ExitCode: lrmd.ExitCode(rapid.IntRange(0, 1).Draw(t, "rc"))}))
}

func (m *model) key(t *rapid.T) Key {
	var keys []Key
	for _, e := range m.core.entries() {
		keys = append(keys, KeyOf(e.op))
	}
	if len(keys) == 0 {
		t.Skip("the queue has no operations")
	}
	return rapid.SampledFrom(keys).Draw(t, "key")
}

func newModel(t *rapid.T) *model {
	cfg := Config{MaxOnce: rapid.IntRange(1, 3).Draw(t, "once"), MaxRecurring: rapid.IntRange(1, 3).Draw(t, "recurring"), MaxOps: 12}
	return &model{
		t: t, core: New(cfg), cfg: cfg, runs: map[Run]Start{}, open: map[int]lrmd.Op{},
		reports: map[int][]lrmd.Result{}, given: map[string][]int{}, asked: map[request]int{},
	}
}

func (m *model) actions() map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"submit": m.submit,
		"finish": m.finish,
		"cancel": func(t *rapid.T) {
			_, out := m.core.Cancel(m.now, m.key(t))
			m.take(out)
		},
		"forget": func(t *rapid.T) { m.take(m.core.Forget(m.now, m.key(t).Resource)) },
		"wait": func(t *rapid.T) {
			m.now += time.Duration(rapid.IntRange(0, 6).Draw(t, "seconds")) * time.Second
			m.take(m.core.Tick(m.now))
		},
		"": func(t *rapid.T) {
			if m.core.known > m.cfg.MaxOps || m.core.known != len(m.core.entries()) {
				t.Fatalf("%d operations known, %d held", m.core.known, len(m.core.entries()))
			}
			if live := len(m.core.requests.calls) - len(m.core.requests.ended); live < 0 || live > m.core.known {
				t.Fatalf("%d requests are remembered for %d operations", live, m.core.known)
			}
			for _, r := range m.core.resources {
				if r.ops == 0 {
					t.Fatalf("resource %s is still tracked but has no operations", r.name)
				}
			}
		},
	}
}

func TestRequestTrackerEvictsOldestFinishedRequest(t *testing.T) {
	r := newRequestTracker(2)
	op := func(key string) lrmd.Op { return lrmd.Op{Resource: "a", Action: "start", UserData: key} }
	for i, k := range []string{"1", "2", "3", "4"} {
		r.accept(op(k), i+1)
		if k != "1" {
			r.markFinished(op(k))
		}
	}
	for k, want := range map[string]int{"1": 1, "2": 0, "3": 3, "4": 4} {
		if call, ok := r.callID(op(k)); call != want || ok != (want > 0) {
			t.Errorf("request %s is call %d, %v", k, call, ok)
		}
	}
}

func TestQueueRespectsOrderAndConcurrencyLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { m := newModel(t); t.Repeat(m.actions()) })
}

func TestEveryOneShotOperationIsReportedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		t.Repeat(m.actions())
		for _, e := range m.core.entries() {
			if e.recurs() {
				_, out := m.core.Cancel(m.now, KeyOf(e.op))
				m.take(out)
			}
		}
		for steps := 0; m.core.known > 0; steps++ {
			if steps > 1000 {
				t.Fatalf("the queue never drains:\n%s", m.core)
			}
			m.now += time.Second
			m.take(m.core.Tick(m.now))
			for r := range m.runs {
				delete(m.runs, r)
				m.take(m.core.Finished(m.now, r, lrmd.Result{}))
				break
			}
		}
		if len(m.open) > 0 {
			t.Fatalf("these operations were never reported: %v", m.open)
		}
		for call, rs := range m.reports {
			if rs[0].Op.Interval == 0 && len(rs) != 1 {
				t.Fatalf("call %d reported %d times", call, len(rs))
			}
		}
	})
}

func TestRestartResumesOnlyRecurringOperations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		t.Repeat(m.actions())
		saved := m.core.Saved()
		next := New(m.cfg)
		lost := 0
		for _, o := range next.Restore(0, time.Time{}, saved) {
			if r, ok := o.(Report); ok {
				if !r.Result.Lost || r.Result.Op.Interval > 0 {
					t.Fatalf("reported %+v", r.Result)
				}
				lost++
			}
		}
		for _, p := range saved.Recurring {
			if e := m.core.byKey[KeyOf(p.Op)]; e == nil || e.call != p.CallID || e.cancelled {
				t.Fatalf("call %d was saved but is not active", p.CallID)
			}
		}
		if lost != len(saved.Once) || len(next.byKey) != len(saved.Recurring) {
			t.Fatalf("lost %d of %d, kept %d of %d", lost, len(saved.Once), len(next.byKey), len(saved.Recurring))
		}
		if next.lastCall < m.core.lastCall {
			t.Fatal("call IDs were reset by the restart")
		}
	})
}
