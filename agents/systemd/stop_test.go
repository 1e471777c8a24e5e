// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/agents"
)

// stoppingSystemd is a fake systemd in which any job puts the unit into a given state.
type stoppingSystemd struct {
	*fake
	stopped unit
	before  string // the unit's state when the job began
}

func (s *stoppingSystemd) job(context.Context, string, string) (string, error) {
	s.before, s.u = s.u.active, s.stopped
	return "done", nil
}

// remainingService returns a service with RemainAfterExit=yes and ExecStop=.
func remainingService(active, sub string, s service) unit {
	s.activated, s.remains, s.hasStopCommand = 1, true, true
	return unit{load: "loaded", active: active, sub: sub, service: s}
}

// This test checks that a stop action takes the earlier states of a unit into account, and not only the current
// state. All states that were observed after the service became active are relevant. Each test case runs a probe,
// a stop and another probe. Each of these actions uses a new Class value, which simulates a restart of the
// executor.
func TestStopResultDependsOnEarlierUnitStates(t *testing.T) {
	var (
		exited    = remainingService("active", "exited", service{})
		running   = remainingService("active", "running", service{})
		daemon    = remainingService("active", "running", service{hasDaemon: true})
		failed    = remainingService("failed", "failed", service{stopUnproven: true})
		oneshot   = remainingService("active", "exited", service{oneshot: true})
		unproven  = remainingService("failed", "failed", service{oneshot: true, stopUnproven: true})
		proven    = remainingService("failed", "failed", service{oneshot: true})
		noCommand = unit{load: "loaded", active: "active", sub: "exited", service: service{activated: 1, oneshot: true}}
		masked    = unit{load: "masked", active: "active", sub: "exited", service: service{activated: 1}}
		inactive  = unit{load: "loaded", active: "inactive"}
	)
	for name, tc := range map[string]struct {
		found, before, after, probed unit
		stop, probe                  agents.ExitCode
	}{
		"no process":               {running, exited, failed, failed, agents.GenericError, agents.GenericError},
		"main process":             {running, running, failed, failed, agents.OK, agents.NotRunning},
		"daemon has died":          {daemon, exited, failed, failed, agents.OK, agents.NotRunning},
		"oneshot":                  {oneshot, oneshot, unproven, unproven, agents.GenericError, agents.GenericError},
		"failure is reset":         {oneshot, oneshot, unproven, inactive, agents.GenericError, agents.NotRunning},
		"only the cleanup fails":   {oneshot, oneshot, proven, unproven, agents.OK, agents.NotRunning},
		"masked":                   {oneshot, masked, inactive, masked, agents.GenericError, agents.OK},
		"masked daemon":            {daemon, masked, inactive, inactive, agents.OK, agents.NotRunning},
		"masked without a command": {noCommand, masked, inactive, inactive, agents.OK, agents.NotRunning},
		"command is deleted":       {oneshot, noCommand, inactive, inactive, agents.OK, agents.NotRunning},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			expect := func(action string, u unit, want agents.ExitCode) {
				t.Helper()
				m := &stoppingSystemd{fake: &fake{u: u}, stopped: tc.after}
				c := class(t, m.fake)
				c.mgr, c.activations.dir = m, dir
				if r := run(t, c, action); r.Exit != want || r.Status != agents.StatusDone {
					t.Errorf("%s returned %+v, want %v", action, r, want)
				}
			}
			expect("monitor", tc.found, agents.OK)
			expect("stop", tc.before, tc.stop)
			expect("monitor", tc.probed, tc.probe)
		})
	}
}

func TestStopWaitsForReload(t *testing.T) {
	for name, tc := range map[string]struct {
		oneshot   bool
		states    []string
		stoppedIn string
	}{
		"reload ends":   {true, []string{"reloading", "reloading", "active"}, "active"},
		"oneshot hangs": {true, nil, ""},
		"daemon hangs":  {false, nil, "reloading"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &fake{u: remainingService("reloading", "reload", service{oneshot: tc.oneshot}), after: tc.states}
			m := &stoppingSystemd{fake: f, stopped: unit{load: "loaded", active: "inactive"}}
			c := class(t, f)
			c.mgr = m
			if r := run(t, c, "stop"); m.before != tc.stoppedIn || isSuccess(r) != (tc.stoppedIn != "") {
				t.Errorf("%s: the job ran in state %q, and the result is %+v", name, m.before, r)
			}
		})
	}
}

// This test checks the probe of a oneshot service that was stopped outside the cluster. The probe must fail if the
// cluster has seen the service active and has not seen it stop successfully.
func TestProbeFailsIfAOneshotServiceWasStoppedOutsideTheCluster(t *testing.T) {
	var (
		active   = remainingService("active", "exited", service{oneshot: true})
		unproven = remainingService("failed", "failed", service{oneshot: true, stopUnproven: true})
		proven   = remainingService("failed", "failed", service{oneshot: true})
	)
	for name, tc := range map[string]struct {
		states []unit
		want   agents.ExitCode
	}{
		"stop command has failed":       {[]unit{active, unproven}, agents.GenericError},
		"stop command has succeeded":    {[]unit{active, proven}, agents.NotRunning},
		"proof of the success is lost":  {[]unit{active, proven, unproven}, agents.NotRunning},
		"service was never seen active": {[]unit{unproven}, agents.NotRunning},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			var r agents.Result
			for _, u := range tc.states {
				c := class(t, &fake{u: u})
				c.activations.dir = dir
				r = run(t, c, "monitor")
			}
			if r.Exit != tc.want {
				t.Errorf("the last probe returned %+v, want %v", r, tc.want)
			}
		})
	}
}
