// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// A target or a unit such as postgresql.service may have no processes of its own. The work is done by its
// "parts", which are the units that name it in PartOf=. When the unit is stopped, systemd stops its parts
// too, but reports the stop job as done without waiting for them. The same holds for its other "dependents",
// which name it in BindsTo=, Requires= or Requisite=. Such a dependent is a "worker" if it uses BindsTo=, or if the
// unit also starts it. Any other dependent is only a client, such as a metrics exporter, and cannot fail the stop.

// namesIn returns the unit names that the given properties list.
func namesIn(properties map[string]any, keys ...string) []string {
	var names []string
	for _, key := range keys {
		list, _ := properties[key].([]string)
		names = append(names, list...)
	}
	return names
}

// partsOf returns the names of a unit's direct parts, given the unit's properties.
func partsOf(properties map[string]any) []string {
	return namesIn(properties, "ConsistsOf", "PropagatesStopTo")
}

// walk visits the given units and, recursively, the units that next returns. It returns the names of all of them.
func walk(names []string, next func(name string) ([]string, error)) ([]string, error) {
	var visited []string
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		if slices.Contains(visited, queue[0]) {
			continue
		}
		visited = append(visited, queue[0])
		more, err := next(queue[0])
		if err != nil {
			return nil, err
		}
		queue = append(queue, more...)
	}
	return visited, nil
}

// allParts returns the direct and indirect parts of a unit, given the unit's properties.
func (c *connection) allParts(ctx context.Context, properties map[string]any) ([]string, error) {
	return walk(partsOf(properties), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		return partsOf(p), err
	})
}

// dependentsOf returns the units to which systemd passes on the stop of a unit, given the unit's properties. It omits
// the targets that merely require the unit, because a target such as local-fs.target stands for much of the machine.
func dependentsOf(properties map[string]any) []string {
	names := namesIn(properties, "RequiredBy", "RequisiteOf")
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, ".target") })
	return slices.DeleteFunc(slices.Concat(namesIn(properties, "BoundBy"), names, partsOf(properties)), isClusterUnit)
}

// unitsStoppedWhenUnneeded returns the units with StopWhenUnneeded=yes that a unit or its parts start, directly or through
// each other. systemd stops them after the unit unless something else needs them. Other resources are left out.
func (c *connection) unitsStoppedWhenUnneeded(
	ctx context.Context, properties map[string]any, parts []string, resources *resourceSet,
) ([]string, error) {
	var found []string
	startedBy := func(p map[string]any) []string { return namesIn(p, "Wants", "Requires", "BindsTo") }
	_, err := walk(append(startedBy(properties), parts...), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		switch {
		case err != nil || resources.contains(p):
			return nil, err
		case p["StopWhenUnneeded"] == true:
			found = append(found, name)
		case !slices.Contains(parts, name):
			return nil, nil
		}
		return startedBy(p), nil
	})
	return found, err
}

// A dependent is a unit to which systemd passes on the stop of a resource's unit.
type dependent struct {
	name string
	role jobRole // workerUnit, clientUnit or otherResource
}

// allDependents returns the direct and indirect dependents of a unit, given the unit's properties. The search ends at
// other resources, because each has its own stop action, timeout and place in the cluster's order.
func (c *connection) allDependents(ctx context.Context, properties map[string]any, resources *resourceSet) ([]dependent, error) {
	var dependents []dependent
	members := map[string][]string{}
	_, err := walk(dependentsOf(properties), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		if err != nil {
			return nil, err
		}
		if resources.contains(p) {
			dependents = append(dependents, dependent{name, otherResource})
			return nil, nil
		}
		dependents = append(dependents, dependent{name, clientUnit})
		members[name] = possibleWorkers(p)
		return dependentsOf(p), nil
	})
	if err != nil || len(members) == 0 {
		return dependents, err
	}
	workers, err := walk(possibleWorkers(properties), func(name string) ([]string, error) {
		if !strings.HasSuffix(name, ".target") {
			return members[name], nil
		}
		p, err := c.GetUnitPropertiesContext(ctx, name)
		return possibleWorkers(p), err
	})
	for i, d := range dependents {
		if d.role == clientUnit && slices.Contains(workers, d.name) {
			dependents[i].role = workerUnit
		}
	}
	return dependents, err
}

