// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
)

// An umbrella unit does nothing itself, and only starts and stops its parts. Debian's postgresql.service is an example.
// systemd reports such a unit as active whatever happens to the parts, so the state of the resource depends on them.

var errPartStarting = errors.New("a part of the unit is still starting")

// isUmbrella reports whether an active unit is a target, or a oneshot service that has nothing to undo.
func isUmbrella(name string, u unit) bool {
	return filepath.Ext(name) == ".target" || u.service.oneshot && !u.service.hasStopCommand
}

// A memberKind says how closely a member is tied to the resource's unit.
type memberKind int

const (
	// A partMember names the resource's unit in PartOf=, directly or through other parts.
	partMember memberKind = iota
	// A directMember is not a part, but has a direct dependency on or from the resource's unit, such as BindsTo=.
	directMember
	// An indirectMember is any other member, including every mount that is not a part. It may be only a prerequisite
	// or a metrics exporter.
	indirectMember
)

// kindOf returns the kind of the named member, given the properties and the relatives of the resource's unit.
func kindOf(name string, properties map[string]any, related relatives) memberKind {
	switch {
	case slices.Contains(related.parts, name):
		return partMember
	case filepath.Ext(name) != ".mount" && slices.Contains(possibleWorkers(properties), name):
		return directMember
	}
	return indirectMember
}

// A member is a unit that does some of a resource's work.
type member struct {
	name      string
	kind      memberKind
	isOwnPart bool // it is not a cluster resource itself
	isWanted  bool // the resource's unit starts it, directly or through other parts
	isRunning bool // it is an active service, or a part that is an active mount
	// hasEnded is set if the member has failed, could not be started or has lost its main process. For a part, a successful
	// exit counts too. It is not set if a socket or similar unit starts the member on demand.
	hasEnded   bool
	isStarting bool
	isTask     bool // it is a starting oneshot service that will not remain active
	mayStay    bool // it is not a part or worker, so it may outlive the resource
	main       mainProcess
}

// memberOf describes a unit, given its properties.
func memberOf(name string, p map[string]any, isOwnPart bool) member {
	state, _ := p["ActiveState"].(string)
	sub, _ := p["SubState"].(string)
	activated, _ := p["ActiveEnterTimestampMonotonic"].(uint64)
	u, ext := unit{active: state, sub: sub}, filepath.Ext(name)
	doesWork := ext == ".service" || ext == ".mount" && isOwnPart
	hasExited := state == "inactive" && activated > 0 && p["ConditionResult"] == true
	isDown := state == "failed" || awaitsRestart(u) || doesWork && (hasExited || hasNeverRun(p))
	return member{
		name:       name,
		isOwnPart:  isOwnPart,
		isRunning:  isActive(u) && doesWork,
		hasEnded:   isDown && len(namesIn(p, "TriggeredBy")) == 0,
		isStarting: isJob(p["Job"]) && !isActive(u) && state != "deactivating",
	}
}

// hasNeverRun reports whether a unit has never left the inactive state, although no condition has told systemd to skip it.
// A unit whose dependency or assertion fails stays inactive, and is not marked as failed.
func hasNeverRun(p map[string]any) bool {
	checked, _ := p["ConditionTimestampMonotonic"].(uint64)
	isSkipped := checked > 0 && p["ConditionResult"] == false
	return p["ActiveState"] == "inactive" && p["InactiveExitTimestampMonotonic"] == uint64(0) && !isJob(p["Job"]) && !isSkipped
}

