// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/lsb"
	"github.com/quorate/quorate/internal/lazy"
)

// A unit that systemd generates from an init script stays active after its daemon has died, because systemd cannot tell
// whether the script has a daemon. Only the script's status action knows that.

// statusAction matches a script that has a case for the status action, or inherits one from init-d-script.
var statusAction = lazy.Regexp(`(?m)^[^#\n]*\bstatus["']?\s*[|)]|/init-d-script\b`)

// hasLostDaemon reports whether an active unit was generated from an init script whose daemon has died. It believes the
// script only if the unit has no process left, and the script has reported the service as running since it was started.
// Many scripts have a status action that never succeeds.
func (c *Class) hasLostDaemon(ctx context.Context, name string, u unit) bool {
	if u.service.script == "" || u.active != "active" {
		return false
	}
	statusWorks := c.activations.observe(name, u, false).StatusWorks
	if statusWorks && u.sub != "exited" {
		return false
	}
	r := c.askScript(ctx, u.service.script)
	if isSuccess(r) {
		c.activations.update(name, u, func(a *activation) { a.StatusWorks = true })
	}
	return statusWorks && r.Status == agents.StatusDone && r.Exit == agents.NotRunning
}

// askScript runs the status action of an init script for at most half of the remaining time. It does not run a script
// without that action, because such a script may ignore its argument and start the service.
func (c *Class) askScript(ctx context.Context, path string) agents.Result {
	text, err := os.ReadFile(path) //nolint:gosec // systemd has named the file.
	if err != nil || !statusAction().Match(text) {
		return agents.Result{Exit: agents.Unimplemented}
	}
	return c.runDirectly(ctx, path, "status", time.Until(halfway(ctx)), lsb.StatusCode)
}

// mayRunHalfStarted reports whether the daemon of an init script runs although its start did not succeed. The argument s
// describes that start, and u is the unit's present state. The script's status action decides, because the daemon may run in
// another control group. If the script cannot tell, any remaining process of the unit may be the daemon.
func (c *Class) mayRunHalfStarted(ctx context.Context, s service, u unit) bool {
	if s.script == "" || !s.isHalfStarted {
		return false
	}
	r := c.askScript(ctx, s.script)
	return isSuccess(r) || len(u.survivors) > 0 && (r.Status != agents.StatusDone || r.Exit != agents.NotRunning)
}

func halfStartedResult(name string) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone, "systemd unit %s failed to start, but its daemon may be running", name)
}

// undoStart runs the stop action of an init script whose start has not succeeded. systemd neither runs that action nor kills the
// processes of such a unit, although the script may have launched its daemon.
//
// If the stop succeeds, undoStart resets the unit's failed state, so that later probes do not suspect the start again.
func (c *Class) undoStart(ctx context.Context, name, path string) agents.Result {
	deadline, _ := ctx.Deadline()
	r := c.runDirectly(ctx, path, "stop", time.Until(deadline), func(code int) agents.ExitCode { return agents.ExitCode(code) })
	if isSuccess(r) {
		_ = c.mgr.resetFailed(ctx, name) // This fails if the unit is no longer loaded.
	}
	return r
}

// runDirectly runs an action of an init script, and keeps the script from passing that action on to systemd.
func (c *Class) runDirectly(ctx context.Context, path, action string, timeout time.Duration, code func(int) agents.ExitCode) agents.Result {
	o := exec.Runner{Clock: c.cfg.Clock}.Run(ctx, exec.Command{
		Path: path, Args: []string{action}, Dir: "/", Timeout: timeout,
		Env: append(slices.Clone(c.cfg.Env), "SYSTEMCTL_SKIP_REDIRECT=1"),
	})
	return o.Result("Init script", path, timeout, code)
}