// relatives lists the units that stop along with a resource's unit. Starts, monitors and stops all use these lists.
type relatives struct {
	parts      []string
	unneeded   []string // see [connection.unitsStoppedWhenUnneeded]
	dependents []dependent
}

// relativesOf returns the relatives of the unit with the given properties.
func (c *connection) relativesOf(ctx context.Context, properties map[string]any, resources *resourceSet) (r relatives, err error) {
	if r.parts, err = c.allParts(ctx, properties); err != nil {
		return r, err
	}
	if r.unneeded, err = c.unitsStoppedWhenUnneeded(ctx, properties, r.parts, resources); err != nil {
		return r, err
	}
	r.dependents, err = c.allDependents(ctx, properties, resources)
	return r, err
}

func (r relatives) hasRole(name string, role jobRole) bool {
	return slices.Contains(r.dependents, dependent{name, role})
}

// stoppedUnits returns the parts and workers, which systemd always stops with the unit.
func (r relatives) stoppedUnits() []string {
	names := slices.Clone(r.parts)
	for _, d := range r.dependents {
		if d.role == workerUnit {
			names = append(names, d.name)
		}
	}
	return names
}

// possibleWorkers returns a unit's parts, the units that are bound to it, and the units that systemd starts with it.
func possibleWorkers(properties map[string]any) []string {
	return append(partsOf(properties), namesIn(properties, "BoundBy", "Wants", "Requires", "BindsTo", "Upholds", "Triggers")...)
}

// A resourceSet holds the names of the units that the cluster has started or found, and has not yet stopped. The value
// for each name is true if its hold unit is in place.
type resourceSet struct{ sync.Map }

// contains reports whether the unit with the given properties is a resource. The drop-in identifies a resource that
// an earlier process has started.
func (s *resourceSet) contains(properties map[string]any) bool {
	names, _ := properties["Names"].([]string)
	for _, name := range names {
		if _, ok := s.Load(name); ok {
			return true
		}
	}
	dropIns, _ := properties["DropInPaths"].([]string)
	return slices.ContainsFunc(dropIns, func(path string) bool { return filepath.Base(path) == dropInName })
}

// readDependents records in u whether a related unit is still stopping or has processes that survived its stop. The
// surviving processes of clients are ignored. The properties are those of the unit.
func (c *connection) readDependents(ctx context.Context, properties map[string]any, resources *resourceSet, u *unit) error {
	related, err := c.relativesOf(ctx, properties, resources)
	if err != nil || len(related.parts)+len(related.unneeded)+len(related.dependents) == 0 {
		return err
	}
	names := slices.Concat(related.parts, related.unneeded, managerUnits)
	for _, d := range related.dependents {
		if d.role != otherResource {
			names = append(names, d.name)
		}
	}
	slices.Sort(names)
	states, err := c.ListUnitsByNamesContext(ctx, slices.Compact(names))
	if err != nil {
		return err
	}
	isClient := func(s sd.UnitStatus) bool {
		return related.hasRole(s.Name, clientUnit) && !slices.Contains(related.parts, s.Name)
	}
	u.stoppingPart = firstStopping(slices.DeleteFunc(slices.Clone(states), isClient))
	if u.stoppingPart != "" {
		return nil
	}
	u.hasStoppingClient = firstStopping(states) != ""
	for _, s := range states {
		if isManager(s) || isClient(s) {
			continue
		}
		part := unit{load: s.LoadState, active: s.ActiveState}
		if err := c.readSurvivors(ctx, s.Name, &part); err != nil || part.abandoned {
			u.stoppingPart = s.Name
			return err
		}
	}
	return nil
}

// isManager reports whether s describes one of the cluster's own units.
func isManager(s sd.UnitStatus) bool { return slices.Contains(managerUnits, s.Name) }

// firstStopping returns the name of the first dependent unit that is stopping, or "". The
// argument also contains the states of the cluster's own units. If one of those is to stop, the cluster is
// shutting down. Queued stop jobs are then ignored, because they may be waiting for that shutdown to
// finish.
func firstStopping(states []sd.UnitStatus) string {
	clusterStopping := slices.ContainsFunc(states, func(s sd.UnitStatus) bool {
		return isManager(s) && (s.JobType == "stop" || s.JobType == "restart")
	})
	for _, s := range states {
		if !isManager(s) && (s.ActiveState == "deactivating" || s.JobType == "stop" && !clusterStopping) {
			return s.Name
		}
	}
	return ""
}
