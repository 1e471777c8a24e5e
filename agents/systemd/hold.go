// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/agents"
)

// When the machine shuts down, systemd stops all units at once, except where ordering dependencies apply. Each
// resource therefore gets a "hold unit", which is a transient service that does nothing. The hold unit is ordered
// after the resource's units and before the cluster's controller. Units stop in the reverse order, so systemd
// leaves the resource's units running until the controller has exited. A hold unit changes no settings of the
// resource's units, and needs no daemon reload.
//
// The same protection is needed when only the cluster is stopped, because systemd then stops any unit that has
// Requires=corosync.service. The hold unit therefore has PartOf= dependencies on the cluster's units, so that it
// gets a stop job in that case too. On a remote node, it is a part of pacemaker_remote.service instead.
//
// Two other orderings would not work. If the resource's units were ordered directly before the controller, a
// restart of the controller would wait for the jobs of those units. If the hold unit were ordered before
// pacemaker.service, there would be two problems. First, pacemaker.service can be inactive while the controller
// runs. Second, pacemaker.service starts before multi-user.target, so there would be an ordering cycle for any
// resource whose unit starts after multi-user.target.

const (
	holdPrefix = "cluster-hold-"
	// drainUnit is a systemd unit whose stop job lasts until the controller has drained the node. The hold units wait
	// for that job. Waiting for the controller's own stop job would not be enough, because a start job can replace it.
	drainUnit = "quorate-drain.service"
	// remoteUnit is the unit of the executor on a remote node.
	remoteUnit = "pacemaker_remote.service"
	// holdTimeout limits how long the creation or removal of a hold unit can delay an action. It is also the
	// timeout of [Class.currentState].
	holdTimeout = 3 * time.Second
	// lateHoldTimeout is the timeout for the second attempt to create a hold unit, which runs in the background.
	lateHoldTimeout = 2 * time.Minute
)

var errHoldRefused = errors.New("systemd cannot create the unit that keeps it active during a shutdown; check that /run has free space")

// holdName returns the name of the hold unit for the given unit. The result contains a hash of the given name
// instead of the name itself, because unit names are limited in length.
func holdName(name string) string {
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s%x.service", holdPrefix, sum[:8])
}

// The track method updates the records of a unit after a successful action. After a stop, it removes the unit from
// the set of active resources, and deletes the unit's activation record and footprint. After any other action, it
// adds the unit to that set and creates the hold unit if necessary. It returns the action's final result.
func (c *Class) track(ctx context.Context, req agents.Request, name string, r agents.Result) agents.Result {
	if !isSuccess(r) {
		return r
	}
	if req.Action == "stop" {
		c.resources.Delete(name)
		c.activations.forget(name)
		c.forgetFootprint(ctx, name)
		return r
	}
	c.resources.Store(name, true)
	return c.ensureHold(ctx, req, name, r, c.mgr.hold)
}

// ensureHold calls the given function to create the hold unit of an active resource. For a recurring monitor,
// ensureHold first checks that the hold unit is missing. The hold unit can be missing if an earlier attempt to create
// it has failed, or if someone has stopped it.
//
// It returns r, the result of the successful action, unless that is a start and systemd refuses to create the hold unit.
// The start then fails, because the next shutdown would stop the resource out of order.
func (c *Class) ensureHold(
	ctx context.Context, req agents.Request, name string, r agents.Result, hold func(context.Context, string) error,
) agents.Result {
	if req.Interval > 0 && !c.isHoldMissing(ctx, name) {
		return r
	}
	err := c.changeHold(ctx, name, hold)
	if errors.Is(err, errHoldRefused) && req.Action == "start" {
		r.Exit = agents.GenericError
		r.Reason = name + ": " + err.Error()
	} else if err != nil && req.Interval == 0 {
		go c.holdLate(context.WithoutCancel(ctx), name, hold) // There might be no recurring monitor that tries again.
	}
	return r
}

// isHoldMissing reports whether systemd says that a hold unit is not active. The result is false if systemd does not
// answer, as during a slow daemon reload. The next monitor then checks again.
func (c *Class) isHoldMissing(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	held, err := c.mgr.isHeld(ctx, name)
	return err == nil && !held
}

// holdLate retries the creation of a hold unit with a long timeout. It runs in the background in order not to
// delay an action. The retry is needed because a daemon reload can keep systemd busy for many seconds.
func (c *Class) holdLate(ctx context.Context, name string, hold func(context.Context, string) error) {
	ctx, cancel := context.WithTimeout(ctx, lateHoldTimeout)
	defer cancel()
	_, _ = retry(ctx, c, func(ctx context.Context) (struct{}, error) { return struct{}{}, hold(ctx, name) })
}

