// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
)

func (c *Class) stop(ctx context.Context, name string) agents.Result {
	u, err := c.awaitReload(ctx, name)
	if err != nil {
		return errorResult("stop", err)
	}
	if isMissing(u) && isStopped(u) {
		c.removeDropIn(ctx, name, dropInName)
		c.changeHold(ctx, name, c.mgr.unhold)
		return agents.Result{}
	}
	c.footprints.observe(name, u)
	a := c.activations.observe(name, u, true)
	if isActive(u) && a.needsStopCommand() && !u.service.hasStopCommand {
		// Leave the unit active. Probes will then find the unit, and a later stop can run the stop command once
		// the unit file has been restored.
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"systemd unit %s has lost its stop command (%s); unmask or restore the unit, and then run a cleanup", name, u.load)
	}
	clusterStopping := slices.ContainsFunc(managerUnits, func(manager string) bool {
		leaving, err := retry(ctx, c, func(ctx context.Context) (bool, error) { return c.mgr.busy(ctx, manager) })
		return err == nil && leaving
	})
	if u.forgetsFailure && isActive(u) && a.needsStopCommand() {
		if err := c.installDropIn(ctx, name, stopDropInName, stopDropInText); err != nil {
			c.cfg.Log.Warn("cannot install the drop-in file; a failure of the stop command will not be noticed", "unit", name, "error", err)
		}
	}
	defer func() { c.removeDropIn(ctx, name, stopDropInName) }()
	if clusterStopping {
		// Remove the drop-in before the stop to avoid a deadlock. systemd is stopping the cluster's service, and
		// that service is waiting for this unit to stop. If an older Quorate release wrote the drop-in, the
		// drop-in tells systemd to stop this unit only after the cluster's service has stopped.
		c.removeDropIn(ctx, name, dropInName)()
	} else {
		// Remove the drop-in after the stop. The stop's result does not depend on the daemon
		// reload that follows, so do not wait for it.
		defer func() { c.removeDropIn(ctx, name, dropInName) }()
	}
	var result string
	c.changeHold(ctx, name, c.mgr.unhold)
	waitErr := c.superviseStop(ctx, name, func() bool {
		result, err = c.runJob(ctx, "stop", name)
		return err == nil
	})
	if err = cmp.Or(err, waitErr); err != nil {
		return errorResult("stop", err)
	}
	if err := c.terminateUnsupervised(ctx, name); err != nil {
		return errorResult("stop", err)
	}
	return c.checkStopped(ctx, name, result, u)
}

// checkStopped returns the result of a stop action after systemd's stop job has ended. The argument result is the
// result of that job, and the last argument is the unit's state before the stop.
func (c *Class) checkStopped(ctx context.Context, name, result string, before unit) agents.Result {
	limit := halfway(ctx)
	u, err := c.waitUntilSettled(ctx, name)
	// Wait for stopping clients too, but for at most half of the remaining time. A unit that looks like a client
	// might really be a worker that was started by a command instead of by a dependency.
	for err == nil && u.hasStoppingClient && time.Now().Before(limit) && c.pause(ctx, deadlockPoll) {
		u, err = c.waitUntilSettled(ctx, name)
	}
	if err != nil {
		return errorResult("stop", err)
	}
	if isActive(u) {
		return agents.Failed(agents.GenericError, agents.StatusDone,
			"systemd unit %s did not stop: job result %s, state %s/%s", name, result, u.active, u.sub)
	}
	if c.hasFailedStop(name, u) {
		return failedStopResult(name)
	}
	if r := c.checkMounts(ctx, name, before); !isSuccess(r) {
		return r
	}
	if c.mayRunHalfStarted(ctx, before.service, u) {
		return c.undoStart(ctx, name, before.service.script)
	}
	if u.active == "failed" {
		c.cfg.Log.Info("the unit has stopped, but systemd marks it as failed; see systemctl status", "unit", name)
	}
	if len(u.survivors) > 0 {
		// Units such as sshd and libvirtd leave processes running on purpose, so only log a warning.
		c.cfg.Log.Warn("the unit has stopped, but its kill mode has left processes running while the resource may start elsewhere",
			"unit", name, "setting", "KillMode="+u.killMode, "pids", u.survivors)
	}
	c.warnOfTriggers(ctx, name, u.triggers)
	return agents.Result{}
}

// checkMounts returns a failure if a mount that should have stopped with a unit is still mounted. systemd leaves a busy
// mount active, and does not report that in the result of the unit's stop job. A mount that still has a job is
// accepted, because the job might be waiting for the cluster to shut down. So is a mount with StopWhenUnneeded=yes that
// systemd has not tried to unmount. The last argument is the unit's state before the stop.
func (c *Class) checkMounts(ctx context.Context, name string, before unit) agents.Result {
	for _, m := range before.runningParts {
		if filepath.Ext(m.name) != ".mount" {
			continue
		}
		mount, err := c.unitState(ctx, m.name)
		if err != nil {
			return errorResult("stop", err)
		}
		if isActive(mount) && !mount.hasJob && (!m.mayStay || mount.hasFailedUnmount) {
			return agents.Failed(agents.GenericError, agents.StatusDone,
				"systemd unit %s has stopped, but its part %s is still mounted; see systemctl status", name, m.name)
		}
	}
	return agents.Result{}
}

// warnOfTriggers logs a warning for each active trigger, that is, each active unit that can start the stopped unit
// again. The triggers are left running, because they might be resources themselves, and other services might
// require them.
func (c *Class) warnOfTriggers(ctx context.Context, name string, triggers []string) {
	for _, trigger := range triggers {
		if u, err := c.mgr.unit(ctx, trigger); err == nil && isActive(u) {
			c.cfg.Log.Warn("the unit has stopped, but another unit can start it again; let the cluster stop that unit too",
				"unit", name, "trigger", trigger)
		}
	}
}

// awaitReload waits until a service has finished reloading, because systemd skips ExecStop= if a stop interrupts a
// reload. If the service can also be stopped by a signal, without its stop commands, awaitReload waits for at most
// half of the timeout.
func (c *Class) awaitReload(ctx context.Context, name string) (unit, error) {
	limit := halfway(ctx)
	for wait := minPoll; ; wait = min(2*wait, maxPoll) {
		u, err := c.unitState(ctx, name)
		if err != nil || u.active != "reloading" || !u.service.hasStopCommand {
			return u, err
		}
		if time.Now().After(limit) && !c.activations.observe(name, u, false).needsStopCommand() {
			return u, nil
		}
		if !c.pause(ctx, wait) {
			return u, errReloading
		}
	}
}

// halfway returns the time halfway between now and the deadline of ctx, which must have one.
func halfway(ctx context.Context) time.Time {
	deadline, _ := ctx.Deadline()
	return deadline.Add(-time.Until(deadline) / 2)
}

// hasFailedStop reports whether a service might still be active after a stop. That is the case if only the
// service's stop commands can stop it, and there is no evidence that those commands succeeded.
func (c *Class) hasFailedStop(name string, u unit) bool {
	return u.service.stopUnproven && c.activations.observe(name, u, true).needsStopCommand()
}

func failedStopResult(name string) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone,
		"systemd unit %s may still be active because its stop command failed or was not seen to succeed; "+
			"make sure that it is down, and then run systemctl reset-failed and a cleanup", name)
}
