// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// A resource's unit can have a part (a PartOf= unit) with Type=oneshot. Such a part has no
// main process, so only its stop commands can undo its work. If those commands fail, the stop
// job of the resource's unit does not report the failure. The Class therefore keeps an
// [activation] record for each oneshot part, and checks the part's stop in the same way as the
// stop of the resource's own unit.

// addOneshots adds oneshot parts to the footprint, unless they are already recorded.
func (f *footprint) addOneshots(parts []string, since uint64) {
	for _, part := range parts {
		if f.Oneshots == nil {
			f.Oneshots = map[string]uint64{}
		}
		f.Oneshots[part] = cmp.Or(f.Oneshots[part], since)
	}
}

// checkOneshotParts updates the records of a resource's oneshot parts. It records in u whether one of those parts has
// lost its stop commands or has failed to stop.
func (c *Class) checkOneshotParts(ctx context.Context, name string, u *unit) error {
	oneshots := c.footprints.update(name, func(f *footprint) {
		f.addOneshots(u.oneshotParts, cmp.Or(f.StartedAt, monotonicNow()))
		if f.StartedAt != 0 { // A part might have started and stopped again between two queries.
			f.addOneshots(u.declaredOneshots, f.StartedAt)
		}
		if isActive(*u) { // Drop the services that are no longer parts.
			maps.DeleteFunc(f.Oneshots, func(part string, _ uint64) bool { return !slices.Contains(u.parts, part) })
		}
	}).Oneshots
	for _, partName := range slices.Sorted(maps.Keys(oneshots)) {
		part, err := c.mgr.unit(ctx, partName)
		if err != nil {
			return err
		}
		if part.isResource {
			continue
		}
		a := c.activations.observe(partName, part, false)
		if a.hasLostStopCommand(part) {
			u.unstoppablePart = cmp.Or(u.unstoppablePart, partName)
		}
		// A part can still be in the state "failed" because of a stop that failed long ago. Ignore the failure if it
		// happened before the resource was last started, because it has already been handled.
		isCurrent := a.Exited || a.ID >= oneshots[partName]
		if hasEnded(*u) && isCurrent && c.hasFailedStop(partName, part) {
			u.unstoppedPart = cmp.Or(u.unstoppedPart, partName)
		}
	}
	return nil
}

// forgetOneshotParts discards the activation records of a resource's oneshot parts. It is called once the resource is
// known to be stopped.
func (c *Class) forgetOneshotParts(ctx context.Context, name string) {
	for part := range c.footprints.get(name).Oneshots {
		if _, isResource := c.resources.Load(part); !isResource || neighborsIn(ctx).rulesOut(part) {
			c.activations.forget(part)
		}
	}
}
