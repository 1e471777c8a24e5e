// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/conformance"
)

func TestExecutorRemembersActiveResourcesAfterHistoryIsDeleted(t *testing.T) {
	d := conformance.NewDouble()
	d.Answer("start", agents.Result{})
	d.Answer("stop", agents.Result{})
	cfg := config(t, d)
	e := open(t, cfg)
	w, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ops := []lrmd.Op{conformance.Op("a", "start", 0), conformance.Op("b", "start", 0), conformance.Op("b", "stop", 0)}
	for _, op := range ops {
		if _, err := e.Execute(t.Context(), op); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string, e *Executor) {
		t.Helper()
		w, err := e.Watch(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if s := w.Snapshot(); len(s.Results) != 0 || !slices.Equal(s.Strays, []string{"a"}) {
			t.Errorf("%s, the snapshot is %+v; want no results and the stray a", when, s)
		}
	}
	for range 2 {
		if err := e.Release(t.Context()); err != nil {
			t.Fatal(err)
		}
		check("after a release", e)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	check("after a restart", open(t, cfg))
}

// This test checks that after Disown, the executor does not report the resource as possibly running. The executor
// must still keep the resource's parameters, even after it restarts.
func TestDisownMarksAResourceInactiveButKeepsItsParameters(t *testing.T) {
	d := conformance.NewDouble()
	d.Answer("start", agents.Result{})
	cfg := config(t, d)
	e := open(t, cfg)
	w, err := e.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	start := conformance.Op("a", "start", 0)
	start.Params = map[string]string{"ip": "192.0.2.1"}
	if _, err := e.Execute(t.Context(), start); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := e.Disown(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	for restarts := range 3 {
		if w, err = e.Watch(t.Context()); err != nil {
			t.Fatal(err)
		}
		s := w.Snapshot()
		kept := len(s.Instances) == 1 && s.Instances[0].Disowned && s.Instances[0].Params["ip"] == "192.0.2.1"
		if len(s.Results)+len(s.Strays) > 0 || !kept {
			t.Fatalf("after %d restarts, the snapshot is %+v; want only the disowned instance", restarts, s)
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
		e = open(t, cfg)
	}
}
