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

// When the machine shuts down, systemd stops all units at once unless they are ordered. Each resource therefore gets a
// "hold unit": a transient service that does nothing, and is ordered after the resource's units and before the
// controller. It changes none of their settings, and needs no daemon reload. It also stops with the cluster, because that
// stops a unit with Requires=corosync.service too.
//
// The resource's units are not ordered before the controller directly, because a restart of the controller would then
// wait for their jobs. Nor does the order name pacemaker.service. That unit can be inactive while the controller runs, and
// it precedes multi-user.target, so a unit that follows that target would form a cycle.

const (
	holdPrefix = "cluster-hold-"
	// holdTimeout limits how long the creation or removal of a hold unit can delay an action.
	holdTimeout = 3 * time.Second
	// lateHoldTimeout limits a second attempt to create a hold unit.
	lateHoldTimeout = 2 * time.Minute
)

// holdName returns the name of a unit's hold unit. It contains a hash, because unit names are limited in length.
func holdName(name string) string {
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s%x.service", holdPrefix, sum[:8])
}

// track keeps the set of resources, the hold unit and the activation record of a unit current after an action.
func (c *Class) track(ctx context.Context, req agents.Request, name string, r agents.Result) {
	if !isSuccess(r) {
		return
	}
	if req.Action == "stop" {
		c.resources.Delete(name)
		c.activations.forget(name)
		return
	}
	if isHeld, _ := c.resources.Load(name); req.Interval == 0 || isHeld != true {
		ok := c.changeHold(ctx, name, c.mgr.hold)
		c.resources.Store(name, ok)
		if !ok && req.Interval == 0 {
			go c.holdLate(context.WithoutCancel(ctx), name) // The resource may have no monitor that would try again.
		}
	}
}

// holdLate creates a hold unit without delaying an action. A daemon reload can keep systemd busy for many seconds.
func (c *Class) holdLate(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, lateHoldTimeout)
	defer cancel()
	_, err := retry(ctx, c, func(ctx context.Context) (struct{}, error) { return struct{}{}, c.mgr.hold(ctx, name) })
	if err == nil {
		c.resources.CompareAndSwap(name, false, true)
	}
}

// changeHold creates or removes a hold unit, and reports whether that succeeded. A failure is only logged, because it
// says nothing about the resource.
func (c *Class) changeHold(ctx context.Context, name string, change func(context.Context, string) error) bool {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	err := change(ctx, name)
	if err != nil && !errors.Is(err, errNoSystemd) {
		c.cfg.Log.Warn("cannot update the order of the unit in a shutdown of the machine", "unit", name, "error", err)
	}
	return err == nil
}

func (b *bus) hold(ctx context.Context, name string) error {
	conn, err := b.get(ctx)
	if err != nil {
		return err
	}
	units, err := conn.unitsToHold(ctx, name)
	if err != nil || len(units) == 0 {
		return err
	}
	_, err = conn.StartTransientUnitContext(ctx, holdName(name), "ignore-dependencies", []sd.Property{
		sd.PropDescription("Shutdown order of the cluster resource " + name),
		sd.PropType("oneshot"),
		sd.PropRemainAfterExit(true),
		sd.PropExecStart([]string{"/bin/true"}, true),
		sd.PropAfter(units...),
		sd.PropBefore(controllerUnits...),
		{Name: "PartOf", Value: dbus.MakeVariant([]string{"pacemaker.service", "corosync.service", "quorate.target"})},
	}, nil)
	if isSystemdError(err, "UnitExists") {
		return nil
	}
	return err
}

// unitsToHold returns an active unit and its parts, except for those that start after the controller.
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
	units = append(units, id)
	// Holding a unit that starts after the controller would create a cycle, so the shutdown would hang or lose a job.
	later, err := walk(controllerUnits, func(name string) ([]string, error) { return c.before(ctx, name) })
	return slices.DeleteFunc(units, func(name string) bool { return slices.Contains(later, name) }), err
}

// before returns the Before property of a unit. It lists the units that start later and stop earlier.
func (c *connection) before(ctx context.Context, name string) ([]string, error) {
	p, err := c.GetUnitPropertyContext(ctx, name, "Before")
	if err != nil {
		return nil, err
	}
	names, _ := p.Value.Value().([]string)
	return names, nil
}

func (b *bus) unhold(ctx context.Context, name string) error { return b.expedite(ctx, holdName(name)) }
