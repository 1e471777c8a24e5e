// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"slices"
	"strings"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// A target or a unit such as postgresql.service may have no processes of its own. The work is done by its
// "parts", which are the units that name it in PartOf=. When the unit is stopped, systemd stops its parts
// too, but reports the stop job as done without waiting for them.

// partsOf returns the names of a unit's direct parts, given the unit's properties.
func partsOf(properties map[string]any) []string {
	parts, _ := properties["ConsistsOf"].([]string)
	others, _ := properties["PropagatesStopTo"].([]string)
	return slices.Concat(parts, others)
}

// stoppingPart returns the name of a dependent (PartOf=) unit that has not fully stopped, or "" if there is
// none. That is a unit that is still stopping, or whose processes survived its stop. The search covers the
// given units and, recursively, their own parts.
func (c *connection) stoppingPart(ctx context.Context, parts []string) (string, error) {
	if len(parts) == 0 {
		return "", nil
	}
	for i := 0; i < len(parts); i++ {
		p, err := c.GetUnitPropertiesContext(ctx, parts[i])
		if err != nil {
			return "", err
		}
		parts = append(parts, slices.DeleteFunc(partsOf(p), func(name string) bool { return slices.Contains(parts, name) })...)
	}
	states, err := c.ListUnitsByNamesContext(ctx, slices.Concat(parts, strings.Fields(managerUnits)))
	if name := firstStopping(states); name != "" || err != nil {
		return name, err
	}
	for _, s := range slices.DeleteFunc(states, isManager) {
		u := unit{load: s.LoadState, active: s.ActiveState}
		if err := c.readSurvivors(ctx, s.Name, &u); err != nil || u.abandoned {
			return s.Name, err
		}
	}
	return "", nil
}

// isManager reports whether s describes one of the cluster's own units.
func isManager(s sd.UnitStatus) bool { return slices.Contains(strings.Fields(managerUnits), s.Name) }

// firstStopping returns the name of the first dependent (PartOf=) unit that is stopping, or "". The
// argument also contains the states of the cluster's own units. If one of those has a job, the cluster may
// be shutting down. Queued stop jobs are then ignored, because they may be waiting for that shutdown to
// finish.
func firstStopping(states []sd.UnitStatus) string {
	clusterStopping := slices.ContainsFunc(states, func(s sd.UnitStatus) bool { return isManager(s) && s.JobType != "" })
	for _, s := range states {
		if !isManager(s) && (s.ActiveState == "deactivating" || s.JobType == "stop" && !clusterStopping) {
			return s.Name
		}
	}
	return ""
}
