// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
)

// A pausedFake is a fake systemd that simulates a pause of the executor. The pause begins during one request and
// ends after the action's deadline.
type pausedFake struct {
	*fake
	pauseQuery bool   // the pause hits the first query instead of the job
	becomes    string // the unit's state after the pause
}

func (f *pausedFake) pause(ctx context.Context) error {
	time.Sleep(time.Minute)
	f.u.active, f.pauseQuery = f.becomes, false
	return ctx.Err()
}

func (f *pausedFake) job(ctx context.Context, _, _ string) (string, error) { return "", f.pause(ctx) }

func (f *pausedFake) unit(ctx context.Context, _ string) (unit, error) {
	if f.pauseQuery {
		return unit{}, f.pause(ctx)
	}
	return f.u, ctx.Err()
}

func TestPausedCallerDoesNotCauseJobTimeout(t *testing.T) {
	for _, c := range []struct {
		action, before, after string
		status                agents.Status
	}{
		{"monitor", "active", "active", agents.StatusDone},
		{"start", "inactive", "active", agents.StatusDone},
		{"stop", "active", "inactive", agents.StatusDone},
		{"start", "inactive", "activating", agents.StatusTimeout},
		{"stop", "active", "deactivating", agents.StatusTimeout},
		{"stop", "active", "active", agents.StatusTimeout},
		{"reload", "active", "active", agents.StatusTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &pausedFake{fake: &fake{u: unit{load: "loaded", active: c.before}}, pauseQuery: c.action == "monitor", becomes: c.after}
			cl := class(t, f.fake)
			cl.mgr = f
			if r := run(t, cl, c.action); r.Status != c.status || (r.Exit == agents.OK) != (c.status == agents.StatusDone) {
				t.Errorf("%s of a unit that becomes %s returned %+v", c.action, c.after, r)
			}
			synctest.Wait()
		})
	}
}
