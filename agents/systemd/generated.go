// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/lsb"
	"github.com/quorate/quorate/internal/lazy"
)

// A unit that systemd generates from an init script stays active after the script's daemon has died, because
// systemd cannot tell whether the script has a daemon. Only the script's status action can report whether the
// daemon is running.

// statusAction matches the text of an init script that implements the status action, either in a case statement or
// by using the init-d-script library.
var statusAction = lazy.Regexp(`(?m)^[^#\n]*\bstatus["']?\s*[|)]|/init-d-script\b`)

// hasLostDaemon reports whether the daemon of an active unit has died. It applies only to a unit that systemd has
// generated from an init script, and it asks the script's status action. In many scripts, the status action always
// fails, even while the daemon runs. The answer "not running" is therefore trusted only under two conditions. First,
// the unit must have no remaining process. Second, the status action must have succeeded at least once since the
// service was started.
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

// askScript runs the status action of an init script, with a timeout of half the time that remains in ctx. A
// script that lacks a status action is not run, because such a script might ignore its argument and start the
// service.
func (c *Class) askScript(ctx context.Context, path string) agents.Result {
	text, err := os.ReadFile(path) //nolint:gosec // systemd has named the file.
	if err != nil || !statusAction().Match(text) {
		return agents.Result{Exit: agents.Unimplemented}
	}
	return c.runDirectly(ctx, path, "status", time.Until(halfway(ctx)), lsb.StatusCode)
}

// mayRunHalfStarted reports whether the daemon of an init script might be running even though the script's start
// did not succeed. The argument s describes the service after that start, and u is the unit's current state. The
// method runs the script's status action to find out, because the daemon might be running outside the unit's
// control group. If the status action is inconclusive, any remaining process of the unit is assumed to be the
// daemon.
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

// undoStart runs the stop action of an init script after an unsuccessful start. The stop is needed because the
// script might have launched its daemon despite the failure. systemd does not clean up after an unsuccessful
// start: it neither runs the script's stop action nor kills the unit's processes.
//
// If the stop succeeds, undoStart also resets the unit's "failed" state. If that state remained, later probes
// would see the failed start again and check for a leftover daemon.
func (c *Class) undoStart(ctx context.Context, name, path string) agents.Result {
	deadline, _ := ctx.Deadline()
	r := c.runDirectly(ctx, path, "stop", time.Until(deadline), func(code int) agents.ExitCode { return agents.ExitCode(code) })
	if isSuccess(r) {
		_ = c.mgr.resetFailed(ctx, c.primaryName(name)) // An error can mean that the unit is no longer loaded.
	}
	return r
}

// runDirectly runs an action of an init script, and prevents the script from delegating that action to systemd.
func (c *Class) runDirectly(ctx context.Context, path, action string, timeout time.Duration, code func(int) agents.ExitCode) agents.Result {
	o := exec.Runner{Clock: c.cfg.Clock}.Run(ctx, exec.Command{
		Path: path, Args: []string{action}, Dir: "/", Timeout: timeout,
		Env: append(slices.Clone(*cmp.Or(c.cfg.Env, new([]string))), "SYSTEMCTL_SKIP_REDIRECT=1"),
	})
	return o.Result("Init script", path, timeout, code)
}
