// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"slices"
)

// The tie between a unit and a part is declared in a unit file. If that file is removed, masked or made invalid,
// systemd no longer stops the part along with the unit. This file finds such parts in the resource's footprint.

func hasUsableFile(u unit) bool { return u.load == "loaded" && !u.lacksFile }

func isIdle(u unit) bool { return hasEnded(u) && !u.hasJob }

// addLostParts adds to u the recorded parts that systemd no longer ties to the unit. It ignores them if the files of
// all the units involved are usable, because the administrator has then detached the parts on purpose. A former part that
// has become a resource itself is always ignored.
func (c *Class) addLostParts(ctx context.Context, name string, u *unit) error {
	f := c.footprints.get(name)
	if f.isEmpty() {
		return nil
	}
	// A timer or a job is a leftover only while the cluster has a record of the unit's activation. It might
	// otherwise have started long after the unit stopped.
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
