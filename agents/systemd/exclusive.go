// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// A resource that is not cloned starts on another node as soon as it counts as stopped. Nothing of it may then be left,
// although systemd's own stop leaves three things: the units that can start it again, the units that it has started as a
// socket or timer, and the child processes that its kill mode spares. The cluster ends these too, because a failed stop
// would get the node fenced. A clone may run on several nodes, so it keeps them, as libvirtd and sshd intend.

var errSpared = errors.New("the unit has stopped, but its child processes do not exit")

// cloneParam is a parameter that only the operations of a clone instance have.
const cloneParam = "CRM_meta_clone"

// isExclusive reports whether a request is for a resource that is not cloned. The stop of a clone that has been deleted
// from the configuration does not show that it was one, but the footprint does.
func (c *Class) isExclusive(req agents.Request, name string) bool {
	return req.Params[cloneParam] == "" && (req.Action != "stop" || !c.footprints.get(name).IsCloned)
}

// requireStopCommands records which services of a resource still run as its stop begins; see [activation.RanAtStop].
func (c *Class) requireStopCommands(ctx context.Context, name string, u unit) error {
	require := func(name string, u unit) bool {
		isRequired := u.service.hasProcess && u.service.hasStopCommand
		c.activations.update(name, u, func(a *activation) { a.RanAtStop = a.RanAtStop || isRequired })
		return isRequired
	}
	require(name, u)
	for _, m := range u.runningParts {
		if m.mayStay {
			continue
		}
		part, err := c.unitState(ctx, m.name)
		if err != nil {
			return err
		}
		if require(m.name, part) {
			c.footprints.update(name, func(f *footprint) { f.addOneshots([]string{m.name}, part.service.activated) })
		}
	}
	return nil
}

// stopExclusive is like [Class.stopUnit] for a resource that is not cloned.
func (c *Class) stopExclusive(ctx context.Context, name string, u unit) agents.Result {
	triggers, triggered, err := c.tiesOf(ctx, name, u)
	if err == nil {
		err = c.stopTies(ctx, name, triggers)
	}
	if err != nil {
		return errorResult("stop", err)
	}
	if r := c.stopUnit(ctx, name, u); !isSuccess(r) {
		return r
	}
	if err = c.stopTies(ctx, name, triggered); err == nil {
		err = c.endSpared(ctx, name)
	}
	if err != nil {
		return errorResult("stop", err)
	}
	for _, other := range u.wantedBy {
		if wanting, err := c.mgr.unit(ctx, other); err == nil && isActive(wanting) {
			c.cfg.Log.Warn("the unit has stopped, but each start of another service starts it again; remove it from that service's Wants=",
				"unit", name, "wanted_by", other)
		}
	}
	return c.checkNothingLeft(ctx, name, agents.Result{})
}

// tiesOf returns the units that can start the resource's unit or one of its parts, and the units that those can start.
// It omits the resource's own units.
func (c *Class) tiesOf(ctx context.Context, name string, u unit) (triggers, triggered []string, err error) {
	triggers, triggered = slices.Clone(u.triggers), slices.Clone(u.triggered)
	for _, partName := range u.parts {
		part, err := c.unitState(ctx, partName)
		if err != nil {
			return nil, nil, err
		}
		triggers, triggered = append(triggers, part.triggers...), append(triggered, part.triggered...)
	}
	isOwn := func(other string) bool { return other == name || other == u.id || slices.Contains(u.parts, other) }
	// A trigger that is a resource has its own stop, even if it has not been probed yet.
	triggers = slices.DeleteFunc(triggers, func(other string) bool { return isOwn(other) || neighborsIn(ctx).lists(other) })
	return triggers, slices.DeleteFunc(triggered, isOwn), nil
}

// firstRunning returns the first of the given units that is neither idle nor an active resource, or "".
func (c *Class) firstRunning(ctx context.Context, names []string) (string, error) {
	for _, name := range names {
		if u, err := c.unitState(ctx, name); err != nil || !u.isResource && !isIdle(u) {
			return name, err
		}
	}
	return "", nil
}

// stopTies stops those of the given units that are running.
func (c *Class) stopTies(ctx context.Context, name string, ties []string) error {
	for _, tie := range ties {
		running, err := c.firstRunning(ctx, []string{tie})
		if err == nil && running != "" {
			c.cfg.Log.Info("stopping a unit that can start the resource's unit, or that this unit has started", "unit", name, "other", tie)
			err = c.stopRelative(ctx, tie)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// endSpared ends the child processes that the kill mode of a unit or of its parts has spared. They get SIGTERM, and then
// SIGKILL after half of the remaining time.
func (c *Class) endSpared(ctx context.Context, name string) error {
	limit, sent := halfway(ctx), map[string]unix.Signal{}
	for wait := minPoll; ; wait = min(2*wait, maxPoll) {
		u, err := c.unitState(ctx, name)
		if err != nil || len(u.spared) == 0 {
			return err
		}
		for _, s := range u.spared {
			signal := unix.SIGTERM
			if s.mayKill && time.Now().After(limit) {
				signal = unix.SIGKILL
			}
			// An error can mean that the processes have just exited. Otherwise the next round tries again.
			if sent[s.name] != signal && c.mgr.kill(ctx, s.name, signal) == nil {
				c.cfg.Log.Info("ending the child processes that a unit's kill mode has left running", "unit", s.name, "signal", unix.SignalName(signal))
				sent[s.name] = signal
			}
		}
		if !c.pause(ctx, wait) {
			return errSpared
		}
	}
}

// checkNothingLeft returns the result "stopped" if nothing is left of a resource whose unit has stopped. Otherwise it
// returns a failure.
func (c *Class) checkNothingLeft(ctx context.Context, name string, stopped agents.Result) agents.Result {
	left, err := c.describeLeft(ctx, name)
	switch {
	case err != nil:
		return errorResult("monitor", err)
	case left != "":
		return agents.Failed(agents.GenericError, agents.StatusDone, "systemd unit %s has stopped, but %s", name, left)
	}
	return stopped
}

// describeLeft says what is left of a resource whose unit has stopped. It returns "" if nothing is.
func (c *Class) describeLeft(ctx context.Context, name string) (string, error) {
	u, err := c.unitState(ctx, name)
	switch {
	case err != nil:
		return "", err
	case !isIdle(u):
		return "has been started again", nil
	case len(u.spared) > 0:
		return fmt.Sprintf("child processes of %s are still running", u.spared[0].name), nil
	}
	triggers, triggered, err := c.tiesOf(ctx, name, u)
	if err != nil {
		return "", err
	}
	if trigger, err := c.firstRunning(ctx, triggers); trigger != "" {
		return fmt.Sprintf("%s can start it again; run systemctl disable %[1]s on all nodes, or make that unit a resource too", trigger), err
	}
	// A unit that is a resource has its own probe, which may still be to come.
	if started, err := c.firstRunning(ctx, slices.DeleteFunc(triggered, neighborsIn(ctx).lists)); started != "" {
		return fmt.Sprintf("%s, which it starts, is still running", started), err
	}
	return "", nil
}

// startSockets starts the enabled sockets of a service, which an earlier stop may have stopped. A service can expect to
// inherit such a socket without declaring a dependency on it.
func (c *Class) startSockets(ctx context.Context, u unit) error {
	for _, name := range u.triggers {
		if filepath.Ext(name) != ".socket" || !hasEnded(u) || neighborsIn(ctx).lists(name) {
			continue
		}
		socket, err := c.unitState(ctx, name)
		if err == nil && socket.isEnabled && isIdle(socket) {
			_, err = c.runJob(ctx, "start", name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
