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

// RunScript performs an action of an init script by calling the function run, and returns the action's result.
// Many init scripts delegate their actions to the systemd unit with the same name. During a shutdown of the
// machine, RunScript keeps that unit running until the cluster stops the resource.
func (c *Class) RunScript(ctx context.Context, req agents.Request, run func(agents.Request) agents.Result) agents.Result {
	name := strings.TrimSuffix(req.Type, ".sh") + ".service"
	if !isRunnableUnitName(name) {
		return run(req)
	}
	var r agents.Result
	// If systemd is absent or does not answer, the hold unit cannot be removed, and the script's stop action is
	// simply run.
	if req.Action == "stop" && c.changeHold(ctx, name, c.mgr.unhold) {
		r = c.stopScript(ctx, req, name, run)
	} else {
		r = run(req)
	}
	if req.Action == "monitor" && r.Status == agents.StatusDone && r.Exit == agents.NotRunning {
		r = c.recheckStopped(ctx, req, name, r, run)
	}
	if req.Action == "monitor" && r.Status == agents.StatusDone {
		r = c.confirmStatus(ctx, req, name, r)
	}
	c.track(ctx, req, name, r)
	return r
}

// confirmStatus compares r, the result of an init script's monitor action, with the state of the script's unit. It
// returns a failure in two cases: the unit is active but its daemon has ended, or the unit has ended but its
// daemon or one of its parts is still running. A script that gets its status from systemd misses both cases. In
// any other case, confirmStatus returns r.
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

// stopScript runs the stop action of an init script whose hold unit has just been removed. During a shutdown of
// the machine, removing the hold unit lets systemd stop the script's unit, and systemd might run the script to do
// so. stopScript first waits for systemd's stop job, because a script must tolerate a repeated stop but need not
// tolerate two concurrent stops. If systemd has stopped the service successfully, stopScript does not run the stop
// action again, because both stops would have to fit into one timeout.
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

// recheckStopped checks r, the result of a monitor in which an init script has reported "not running". A script that gets
// its status from systemd also reports that while systemd re-executes itself, and while the unit is changing its state.
// recheckStopped therefore waits for the unit, for at most half of the request's timeout. It runs the monitor again if the
// unit is then active, and returns a failure if the unit is neither active nor stopped. It returns r if the unit is
// stopped, or if systemd does not answer within a short time.
func (c *Class) recheckStopped(
	ctx context.Context, req agents.Request, name string, r agents.Result, run func(agents.Request) agents.Result,
) agents.Result {
	u, err := c.currentState(ctx, name)
	if err != nil {
		return r
	}
	if !isSettled(u) {
		waiting, cancel := context.WithTimeout(ctx, timeoutOf(req)/2)
		defer cancel()
		if latest, err := c.waitUntil(waiting, name, func(u unit) bool { return isSettled(u) || awaitsRestart(u) }); err == nil {
			u = latest
		}
	}
	switch {
	case isActive(u):
		return run(req)
	case isStopped(u):
		return r
	}
	failed := agents.Failed(agents.GenericError, agents.StatusDone,
		"the init script reports that the service is not running, but systemd unit %s has not stopped (state %s/%s)", name, u.active, u.sub)
	failed.Started, failed.Ended = r.Started, c.cfg.Clock.Wall()
	return failed
}

// currentState returns the state of a unit, or an error if systemd does not answer within a short time.
func (c *Class) currentState(ctx context.Context, name string) (unit, error) {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	return c.unitState(ctx, name)
}

// hasStoppedCleanly reports whether a unit is in the state "inactive". A unit whose stop command has failed is in
// the state "failed" instead.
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
