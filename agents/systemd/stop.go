// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
)

// The stop method stops a unit. See [Class.isExclusive] for the last argument.
func (c *Class) stop(ctx context.Context, name string, isExclusive bool) agents.Result {
	u, err := c.awaitReload(ctx, name)
	if err != nil {
		return errorResult("stop", err)
	}
	if refusesStopJob(u) && isStopped(u) && remainingPart(u) == "" && u.unstoppedPart == "" {
		c.removeDropIn(ctx, name, dropInName)
		_ = c.changeHold(ctx, name, c.mgr.unhold) // The failure is logged, and a leftover hold only orders the shutdown.
		return agents.Result{}
	}
	c.footprints.update(name, func(f *footprint) {
		f.observe(name, u)
		f.IsStopping = true
	})
	if isExclusive {
		if err := c.requireStopCommands(ctx, name, u); err != nil {
			return errorResult("stop", err)
		}
	}
	a := c.activations.observe(name, u, true)
	for _, part := range u.oneshotParts {
		c.activations.requestStop(part)
	}
	// If the unit file has been masked or removed, systemd no longer knows the stop command. Do not stop the unit in
	// that case. The unit then stays active, so probes still detect the resource. After the unit file has been
	// restored, a later stop action can run the stop command.
	if a.hasLostStopCommand(u) {
		return lostStopCommandResult(name, u.load)
	}
	if u.unstoppablePart != "" {
		return lostStopCommandResult(u.unstoppablePart, "it is a component unit of "+name)
	}
	clusterStopping := slices.ContainsFunc(managerUnits, func(manager string) bool {
		leaving, err := retry(ctx, c, func(ctx context.Context) (bool, error) { return c.mgr.busy(ctx, manager) })
		return err == nil && leaving
	})
	if u.forgetsFailure && isActive(u) && (a.needsStopCommand() || a.RanAtStop) {
		if err := c.installDropIn(ctx, name, stopDropInName, stopDropInText); err != nil {
			c.cfg.Log.Warn("cannot install the drop-in file; a failure of the stop command will not be noticed", "unit", name, "error", err)
		}
	}
	defer func() { c.removeDropIn(ctx, name, stopDropInName) }()
	if clusterStopping {
		// Remove the unit's drop-in file before stopping the unit, to avoid a deadlock. systemd is stopping the
		// cluster's service, and the cluster's service is waiting for this unit to stop. A drop-in file from an
		// older Quorate release would make systemd wait for the cluster's service before stopping this unit.
		c.removeDropIn(ctx, name, dropInName)()
	} else {
		// Remove the drop-in file after the unit has stopped. The removal makes systemd reload its configuration.
		// Do not wait for the reload, because it does not affect the result of the stop action.
		defer func() { c.removeDropIn(ctx, name, dropInName) }()
	}
	_ = c.changeHold(ctx, name, c.mgr.unhold) // The failure is logged, and a leftover hold only orders the shutdown.
	if isExclusive {
		return c.stopExclusive(ctx, name, u)
	}
	return c.stopUnit(ctx, name, u)
}

