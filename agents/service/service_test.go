// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package service

import (
	"context"
	"testing"

	"github.com/quorate/quorate/agents"
)

// A fakeManager simulates either systemd or the init scripts, and has one service. When it simulates systemd, a stop
// succeeds even if the service is not installed.
type fakeManager struct {
	Manager
	scripts, installed, active bool
}

func (m *fakeManager) Has(string) bool { return m.installed }

func (m *fakeManager) Run(_ context.Context, req agents.Request) agents.Result {
	switch {
	case !m.installed && (m.scripts || req.Action != "stop"):
		return agents.Failed(agents.NotInstalled, agents.StatusNotInstalled, "missing")
	case req.Action != "monitor":
		m.active = req.Action == "start"
	case !m.active:
		return agents.Result{Exit: agents.NotRunning}
	}
	return agents.Result{}
}

func TestStopFailsIfInitScriptWasRemoved(t *testing.T) {
	for name, tc := range map[string]struct {
		before, after []string // the actions before and after the script is removed
		unit          fakeManager
		want          agents.ExitCode
	}{
		"the script started it":   {before: []string{"start"}, after: []string{"monitor"}, want: agents.NotInstalled},
		"the script found it":     {before: []string{"monitor"}, want: agents.NotInstalled},
		"the unit is inactive":    {before: []string{"start"}, unit: fakeManager{installed: true}, want: agents.NotInstalled},
		"the unit has taken over": {before: []string{"start"}, unit: fakeManager{installed: true, active: true}},
		"the script stopped it":   {before: []string{"start", "stop"}},
		"the unit started it":     {before: []string{"start"}, after: []string{"start", "stop"}, unit: fakeManager{installed: true}},
		"the script never ran":    {},
	} {
		t.Run(name, func(t *testing.T) {
			dir, script := t.TempDir(), &fakeManager{scripts: true, installed: true, active: true}
			run := func(action string) agents.ExitCode { // Each action gets a new class, as after a restart of the executor.
				return New(script, &tc.unit).WithState(dir).Run(t.Context(), agents.Request{Type: "app", Action: action}).Exit
			}
			for _, action := range tc.before {
				run(action)
			}
			script.installed = false
			for _, action := range tc.after {
				run(action)
			}
			if got := run("stop"); got != tc.want || tc.unit.active {
				t.Errorf("the stop returned %v, want %v; the unit is active: %v", got, tc.want, tc.unit.active)
			}
		})
	}
}
