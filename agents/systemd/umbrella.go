// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// An umbrella unit does nothing itself, and only starts and stops its parts. Debian's postgresql.service is an example.
// systemd reports such a unit as active whatever happens to the parts, so the state of the resource depends on them.

var errPartStarting = errors.New("a part of the unit is still starting")

// isUmbrella reports whether an active unit is a target, or a oneshot service that has nothing to undo.
func isUmbrella(name string, u unit) bool {
	return filepath.Ext(name) == ".target" || u.service.oneshot && !u.service.hasStopCommand
}

// ownParts returns the states of a unit's direct and indirect parts, except for those that are resources themselves.
func (c *connection) ownParts(ctx context.Context, properties map[string]any, resources *resourceSet) ([]sd.UnitStatus, error) {
	var others []string
	parts, err := walk(partsOf(properties), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		if resources.contains(p) {
			others = append(others, name)
			return nil, err
		}
		return partsOf(p), err
	})
	parts = slices.DeleteFunc(parts, func(name string) bool { return slices.Contains(others, name) })
	if err != nil || len(parts) == 0 {
		return nil, err
	}
	return c.ListUnitsByNamesContext(ctx, parts)
}

// readParts records in u what the parts of a unit say about the resource. The properties are those of the unit.
func (c *connection) readParts(ctx context.Context, name string, properties map[string]any, resources *resourceSet, u *unit) error {
	// systemd stops the parts only if the unit gets a stop job, and not if its daemon exits.
	hasEnded := u.active == "failed" || u.active == "inactive" && resources.contains(properties)
	if !hasEnded && (u.active != "active" || !isUmbrella(name, *u)) {
		return nil
	}
	parts, err := c.ownParts(ctx, properties, resources)
	if hasEnded {
		u.leftoverPart = firstRunning(parts)
	} else {
		u.startingPart, u.deadPart = judgeParts(parts, namesIn(properties, "Wants", "Requires"))
	}
	return err
}

// firstRunning returns the name of the first service or mount that is active, or "". Other units, such as sockets and
// timers, are often active on every node.
func firstRunning(parts []sd.UnitStatus) string {
	for _, s := range parts {
		if ext := filepath.Ext(s.Name); isActive(unit{active: s.ActiveState}) && (ext == ".service" || ext == ".mount") {
			return s.Name
		}
	}
	return ""
}

// judgeParts returns the name of a part that is starting, and of a wanted part that has failed while no other part runs.
// Each name is "" if there is no such part. One failure among several parts does not count, because it may be a helper
// or an unused instance.
func judgeParts(parts []sd.UnitStatus, wanted []string) (starting, dead string) {
	for _, s := range parts {
		switch {
		case s.JobType == "start" || s.JobType == "restart":
			starting = s.Name
		case s.ActiveState == "failed" && slices.Contains(wanted, s.Name):
			dead = s.Name
		}
	}
	if starting != "" || firstRunning(parts) != "" {
		dead = ""
	}
	return starting, dead
}

// awaitParts waits until no part of an umbrella unit is starting, and returns the unit's state. The argument u is its
// last known state.
func (c *Class) awaitParts(ctx context.Context, name string, u unit) (unit, error) {
	for wait := minPoll; u.startingPart != ""; wait = min(2*wait, maxPoll) {
		if !c.pause(ctx, wait) {
			return u, fmt.Errorf("%w: %s", errPartStarting, u.startingPart)
		}
		var err error
		if u, err = c.waitUntilSettled(ctx, name); err != nil {
			return u, err
		}
	}
	return u, nil
}
