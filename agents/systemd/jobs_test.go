// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/agents"
)

// waitingSystemd is a fake systemd in which the unit's start job waits for a slow dependency. As in real systemd,
// the unit stays inactive during the wait. The start job stays queued until a stop job replaces it, even if the
// client that requested the start has timed out.
type waitingSystemd struct {
	*fake
	startQueued bool
	lostStops   int // number of stop requests that are lost before they reach systemd
}

func (m *waitingSystemd) job(ctx context.Context, verb, _ string) (string, error) {
	switch {
	case verb == "start":
		m.startQueued = true
		<-ctx.Done()
		return "", ctx.Err()
	case m.lostStops > 0:
		m.lostStops--
		return "", errReplyLost
	}
	m.startQueued = false
	return "done", nil
}

func (m *waitingSystemd) unit(ctx context.Context, name string) (unit, error) {
	u, err := m.fake.unit(ctx, name)
	u.hasJob = m.startQueued
	return u, err
}

func TestUnitWithAQueuedStartJobIsNotReportedAsStopped(t *testing.T) {
	for _, tc := range []struct {
		name, action string
		lostStops    int
		stopped      agents.ExitCode
	}{
		{"control", "stop", 0, agents.OK},
		{"probe", "monitor", 0, agents.NotRunning},
		{"stop during a re-execution", "stop", 1, agents.OK},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := &waitingSystemd{fake: &fake{u: unit{load: "loaded", active: "inactive"}}}
				c := class(t, m.fake)
				c.mgr = m
				if r := run(t, c, "start"); r.Status != agents.StatusTimeout {
					t.Fatalf("start: %+v", r)
				}
				m.lostStops = tc.lostStops
				r := run(t, c, tc.action)
				if r.Status == agents.StatusDone && r.Exit == tc.stopped && m.startQueued {
					t.Errorf("the %s says that the unit is stopped, but systemd will still start it", tc.action)
				}
			})
		})
	}
}

// This test checks that a stop does not succeed while the unit is still activating or deactivating, even if the
// unit file is missing or invalid. A unit keeps its processes if its file is removed or becomes invalid and
// systemd is then reloaded.
func TestStopWaitsForUnitWithMissingUnitFile(t *testing.T) {
	for _, tc := range []struct{ name, load, active string }{
		{"control", "loaded", "deactivating"},
		{"deactivating", "not-found", "deactivating"},
		{"activating", "bad-setting", "activating"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fake{u: unit{load: tc.load, active: tc.active}, jobResult: "done"}
				if r := run(t, class(t, f), "stop"); r.Status == agents.StatusDone && r.Exit == agents.OK {
					t.Errorf("the stop succeeded while the unit is %s; jobs: %q", f.u.active, f.log)
				}
			})
		})
	}
}
