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

// RunScript performs an action of an init script by calling the given callback, and returns the action's result.
// Many init scripts delegate their actions to the systemd unit with the same name. RunScript therefore checks the
// result of a monitor action against the state of that unit. It also ensures that, during a shutdown of the
// machine, the unit keeps running until the cluster stops the resource.
func (c *Class) RunScript(ctx context.Context, req agents.Request, run func(agents.Request) agents.Result) agents.Result {
	name := scriptUnitName(req.Type)
	if !isRunnableUnitName(name) {
		return run(req)
	}
	ctx = c.withNeighbors(ctx, req)
	var r agents.Result
	// Before a stop, remove the hold unit. If the removal fails, for example because systemd is absent or does not
	// answer, run the script's stop action without waiting for systemd.
	if req.Action == "stop" && c.changeHold(ctx, name, c.mgr.unhold) == nil {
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
	return c.track(ctx, req, name, r)
}

// scriptUnitName returns the name of the unit that systemd generates for an init script.
func scriptUnitName(script string) string { return strings.TrimSuffix(script, ".sh") + ".service" }

// confirmStatus compares r, the result of an init script's monitor action, with the state of the script's systemd unit.
// It returns r unchanged, except in two cases in which it returns a failure. In the first case, the script reports
// success, but the unit's daemon has ended. In the second case, the script reports "not running", but the daemon or one
// of the unit's parts might still be running. The script itself misses both cases if it only asks systemd for the
// unit's state.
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

// stopScript stops the service of an init script. The caller must have just removed the service's hold unit.
//
// During a shutdown of the machine, that removal lets systemd stop the script's unit, and systemd might run the script
// for that purpose. stopScript therefore first waits for systemd's stop job, because a script is not required to
// tolerate two concurrent stops. It then runs the script's stop action. However, the timeout might be too short to stop
// the service twice. The stop action is therefore skipped if systemd has stopped the unit cleanly and the script
// reports "not running".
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

// recheckStopped verifies the monitor result r, in which an init script has reported "not running". If the script
// gets its status from systemd, the result can be wrong while systemd re-executes itself or while the script's
// unit is changing its state. recheckStopped therefore waits until the unit is active, stopped or due for an
// automatic restart. It waits for at most half of the request's timeout.
//
// If the unit is then active, recheckStopped runs the monitor again. If the unit is stopped, or if systemd does
// not answer within a short time, it returns r. In any other case, it returns a failure.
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