// stopUnit makes systemd stop a unit and its parts, and checks the result. The argument u is the unit's state before the stop.
func (c *Class) stopUnit(ctx context.Context, name string, u unit) agents.Result {
	var result string
	var err error
	waitErr := c.superviseStop(ctx, name, func() bool {
		if refusesStopJob(u) {
			err = c.stopParts(ctx, name, remainingPart)
		} else if result, err = c.runJob(ctx, "stop", name); err == nil && len(u.parts) > 0 {
			err = c.stopParts(ctx, name, func(u unit) string { return u.lostPart })
		}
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

// stopRelative stops a unit that systemd does not stop together with the resource's unit.
func (c *Class) stopRelative(ctx context.Context, name string) (err error) {
	waitErr := c.superviseStop(ctx, name, func() bool {
		_, err = c.runJob(ctx, "stop", name)
		return err == nil
	})
	return cmp.Or(err, waitErr)
}

// refusesStopJob reports whether systemd would refuse to stop a unit. systemd refuses if the
// unit is inactive and cannot be loaded. If the unit is in the state "failed", systemd accepts
// the stop job and also stops the unit's parts.
func refusesStopJob(u unit) bool { return isMissing(u) && u.active == "inactive" }

// remainingPart returns the name of a part that is still running or mounted although the unit
// u is inactive or failed. It returns "" if there is no such part.
func remainingPart(u unit) string { return cmp.Or(u.leftoverPart, u.mountedPart) }

// stopParts stops a unit's parts one by one, in cases where systemd has left them running. The callback receives the
// unit's state and returns the next part to stop, or "" if none is left. stopParts returns an error if a part is still
// active after its stop job.
func (c *Class) stopParts(ctx context.Context, name string, next func(unit) string) error {
	var stopped []string
	for {
		// Before stopping a mount, wait until the other parts have stopped, because they might still use the mount.
		u, err := c.waitUntil(ctx, name, func(u unit) bool { return filepath.Ext(next(u)) != ".mount" || u.stoppingPart == "" })
		part := next(u)
		if err != nil || part == "" {
			return err
		}
		if slices.Contains(stopped, part) {
			return fmt.Errorf("systemd unit %s is no longer active, but its component unit %s did not stop; "+
				"see systemctl status", name, part)
		}
		c.cfg.Log.Warn("stopping a component unit directly, because a missing or invalid unit file keeps systemd from stopping "+
			"it with its parent unit",
			"unit", name, "part", part)
		if err := c.stopRelative(ctx, part); err != nil {
			return err
		}
		stopped = append(stopped, part)
	}
}

// checkStopped returns the result of a stop action after systemd's stop job has ended. The arguments include the
// outcome of that job and the unit's state before the stop.
func (c *Class) checkStopped(ctx context.Context, name, result string, before unit) agents.Result {
	limit := halfway(ctx)
	u, err := c.waitUntilSettled(ctx, name)
	// If a client (a dependent unit that only uses the resource) is still stopping, wait for it too, but for at most
	// half of the remaining time. The wait is needed because a unit can look like a client although it does some of the
	// resource's work. That happens if the resource starts the unit with a command instead of declaring a dependency on
	// it.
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
	if u.unstoppedPart != "" {
		return failedStopResult(u.unstoppedPart)
	}
	if u.mountedPart != "" {
		return mountedPartResult(name, u)
	}
	if c.mayRunHalfStarted(ctx, before.service, u) {
		return c.undoStart(ctx, name, before.service.script)
	}
	if u.active == "failed" {
		c.cfg.Log.Info("the unit has stopped, but systemd marks it as failed; see systemctl status", "unit", name)
	}
	return agents.Result{}
}

// awaitReload waits until a service has finished reloading. The wait is needed because systemd skips ExecStop= if
// it stops a service during a reload. If a signal is enough to stop the service, ExecStop= is not essential, and
// awaitReload stops waiting after half of the timeout.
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

// hasFailedStop reports whether a service might still be running after an attempt to stop it. The result is true if the
// stop commands are the only way to stop the service and nothing shows that they succeeded. It is also true if the
// service's activation record has ExecStopFailed set. The method might also record that a stop has been requested.
func (c *Class) hasFailedStop(name string, u unit) bool {
	if !u.service.stopUnproven && !u.service.stopFailed && !u.service.execStopFailed {
		return false
	}
	// The flag stopFailed alone might refer to an old stop, which failed before the latest attempt to start the
	// service. Report that failure only if the activation record shows that the cluster saw the service active.
	a := c.activations.observe(name, u, true)
	return a.ExecStopFailed || a.needsStopCommand() && !a.StopSucceeded && (u.service.stopUnproven || a.Exited)
}

func lostStopCommandResult(name, detail string) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone,
		"systemd unit %s no longer has a stop command (%s); unmask or restore the unit, and then clean up the resource", name, detail)
}

func failedStopResult(name string) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone,
		"systemd unit %s may still be active because its stop command failed or has an unknown result; "+
			"make sure that the service is down, run systemctl reset-failed, and then clean up the resource", name)
}

func mountedPartResult(name string, u unit) agents.Result {
	return agents.Failed(agents.GenericError, agents.StatusDone,
		"systemd unit %s has stopped, but its component unit %s is still mounted; see systemctl status", name, u.mountedPart)
}
