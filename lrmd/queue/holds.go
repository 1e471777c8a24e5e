// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// Holds returns the holds of a resource.
func (c *Core) Holds(resource string) []hold.Hold { return c.holds.Of(resource) }

// Needs returns the holds that the caller must store before it submits op. A retry needs none.
func (c *Core) Needs(op lrmd.Op) []hold.Hold {
	if _, isRetry := c.requests.callID(op); isRetry {
		return nil
	}
	return op.Holds()
}

// RestoreHolds loads the holds of the previous executor. Call it after [Core.Block] and [Core.SetLingering] have named
// the processes that the previous executor has left, and before [Core.Restore].
func (c *Core) RestoreHolds(holds []hold.Hold) []Output {
	c.holds.Add(holds...)
	for _, h := range holds {
		c.endMigration(h.Resource)
		c.announce(h.Resource)
	}
	return c.takeOutputs()
}

// Seal makes all existing permits expire, and announces all holds. The caller must never use a name twice.
func (c *Core) Seal(name hold.Seal, tag string) []Output {
	c.gate.Seal(name)
	c.emit(Announce{hold.Update{Seal: name, Holds: c.holds.All(), Tag: tag}})
	return c.takeOutputs()
}

// Pin implements [lrmd.Executor.Pin]. The caller must have stored the holds of [hold.OfPin].
func (c *Core) Pin(permit hold.Permit, resource, source string) ([]Output, error) {
	if resource == "" {
		return nil, fmt.Errorf("%w: a resource is required", lrmd.ErrInvalid)
	}
	if err := c.gate.Admit(resource, permit); err != nil {
		return nil, err
	}
	c.holds.Pin(resource, source)
	c.announce(resource)
	if _, mayBeActive := c.instances[resource]; !mayBeActive && source != "" {
		c.instances.Suspect(resource)
		c.emit(Save{Change{Instance: &lrmd.Instance{Resource: resource}}})
	}
	return c.takeOutputs(), nil
}

// SetLingering records whether a migrate_to has left processes that may still move the resource.
func (c *Core) SetLingering(resource string, lingers bool) []Output {
	if lingers {
		c.lingering[resource] = true
		return nil
	}
	delete(c.lingering, resource)
	c.changeHolds(resource, func() { c.endMigration(resource) })
	return c.takeOutputs()
}

// admit checks the permit of a new operation, if it has one.
func (c *Core) admit(op lrmd.Op, permit hold.Permit) error {
	if permit == (hold.Permit{}) {
		return nil
	}
	if op.Action == "promote" && op.Agent.HasHolds() && !c.holds.Has(hold.Hold{Resource: op.Resource}) {
		return fmt.Errorf("%w: cannot promote %s, because no start or probe has shown it to be active on this node",
			lrmd.ErrInvalid, op.Resource)
	}
	return c.gate.Admit(op.Resource, permit)
}

// queueHolds adds the holds of the operation that was accepted last.
func (c *Core) queueHolds(op lrmd.Op, permit hold.Permit) {
	adds := op.Holds()
	if active := (hold.Hold{Resource: op.Resource}); len(adds) > 0 && c.holds.Has(active) {
		adds = append(adds, active)
	}
	c.holds.Queue(op.Resource, c.lastCall, adds)
	if len(adds) > 0 || permit != (hold.Permit{}) {
		c.announce(op.Resource)
	}
}

// withdrawHolds gives up the holds of an operation that has never run.
func (c *Core) withdrawHolds(e *entry) {
	c.changeHolds(e.op.Resource, func() { c.holds.Withdraw(e.op.Resource, e.call) })
}

// settleHolds handles the end of a run. It adds what the run has started or found.
func (c *Core) settleHolds(e *entry, res lrmd.Result) {
	c.changeHolds(e.op.Resource, func() {
		c.holds.Settle(e.op.Resource, e.call)
		c.endMigration(e.op.Resource)
		if !e.cancelled { // The resource of a canceled monitor may have been disowned.
			c.holds.Add(res.Found()...)
		}
	})
}

// refuteHolds ends the holds that the final result of a one-shot operation disproves.
func (c *Core) refuteHolds(res lrmd.Result) {
	if roles := refutedRoles(res); len(roles) > 0 {
		c.changeHolds(res.Op.Resource, func() { c.holds.Refute(res.Op.Resource, roles...) })
	}
}

// refutedRoles returns the roles that a resource does not have after a one-shot operation. The result of a probe must have
// passed [Core.checkProbe].
func refutedRoles(res lrmd.Result) []hold.Role {
	action, isDone := res.Op.Action, res.Status == lrmd.StatusDone
	isIgnored := res.Op.Params["CRM_meta_on_fail"] == "ignore"
	switch {
	case action == "stop" && (isDone && res.ExitCode == outcome.OK || isIgnored),
		action == "monitor" && (isDone && res.ExitCode == outcome.NotRunning || isUnchecked(res)):
		return []hold.Role{hold.Active, hold.Promoted}
	case action == "demote" && (isDone && res.ExitCode.EndsPromotion() || isIgnored),
		action == "monitor" && isDone && res.ExitCode.ShowsUnpromoted():
		return []hold.Role{hold.Promoted}
	}
	return nil
}

// endMigration ends the Outgoing hold of a finished migrate_to, unless one of its processes may be left.
func (c *Core) endMigration(resource string) {
	if c.blocked[resource] == 0 && !c.lingering[resource] {
		c.holds.EndMigration(resource)
	}
}

// changeHolds calls change, and announces the holds of the resource if they differ afterward.
func (c *Core) changeHolds(resource string, change func()) {
	before := c.holds.Of(resource)
	change()
	if !slices.Equal(before, c.holds.Of(resource)) {
		c.announce(resource)
	}
}

func (c *Core) announce(resource string) {
	c.emit(Announce{c.gate.Update(resource, c.holds.Of(resource))})
}
