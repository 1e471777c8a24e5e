// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
)

// RunScript calls run, which runs an action of an init script, and returns its result. Many scripts pass their
// actions on to the unit with the same name. RunScript keeps that unit running during a shutdown of the machine until
// the cluster stops the resource.
func (c *Class) RunScript(ctx context.Context, req agents.Request, run func(agents.Request) agents.Result) agents.Result {
	name := strings.TrimSuffix(req.Type, ".sh") + ".service"
	if !isRunnableUnitName(name) {
		return run(req)
	}
	var r agents.Result
	// If systemd is absent or does not answer, the script has to stop the service without help.
	if req.Action == "stop" && c.changeHold(ctx, name, c.mgr.unhold) {
		r = c.stopScript(ctx, req, name, run)
	} else {
		r = run(req)
	}
	// A script that asks systemd reports its service as stopped if systemd is re-executing itself at that moment.
	if req.Action == "monitor" && r.Status == agents.StatusDone && r.Exit == agents.NotRunning && c.isRunning(ctx, name) {
		r = run(req)
	}
	if req.Action == "monitor" && r.Status == agents.StatusDone {
		r = c.confirmStatus(ctx, req, name, r)
	}
	c.track(ctx, req, name, r)
	return r
}

// confirmStatus returns r, the result of a monitor, unless the script's unit is active without its daemon, or has ended
// and left its daemon or a part running. A script that asks systemd notices neither.
func (c *Class) confirmStatus(ctx context.Context, req agents.Request, name string, r agents.Result) agents.Result {
	ctx, cancel := context.WithTimeout(ctx, timeoutOf(req)-r.Ended.Sub(r.Started))
	defer cancel()
	u, err := c.currentState(ctx, name)
	if err != nil {
		return r
	}
	var failed agents.Result
	switch {
	case isSuccess(r):
		failed = c.checkDaemon(ctx, name, u)
	case r.Exit != agents.NotRunning:
	case u.leftoverPart != "":
		failed = leftoverPartResult(name, u)
	case c.mayRunHalfStarted(ctx, u.service, u):
		failed = halfStartedResult(name)
	}
	if isSuccess(failed) {
		return r
	}
	failed.Started, failed.Ended = r.Started, c.cfg.Clock.Wall()
	return failed
}

// stopScript stops an init script whose hold unit has just been removed. During a shutdown of the machine, the removal
// lets systemd stop the script's unit, which may run the script itself. stopScript waits for that first, because a
// script has to tolerate a repeated stop, but not two stops at once. It does not repeat a stop that has worked, because
// both would have to fit into one timeout.
func (c *Class) stopScript(ctx context.Context, req agents.Request, name string, run func(agents.Request) agents.Result) agents.Result {
	began, timeout := c.cfg.Clock.Wall(), timeoutOf(req)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var r agents.Result
	before, _ := c.mgr.unit(ctx, name)
	jobs, _ := c.mgr.stopJobs(ctx, name)
	err := c.awaitStopJobs(ctx, name, halfway(ctx))
	if err == nil {
		deadline, _ := ctx.Deadline()
		req.Timeout = min(req.Timeout, max(0, time.Until(deadline)).Truncate(time.Second)+time.Second)
		err = c.superviseStop(ctx, name, func() bool {
			if jobs.unfinished() == "" || !c.hasStoppedCleanly(ctx, name) || !reportsStopped(req, run) {
				r = run(req)
			}
			return isSuccess(r)
		})
	}
	switch {
	case err == nil && isSuccess(r) && before.service.isHalfStarted:
		if u, err := c.mgr.unit(ctx, name); err == nil && c.mayRunHalfStarted(ctx, before.service, u) {
			r = c.undoStart(ctx, name, before.service.script)
		}
	case err == nil:
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		r = agents.Failed(agents.GenericError, agents.StatusTimeout, "%v after %s", err, agents.Readable(timeout))
	default:
		r = agents.Failed(agents.GenericError, agents.StatusCancelled, "%v", err)
	}
	r.Started, r.Ended = began, c.cfg.Clock.Wall()
	return r
}

// isRunning reports whether systemd says within a short time that a unit has a running daemon.
func (c *Class) isRunning(ctx context.Context, name string) bool {
	u, err := c.currentState(ctx, name)
	return err == nil && u.sub == "running"
}

// currentState returns the state of a unit, or an error if systemd does not answer within a short time.
func (c *Class) currentState(ctx context.Context, name string) (unit, error) {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	return c.unitState(ctx, name)
}

// hasStoppedCleanly reports whether a unit is inactive. If its stop command had failed, it would be marked as failed.
func (c *Class) hasStoppedCleanly(ctx context.Context, name string) bool {
	u, err := c.mgr.unit(ctx, name)
	return err == nil && u.active == "inactive"
}

// reportsStopped reports whether the status action of an init script says that its service is not running.
func reportsStopped(req agents.Request, run func(agents.Request) agents.Result) bool {
	req.Action, req.Subreaper = "monitor", nil
	r := run(req)
	return r.Status == agents.StatusDone && r.Exit == agents.NotRunning
}