// membersOf returns a unit's parts and workers at any depth, the units with StopWhenUnneeded=yes that it starts, and the
// other resources that would otherwise be its workers.
func (c *connection) membersOf(ctx context.Context, properties map[string]any, resources *resourceSet) ([]member, error) {
	related, err := c.relativesOf(ctx, properties, resources)
	if err != nil {
		return nil, err
	}
	var members []member
	starts := map[string][]string{} // the units that each part starts
	otherResources := slices.DeleteFunc(possibleWorkers(properties), func(name string) bool { return !related.hasRole(name, otherResource) })
	_, err = walk(slices.Concat(related.stoppedUnits(), related.unneeded, otherResources), func(name string) ([]string, error) {
		p, err := c.GetUnitPropertiesContext(ctx, name)
		if err != nil {
			return nil, err
		}
		m := memberOf(name, p, !resources.contains(p))
		m.mayStay = !slices.Contains(related.stoppedUnits(), name)
		m.kind = kindOf(name, properties, related)
		if m.kind != partMember && p["ActiveState"] == "inactive" && !hasNeverRun(p) {
			m.hasEnded = false // It may be a job that is meant to end.
		}
		if m.isOwnPart {
			starts[name] = namesIn(p, "Wants", "Requires")
			err = c.readMemberService(ctx, p, &m)
		}
		members = append(members, m)
		return nil, err
	})
	wanted, _ := walk(namesIn(properties, "Wants", "Requires"), func(name string) ([]string, error) { return starts[name], nil })
	for i := range members {
		members[i].isWanted = slices.Contains(wanted, members[i].name)
	}
	return members, err
}

// readMemberService completes the description of a member that is a starting or running service. The properties are those of
// its unit.
func (c *connection) readMemberService(ctx context.Context, properties map[string]any, m *member) error {
	if filepath.Ext(m.name) != ".service" || !m.isStarting && !m.isRunning {
		return nil
	}
	p, err := c.GetUnitTypePropertiesContext(ctx, m.name, "Service")
	m.isTask = m.isStarting && p["Type"] == "oneshot" && p["RemainAfterExit"] == false
	m.main = currentMainProcess(p)
	if properties["SubState"] == "running" && hasLostMainProcess(p) {
		m.isRunning, m.hasEnded = false, true
	}
	return err
}

// readParts records in u what the parts of a unit say about the resource. The properties are those of the unit.
func (c *connection) readParts(ctx context.Context, name string, properties map[string]any, resources *resourceSet, u *unit) error {
	// systemd stops the parts only if the unit gets a stop job, and not if its daemon exits.
	hasEnded := u.active == "failed" || u.active == "inactive" && resources.contains(properties)
	isActiveUmbrella := u.active == "active" && isUmbrella(name, *u)
	if !hasEnded && !isActiveUmbrella && (!isActive(*u) || len(dependentsOf(properties)) == 0) {
		return nil
	}
	members, err := c.membersOf(ctx, properties, resources)
	if isActiveUmbrella {
		u.startingPart, u.deadPart = judgeParts(members)
	}
	for _, m := range members {
		if m.isOwnPart && m.isRunning {
			u.runningParts = append(u.runningParts, m)
		}
	}
	if i := slices.IndexFunc(u.runningParts, func(m member) bool { return !m.mayStay }); hasEnded && i >= 0 {
		u.leftoverPart = u.runningParts[i].name
	}
	return err
}

// judgeParts returns the name of a part that the start must wait for, and of a wanted part that has ended while no
// substitute runs. Each name is "" if there is no such part. One failure among several members is ignored, because it may
// be a helper or an unused instance. Likewise, a task such as warming a cache is not awaited once a service runs.
//
// A running [indirectMember] does not hide the failure of a [partMember]. A start waits only for members of kind
// [partMember].
func judgeParts(members []member) (starting, dead string) {
	anyRuns := slices.ContainsFunc(members, func(m member) bool { return m.isRunning && m.kind != indirectMember })
	for _, m := range members {
		isSubstitute := func(other member) bool {
			return (other.isRunning || other.isStarting) && (m.kind != partMember || other.kind != indirectMember)
		}
		switch {
		case !m.isOwnPart:
		case m.isStarting && m.kind == partMember && (!m.isTask || !anyRuns):
			starting = m.name
		case m.hasEnded && m.isWanted && !slices.ContainsFunc(members, isSubstitute):
			dead = m.name
		}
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
