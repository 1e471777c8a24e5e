// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"slices"
)

// A part with Type=oneshot has no main process, so only its stop commands can undo its work. systemd does not report
// their failure in the stop job of the resource's unit. The Class therefore keeps an activation record for each such
// part, and judges the part by the same rules as the resource's own unit.

// observeOneshots adds the oneshot parts of u to the footprint. It does so in any state of the unit, because a part can
// start although the unit fails to start. It drops the services that an active unit no longer has as parts.
func (f *footprint) observeOneshots(u unit) {
	names := slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Oneshots, u.oneshotParts))))
	f.Oneshots = slices.DeleteFunc(names, func(part string) bool { return isActive(u) && !slices.Contains(u.parts, part) })
}

// checkOneshotParts updates the records of a resource's oneshot parts. It records in u whether one of those parts has
// lost its stop commands or has failed to stop.
func (c *Class) checkOneshotParts(ctx context.Context, name string, u *unit) error {
	for _, partName := range c.footprints.update(name, func(f *footprint) { f.observeOneshots(*u) }).Oneshots {
		part, err := c.mgr.unit(ctx, partName)
		if err != nil {
			return err
		}
		if part.isResource {
			continue
		}
		if c.activations.observe(partName, part, false).hasLostStopCommand(part) {
			u.unstoppablePart = cmp.Or(u.unstoppablePart, partName)
		}
		if hasEnded(*u) && c.hasFailedStop(partName, part) {
			u.unstoppedPart = cmp.Or(u.unstoppedPart, partName)
		}
	}
	return nil
}

// forgetOneshotParts discards the activation records of the parts of a resource that is known to be stopped.
func (c *Class) forgetOneshotParts(name string) {
	for _, part := range c.footprints.get(name).Oneshots {
		if _, isResource := c.resources.Load(part); !isResource {
			c.activations.forget(part)
		}
	}
}
