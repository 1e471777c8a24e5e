// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"reflect"
	"testing"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// An observingClass passes each request to a function, and reports success.
type observingClass struct {
	classes.Class
	observe func(agents.Request)
}

func (c observingClass) Run(_ context.Context, req agents.Request) agents.Result {
	c.observe(req)
	return agents.Result{}
}

func TestRunningActionSeesNewlyConfiguredSystemdResources(t *testing.T) {
	var e *Executor
	var got []agents.Neighbors
	cfg := config(t, nil)
	cfg.Classes = classes.Of(classes.Row{Name: "systemd", Class: observingClass{observe: func(req agents.Request) {
		if req.Action != "stop" {
			return
		}
		got = append(got, req.Neighbors())
		if err := e.SetUnits(t.Context(), []string{"db"}); err != nil {
			t.Error(err)
		}
		got = append(got, req.Neighbors())
	}}})
	e = open(t, cfg)
	for _, action := range []string{"start", "stop"} {
		runOp(t, e, lrmd.Op{Resource: "orphan", Agent: lrmd.Agent{Class: "systemd", Type: "app"}, Action: action})
	}
	want := []agents.Neighbors{{Units: []string{"app"}}, {Units: []string{"db", "app"}, IsComplete: true}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the stop sees %+v, want %+v", got, want)
	}
}
