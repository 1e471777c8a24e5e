// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// severalUnits is a fake systemd with several units, whose jobs succeed at once.
type severalUnits struct {
	*fake
	units   map[string]unit
	endedBy unix.Signal // the signal that ends spared processes
	holdErr error
}

func (s severalUnits) unit(_ context.Context, name string) (unit, error) { return s.units[name], nil }
func (s severalUnits) hold(context.Context, string) error                { return s.holdErr }

func (s severalUnits) job(_ context.Context, verb, name string) (string, error) {
	s.log = append(s.log, verb+" "+name)
	if u := s.units[name]; u.description != "refuses" {
		u.active = map[string]string{"start": "active", "stop": "inactive"}[verb]
		s.units[name] = u
	}
	return "done", nil
}

func (s severalUnits) kill(_ context.Context, name string, signal unix.Signal) error {
	s.log = append(s.log, unix.SignalName(signal)+" "+name)
	if u := s.units[name]; signal == s.endedBy {
		u.spared = nil
		s.units[name] = u
	}
	return nil
}

func TestNothingIsLeftOfAStoppedResourceUnlessItIsCloned(t *testing.T) {
	active, inactive := unit{load: "loaded", active: "active"}, unit{load: "loaded", active: "inactive"}
	triggeredBy := func(names ...string) unit { return unit{load: "loaded", active: "inactive", triggers: names} }
	sparing := func(mayKill bool) map[string]unit {
		return map[string]unit{"web.service": {load: "loaded", active: "inactive", spared: []spared{{"web.service", mayKill}}}}
	}
	socket := func() map[string]unit {
		return map[string]unit{"web.service": triggeredBy("web.socket", "web.timer"), "web.socket": active, "web.timer": inactive}
	}
	const failed, notRunning = agents.GenericError, agents.NotRunning
	for _, tc := range []struct {
		name, typ, clone string
		units            map[string]unit
		resources        []string
		endedBy          unix.Signal
		probe, stop      agents.ExitCode
		log              string
	}{
		{name: "socket", units: socket(), probe: failed, log: "stop web.socket, stop web.service"},
		{name: "socket of a clone", clone: "0", units: socket(), probe: notRunning, log: "stop web.service"},
		{name: "socket is a resource", units: socket(), resources: []string{"web.socket"}, probe: notRunning, log: "stop web.service"},
		{
			name: "timer does not stop", probe: failed, stop: failed, log: "stop web.timer, stop web.service",
			units: map[string]unit{"web.service": triggeredBy("web.timer"), "web.timer": {active: "active", description: "refuses"}},
		},
		{
			name: "job of a timer", typ: "web.timer", probe: failed, log: "stop web.timer, stop web.service",
			units: map[string]unit{"web.timer": {load: "loaded", active: "inactive", triggered: []string{"web.service"}}, "web.service": active},
		},
		{name: "child", units: sparing(true), endedBy: unix.SIGTERM, probe: failed, log: "stop web.service, SIGTERM web.service"},
		{
			name: "stubborn child", units: sparing(true), endedBy: unix.SIGKILL, probe: failed,
			log: "stop web.service, SIGTERM web.service, SIGKILL web.service",
		},
		{
			name: "child must not be killed", units: sparing(false), endedBy: unix.SIGKILL, probe: failed, stop: failed,
			log: "stop web.service, SIGTERM web.service",
		},
		{name: "child of a clone", clone: "1", units: sparing(true), probe: notRunning, log: "stop web.service"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fake{}
				c := class(t, f)
				c.mgr = severalUnits{fake: f, units: tc.units, endedBy: tc.endedBy}
				req := agents.Request{
					Type: cmp.Or(tc.typ, "web"), Action: "monitor", Timeout: 20 * time.Second, Params: map[string]string{cloneParam: tc.clone},
					Neighbors: func() agents.Neighbors { return agents.Neighbors{Units: tc.resources, IsComplete: true} },
				}
				if r := c.Run(t.Context(), req); r.Exit != tc.probe {
					t.Errorf("the probe returned %+v, want %v", r, tc.probe)
				}
				req.Action = "stop"
				if r := c.Run(t.Context(), req); r.Exit != tc.stop {
					t.Errorf("the stop returned %+v, want %v", r, tc.stop)
				}
				if got := strings.Join(f.log, ", "); got != tc.log {
					t.Errorf("systemd was asked for %q, want %q", got, tc.log)
				}
			})
		})
	}
}

// withSocket returns a Class whose service web has an enabled socket. Both are inactive.
func withSocket(t *testing.T, holdErr error) (*Class, *fake) {
	f := &fake{}
	c := class(t, f)
	c.mgr = severalUnits{fake: f, holdErr: holdErr, units: map[string]unit{
		"web.service": {load: "loaded", active: "inactive", triggers: []string{"web.socket"}},
		"web.socket":  {load: "loaded", active: "inactive", isEnabled: true},
	}}
	return c, f
}

func TestStartBringsBackTheSocketThatAStopHasStopped(t *testing.T) {
	c, f := withSocket(t, nil)
	if r := run(t, c, "start"); !isSuccess(r) || strings.Join(f.log, ", ") != "start web.socket, start web.service" {
		t.Errorf("the start returned %+v after %q", r, f.log)
	}
}

func TestDeletedCloneKeepsItsSocket(t *testing.T) {
	c, f := withSocket(t, nil)
	_, _ = c.mgr.job(t.Context(), "start", "web.socket")
	c.Run(t.Context(), agents.Request{Type: "web", Action: "start", Params: map[string]string{cloneParam: "0"}})
	if r := run(t, c, "stop"); !isSuccess(r) || slices.Contains(f.log, "stop web.socket") {
		t.Errorf("the stop returned %+v after %q", r, f.log)
	}
}

func TestStartFailsIfSystemdRefusesTheHoldUnit(t *testing.T) {
	c, _ := withSocket(t, fmt.Errorf("%w: No space left on device", errHoldRefused))
	if r := run(t, c, "start"); r.Exit != agents.GenericError || !strings.Contains(r.Reason, "No space left") {
		t.Errorf("the start returned %+v", r)
	}
	if r := c.Run(t.Context(), agents.Request{Type: "web", Action: "monitor", Interval: time.Second}); !isSuccess(r) {
		t.Errorf("the monitor of a healthy service returned %+v", r)
	}
}