// changeHold creates or removes a hold unit, and logs a failure.
func (c *Class) changeHold(ctx context.Context, name string, change func(context.Context, string) error) error {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	err := change(ctx, name)
	if err != nil && !errors.Is(err, errNoSystemd) {
		c.cfg.Log.Warn("cannot update the systemd ordering that applies to this unit when the machine shuts down",
			"unit", name, "error", err)
	}
	return err
}

func (b *bus) hold(ctx context.Context, name string) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	units, err := conn.unitsToHold(ctx, name)
	if err != nil {
		return err
	}
	return conn.startHold(ctx, name, units)
}

// holdMount creates the hold unit for the mount of a Filesystem resource. It does not check that the mount unit is
// active, because systemd might not have noticed the mount yet. The hold unit does not cover the mount's parts (PartOf=
// units), because another resource's agent might have to stop those units.
func (b *bus) holdMount(ctx context.Context, name string) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	units, err := conn.withoutLaterUnits(ctx, []string{name})
	if err != nil {
		return err
	}
	return conn.startHold(ctx, name, units)
}

// startHold creates the hold unit that belongs to the named unit, and orders it after the given units.
func (c *connection) startHold(ctx context.Context, name string, units []string) error {
	if len(units) == 0 {
		return nil
	}
	// Start the drain unit. The mode "fail" ensures that this request does not cancel a queued stop job of that unit.
	// Ignore errors, because the hold unit is useful even without the drain unit.
	_, _ = c.StartUnitContext(ctx, drainUnit, "fail", nil)
	stack := []string{"pacemaker.service", "corosync.service", "quorate.target"}
	if self, _ := c.ownUnit(ctx); self == remoteUnit {
		stack = []string{remoteUnit} // On a remote node, resources keep running if the other cluster units stop.
	}
	_, err := c.StartTransientUnitContext(ctx, holdName(name), "ignore-dependencies", []sd.Property{
		sd.PropDescription("Shutdown order of the cluster resource " + name),
		sd.PropType("oneshot"),
		sd.PropRemainAfterExit(true),
		sd.PropExecStart([]string{"/bin/true"}, true),
		sd.PropAfter(units...),
		sd.PropBefore(append([]string{drainUnit}, controllerUnits...)...),
		{Name: "IgnoreOnIsolate", Value: dbus.MakeVariant(true)},
		{Name: "CollectMode", Value: dbus.MakeVariant("inactive-or-failed")}, // Unload a failed unit, to free its name.
		{Name: "PartOf", Value: dbus.MakeVariant(stack)},
	}, nil)
	if isSystemdError(err, "UnitExists") {
		return nil
	}
	if _, isAnswer := errors.AsType[dbus.Error](err); isAnswer && !errors.Is(c.wrapIfReplyLost(err), errReplyLost) {
		return fmt.Errorf("%w: %w", errHoldRefused, err)
	}
	return err
}

// unitsToHold returns the units that a hold unit must keep running: the named unit and its parts. Units that start
// after the controller are omitted. The result is empty if the named unit is not active.
func (c *connection) unitsToHold(ctx context.Context, name string) ([]string, error) {
	p, err := c.GetUnitPropertiesContext(ctx, name)
	if state, _ := p["ActiveState"].(string); err != nil || !isActive(unit{active: state}) {
		return nil, err
	}
	units, err := c.allParts(ctx, p)
	if err != nil {
		return nil, err
	}
	id, _ := p["Id"].(string)
	return c.withoutLaterUnits(ctx, append(units, id))
}

// withoutLaterUnits removes from a list the units that systemd starts later than the controller. The hold unit starts
// before the controller, so ordering it after one of those units would create an ordering cycle. The shutdown would
// then hang, or systemd would drop a job.
func (c *connection) withoutLaterUnits(ctx context.Context, units []string) ([]string, error) {
	later, err := walk(controllerUnits, func(name string) ([]string, error) { return c.before(ctx, name) })
	return slices.DeleteFunc(units, func(name string) bool { return slices.Contains(later, name) }), err
}

// The method named "before" returns a unit's Before property. If unit A lists unit B in that property, A starts
// before B and stops after B.
func (c *connection) before(ctx context.Context, name string) ([]string, error) {
	p, err := c.GetUnitPropertyContext(ctx, name, "Before")
	if err != nil {
		return nil, err
	}
	names, _ := p.Value.Value().([]string)
	return names, nil
}

func (b *bus) isHeld(ctx context.Context, name string) (bool, error) {
	conn, err := b.get(ctx)
	if err != nil {
		return false, err
	}
	p, err := conn.GetUnitPropertyContext(ctx, holdName(name), "ActiveState")
	return err == nil && p.Value.Value() == "active", err
}

func (b *bus) unhold(ctx context.Context, name string) error { return b.expedite(ctx, holdName(name)) }
