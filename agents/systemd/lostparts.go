// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"slices"
)

// A unit becomes a part of another unit through a dependency, such as PartOf=, that is
// declared in a unit file. If the unit file is removed, masked or made invalid, systemd no
// longer stops the two units together. The code here finds these lost parts with the help of
// the resource's [footprint], which lists the parts that were seen earlier.

func hasUsableFile(u unit) bool { return u.load == "loaded" && !u.lacksFile }

func isIdle(u unit) bool { return hasEnded(u) && !u.hasJob }

// addLostParts updates u with the units that were recorded as its parts, but that systemd no
// longer lists as parts. Those units are ignored if all unit files involved are intact,
// because the administrator must have removed the dependency on purpose. A former part that
// has become a cluster resource itself is always ignored.
func (c *Class) addLostParts(ctx context.Context, name string, u *unit) error {
	f := c.footprints.get(name)
	if f.isEmpty() {
		return nil
	}
	// Also treat an active timer, a socket or a starting service as left over from the
	// resource. That is valid only because the resource has a footprint, which means that it
	// has not been seen to stop completely. Without a footprint, such a unit might have been
	// started long after the resource stopped.
	u.leftoverPart = cmp.Or(u.busyPart, u.leftoverPart)
	var untied []unit
	for _, partName := range f.Parts {
		if slices.Contains(u.parts, partName) {
			continue
		}
		part, err := c.mgr.unit(ctx, partName)
		if err != nil {
			return err
		}
		if part.id = partName; !part.isResource && !neighborsIn(ctx).isFilesystem(partName) {
			untied = append(untied, part)
		}
	}
	if hasUsableFile(*u) && !slices.ContainsFunc(untied, func(part unit) bool { return !hasUsableFile(part) && !isIdle(part) }) {
		return nil
	}
	for _, part := range untied {
		u.parts = append(u.parts, part.id)
		switch {
		case isIdle(part) || !hasEnded(*u):
		case part.active == "deactivating":
			u.stoppingPart = cmp.Or(u.stoppingPart, part.id)
		default:
			u.lostPart, u.leftoverPart = cmp.Or(u.lostPart, part.id), cmp.Or(u.leftoverPart, part.id)
		}
	}
	return nil
}
