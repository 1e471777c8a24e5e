// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/agents"
)

// When systemd re-executes itself, for example during an upgrade, replies and job
// completion signals are lost, but units and jobs are not. Requests are therefore
// retried, and the result of a job is derived from the unit's state.

// retry repeats a request until systemd replies or ctx is done.
func retry[T any](ctx context.Context, c *Class, request func(context.Context) (T, error)) (T, error) {
	for wait := minPoll; ; wait = min(2*wait, maxPoll) {
		v, err := request(ctx)
		if !errors.Is(err, errReplyLost) || !c.pause(ctx, wait) {
			return v, err
		}
	}
}

// pause sleeps for d. It returns false if ctx is done first.
func (c *Class) pause(ctx context.Context, d time.Duration) bool {
	t := c.cfg.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C():
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *Class) unitState(ctx context.Context, name string) (unit, error) {
	return retry(ctx, c, func(ctx context.Context) (unit, error) { return c.queryUnit(ctx, name) })
}

func (c *Class) reload(ctx context.Context) error {
	_, err := retry(ctx, c, func(ctx context.Context) (struct{}, error) { return struct{}{}, c.mgr.reload(ctx) })
	return err
}

// lastQueryTimeout limits the final check of a unit's state after an action has timed out.
const lastQueryTimeout = time.Second

// hasSucceeded queries a unit after an action has timed out, and reports whether the action succeeded
// anyway. That can happen if systemd replied in time, but this program was paused and did not read the
// reply.
func (c *Class) hasSucceeded(ctx context.Context, action, name string, isExclusive bool) bool {
	ctx, cancel := context.WithTimeout(ctx, lastQueryTimeout)
	defer cancel()
	u, err := c.queryUnit(ctx, name)
	if err != nil {
		return false
	}
	switch action {
	case "stop":
		if isExclusive && !isSuccess(c.checkNothingLeft(ctx, name, agents.Result{})) {
			return false
		}
		// If the start of an init script has failed, only the script's status action can tell whether the daemon is
		// running. The timeout has already expired, so the status action cannot be run.
		mayBeHalfStarted := u.service.script != "" && u.service.isHalfStarted
		return isStopped(u) && !c.hasFailedStop(name, u) && remainingPart(u) == "" && u.unstoppedPart == "" && !mayBeHalfStarted
	case "start", "monitor", "status":
		return isActive(u) && !u.hasJob && u.startingPart == "" && u.deadPart == ""
	}
	return false
}

// runJob runs a systemd job and returns the result. If the result is lost, runJob sends the request again.
// However, a start or stop is not repeated if the unit has already reached the desired state. If the first job is
// still queued or running, systemd merges the new request into that job.
func (c *Class) runJob(ctx context.Context, verb, name string) (string, error) {
	for wait := minPoll; ; wait = min(2*wait, maxPoll) {
		result, err := c.mgr.job(ctx, verb, c.primaryName(name))
		if !errors.Is(err, errReplyLost) || !c.pause(ctx, wait) {
			return result, err
		}
		u, err := c.unitState(ctx, name)
		if err != nil {
			return "", err
		}
		if verb == "start" && isActive(u) || verb == "stop" && isStopped(u) {
			return "done", nil
		}
	}
}
