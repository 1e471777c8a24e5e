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

// checkOneshotParts updates the activation records of a resource's oneshot parts. It records in u whether one of those
// parts has lost its stop commands or has failed to stop.
func (c *Class) checkOneshotParts(ctx context.Context, name string, u *unit) error {
	recorded := c.footprints.get(name).Parts
	for _, partName := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(recorded, u.parts)))) {
		isRunning := slices.ContainsFunc(u.runningParts, func(m member) bool { return m.name == partName && m.isOneshot })
		if !isRunning && (!slices.Contains(recorded, partName) || !c.activations.get(partName).Oneshot) {
			continue
		}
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
		if hasEnded(*u) && a.Exited && c.hasFailedStop(partName, part) {
			u.unstoppedPart = cmp.Or(u.unstoppedPart, partName)
		}
	}
	return nil
}

// forgetOneshotParts discards the activation records of the parts of a resource that is known to be stopped.
func (c *Class) forgetOneshotParts(name string) {
	for _, part := range c.footprints.get(name).Parts {
		if _, isResource := c.resources.Load(part); !isResource {
			c.activations.forget(part)
		}
	}
}
