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

// addLostParts looks for former parts of a resource's unit, and records them in u. A former part is listed in the
// resource's footprint, but systemd no longer reports it as a part. If all unit files involved are intact, the
// administrator must have removed the dependency on purpose, and the former parts are ignored. A former part that has
// become a cluster resource itself is always ignored.
func (c *Class) addLostParts(ctx context.Context, name string, u *unit) error {
	f := c.footprints.get(name)
	if f.isEmpty() {
		return nil
	}
	// The resource has a footprint, which means that the cluster has not seen the resource stop completely. Any part
	// that is an active timer, an active socket or a starting service therefore counts as a leftover of the resource.
	// This conclusion needs the footprint: after a complete stop, someone else might have started such a unit.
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
