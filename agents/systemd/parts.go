// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	sd "github.com/coreos/go-systemd/v22/dbus"
)

// A target, or a unit such as postgresql.service, might have no processes of its own. The work of such a main unit
// is done by its "parts". A part is a unit that names the main unit in PartOf=, or that the main unit names in
// PropagatesStopTo=. When the main unit is stopped, systemd stops the parts too, but reports the stop job as done
// without waiting for the parts.
//
// The main unit can also have other "dependents", which name the main unit in BindsTo=, Requires= or Requisite=.
// systemd stops these units too, again without waiting for them. Such a dependent is a "worker" if it uses
// BindsTo=, or if starting the main unit also starts the dependent. Any other dependent is a "client", such as a
// metrics exporter. A client never causes the resource's stop action to fail.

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

// The walk function traverses a graph of units, beginning with the given unit names. It calls the callback once
// for each unit, and the callback returns further units to visit. The result lists the names of all visited units.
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

// dependentsOf returns the units that systemd stops along with a unit, given that unit's properties. It omits the
// cluster's own units. It also omits targets that merely require the unit, because a target such as
// local-fs.target represents a large part of the machine.
func dependentsOf(properties map[string]any) []string {
	names := namesIn(properties, "RequiredBy", "RequisiteOf")
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, ".target") })
	return slices.DeleteFunc(slices.Concat(namesIn(properties, "BoundBy"), names, partsOf(properties)), isClusterUnit)
}

// unitsStoppedWhenUnneeded returns the units that have StopWhenUnneeded=yes and are started by the given unit or by its
// parts. The search is recursive: if a unit in the result starts another unit with StopWhenUnneeded=yes, that unit is
// included too. systemd stops all these units after the given unit, unless something else needs them. Units that are
// cluster resources themselves are omitted.
func (c *connection) unitsStoppedWhenUnneeded(
	ctx context.Context, properties map[string]any, parts []string, resources *resourceSet,
) ([]string, error) {
	var found []string
	startedBy := func(p map[string]any) []string { return namesIn(p, "Wants", "Requires", "BindsTo") }
	_, err := walk(append(startedBy(properties), parts...), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		switch {
		case err != nil || resources.contains(ctx, p):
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

// A dependent is a unit that systemd also stops when it stops a resource's unit.
type dependent struct {
	name string
	role jobRole // workerUnit, clientUnit or otherResource
}

// allDependents returns the direct and indirect dependents of a unit, given the unit's properties. A dependent
// that is itself a cluster resource is returned, but its own dependents are not searched. Such a resource has its
// own stop action, its own timeout and its own place in the cluster's stop order.
func (c *connection) allDependents(ctx context.Context, properties map[string]any, resources *resourceSet) ([]dependent, error) {
	var dependents []dependent
	members := map[string][]string{}
	_, err := walk(dependentsOf(properties), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		if err != nil {
			return nil, err
		}
		if resources.contains(ctx, p) {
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

// relatives lists the units that stop along with a resource's unit. The start, monitor and stop actions all use
// these lists.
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

// stoppedUnits returns the names of the parts and workers. systemd always stops these units when it stops the
// resource's unit.
func (r relatives) stoppedUnits() []string {
	names := slices.Clone(r.parts)
	for _, d := range r.dependents {
		if d.role == workerUnit {
			names = append(names, d.name)
		}
	}
	return names
}

// possibleWorkers returns the units that might be workers of a main unit, given the main unit's properties. The
// candidates are the main unit's parts, the units that name the main unit in BindsTo=, and the units that the main unit
// starts.
func possibleWorkers(properties map[string]any) []string {
	return append(partsOf(properties), namesIn(properties, "BoundBy", "Wants", "Requires", "BindsTo", "Upholds", "Triggers")...)
}

// readDependents checks the units that stop along with a resource's unit, given the properties of the resource's
// unit. It records in u whether one of them is still stopping, has left processes running, or is still mounted. It
// also records the PID files and types of the parts and workers. The leftover processes of a client (a dependent unit that
// only uses the resource) are ignored.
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
		if slices.Contains(related.stoppedUnits(), s.Name) {
			u.addPIDFile(s.Name, part.pidFiles[""])
			if !related.hasRole(s.Name, otherResource) {
				u.spared = append(u.spared, part.spared...)
			}
			if part.service.oneshot && part.service.remains {
				// Follow systemd's signals to learn whether the part stops cleanly. Queries are not enough, because the
				// part can start and stop again between two queries.
				c.stops.watch(s.Name)
				u.declaredOneshots = append(u.declaredOneshots, s.Name)
			}
		}
		if isLeft, err := c.isLeftMounted(ctx, s, related, resources); err != nil {
			return err
		} else if isLeft {
			u.mountedPart = s.Name
		}
	}
	return nil
}

// isLeftMounted reports whether s describes a mount that should have been unmounted when the resource's unit
// stopped, but is still mounted. The check is needed because systemd leaves a busy mount active, and does not
// report that failure in the stop job of the resource's unit.
//
// The result is false for a mount that has a job, because the job might be waiting for the cluster to shut down. It is
// also false for a mount that is a cluster resource itself. Some mounts are tied to the resource only by
// StopWhenUnneeded=yes. For such a mount, the result is true only if systemd has recorded a failure of the mount and no
// other unit needs the mount.
func (c *connection) isLeftMounted(ctx context.Context, s sd.UnitStatus, related relatives, resources *resourceSet) (bool, error) {
	if filepath.Ext(s.Name) != ".mount" || s.ActiveState != "active" || s.JobType != "" {
		return false, nil
	}
	p, err := c.GetUnitPropertiesContext(ctx, s.Name)
	if err != nil || resources.contains(ctx, p) {
		return false, err
	}
	if slices.Contains(related.stoppedUnits(), s.Name) {
		return true, nil
	}
	mount, err := c.GetUnitTypePropertiesContext(ctx, s.Name, "Mount")
	if err != nil || mount["Result"] == "success" {
		return false, err
	}
	users, err := c.ListUnitsByNamesContext(ctx, namesIn(p, "RequiredBy", "RequisiteOf", "WantedBy", "BoundBy", "UpheldBy"))
	needsMount := func(user sd.UnitStatus) bool {
		return user.JobType != "" || user.ActiveState != "inactive" && user.ActiveState != "failed"
	}
	return !slices.ContainsFunc(users, needsMount), err
}

// isManager reports whether s describes pacemaker.service or a controller unit (see managerUnits).
func isManager(s sd.UnitStatus) bool { return slices.Contains(managerUnits, s.Name) }

// firstStopping returns the name of the first dependent unit that is stopping, or "" if there is none. The argument
// holds the states of the dependent units, and also those of the cluster's services in managerUnits. A stop or restart
// job for one of those services means that the cluster is shutting down. A dependent with a queued stop job normally
// counts as stopping. During the cluster's shutdown it does not, because the job might be waiting for that shutdown to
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
