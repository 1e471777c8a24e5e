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
