// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
)

// An umbrella unit does nothing itself, and only starts and stops its parts. Debian's postgresql.service is an
// example. systemd reports an umbrella unit as active even if its parts have failed, so the state of the resource
// must be derived from the parts.

var errPartStarting = errors.New("one of the unit's component units is still starting")

// isUmbrella reports whether an active unit is an umbrella unit, which only starts and stops other units. All
// targets are umbrella units. A oneshot service is an umbrella unit if it has no stop commands.
func isUmbrella(name string, u unit) bool {
	return filepath.Ext(name) == ".target" || u.service.oneshot && !u.service.hasStopCommand
}

// A memberKind says how closely a [member] is tied to the unit of a resource. A member is a unit that does some of
// the resource's work.
type memberKind int

const (
	// A partMember is a member that is tied to the resource's unit by PartOf= or PropagatesStopTo=. The tie can be
	// direct, or it can lead through other partMembers.
	partMember memberKind = iota
	// A directMember is a member that is not a partMember, but is linked to the resource's
	// unit by a direct dependency such as BindsTo=. The dependency can point in either
	// direction.
	directMember
	// An indirectMember is a member that is neither a partMember nor a directMember. It might be merely a
	// prerequisite or a metrics exporter. A mount unit is always an indirectMember unless it is a partMember.
	indirectMember
)

// kindOf returns the kind of the named member. The last two arguments describe the resource's unit: its
// properties, and the units that are related to it.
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
	isOwnPart bool // the member is not a cluster resource itself
	isWanted  bool // the resource's unit starts the member, directly or through other parts
	isRunning bool // the member is an active service, or an active mount that is not a cluster resource
	isBusy    bool // the member is active or starting, regardless of its unit type
	// hasEnded is set if the member has failed, could not be started or has lost its main
	// process. For a [partMember], a successful exit also counts as having ended. For a member
	// that is started on demand, for example by a socket unit, only the loss of the main
	// process counts.
	hasEnded   bool
	isStarting bool
	isOneshot  bool // the member has Type=oneshot and RemainAfterExit=yes, and is starting or active
	isTask     bool // the member is a oneshot service that is starting, and will not stay active afterward
	mayStay    bool // the member is not a part or worker, so it may keep running after the resource stops
	main       mainProcess
	after      []string // the units that must stop after this member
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
	isStarting := isJob(p["Job"]) && !isActive(u) && state != "deactivating"
	return member{
		name:       name,
		after:      namesIn(p, "After"),
		isBusy:     isActive(u) || state == "activating" || isStarting,
		isOwnPart:  isOwnPart,
		isRunning:  isActive(u) && doesWork,
		hasEnded:   isDown && len(namesIn(p, "TriggeredBy")) == 0,
		isStarting: isStarting,
	}
}

// hasNeverRun reports whether a unit has never left the state "inactive" and has no job. A unit is in this condition if
// one of its dependencies or assertions has failed, because systemd does not mark the unit itself as failed. The result
// is false for a unit that systemd skipped because of an unmet condition.
func hasNeverRun(p map[string]any) bool {
	checked, _ := p["ConditionTimestampMonotonic"].(uint64)
	isSkipped := checked > 0 && p["ConditionResult"] == false
	return p["ActiveState"] == "inactive" && p["InactiveExitTimestampMonotonic"] == uint64(0) && !isJob(p["Job"]) && !isSkipped
}

// membersOf returns the members of a resource, that is, the units that do some of its work.
// The properties are those of the resource's unit. The members are:
//   - the direct and indirect parts (PartOf=);
//   - the direct and indirect workers, even if they are cluster resources themselves;
//   - the units with StopWhenUnneeded=yes that the resource's unit starts.
//
// A worker is a unit that names the resource's unit in BindsTo=, or that both depends on the
// resource's unit and is started by it.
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
		m := memberOf(name, p, !resources.contains(ctx, p))
		m.mayStay = !slices.Contains(related.stoppedUnits(), name)
		m.kind = kindOf(name, properties, related)
		if m.kind != partMember && p["ActiveState"] == "inactive" && !hasNeverRun(p) {
			// An inactive member has not necessarily failed: it might be a task that is meant to exit.
			m.hasEnded = false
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

// readMemberService fills in the service-specific fields of m, if m is a service that is starting or running. The
// argument properties holds the properties of the member's unit.
func (c *connection) readMemberService(ctx context.Context, properties map[string]any, m *member) error {
	if filepath.Ext(m.name) != ".service" || !m.isStarting && !m.isRunning {
		return nil
	}
	p, err := c.GetUnitTypePropertiesContext(ctx, m.name, "Service")
	m.isOneshot = p["Type"] == "oneshot" && p["RemainAfterExit"] == true
	m.isTask = m.isStarting && p["Type"] == "oneshot" && p["RemainAfterExit"] == false
	m.main = currentMainProcess(p)
	if properties["SubState"] == "running" && hasLostMainProcess(p) {
		m.isRunning, m.hasEnded = false, true
	}
	return err
}

// readParts examines the parts of the named unit, and records in u which of them are starting, running or ended.
// The map holds the systemd properties of the named unit.
func (c *connection) readParts(ctx context.Context, name string, properties map[string]any, resources *resourceSet, u *unit) error {
	// Parts can still be running after the unit has ended. systemd stops the parts when the unit gets a stop job,
	// but not when the unit's daemon exits by itself.
	mayHaveLeftovers := u.active == "failed" || u.active == "inactive" && resources.contains(ctx, properties)
	isActiveUmbrella := u.active == "active" && isUmbrella(name, *u)
	if !mayHaveLeftovers && !isActiveUmbrella && (u.active == "inactive" || len(dependentsOf(properties)) == 0) {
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
	for _, m := range partsToStop(members) {
		u.parts = append(u.parts, m.name)
		if m.isOneshot {
			u.oneshotParts = append(u.oneshotParts, m.name)
		}
		if mayHaveLeftovers && m.isRunning {
			u.leftoverPart = cmp.Or(u.leftoverPart, m.name)
		}
		if mayHaveLeftovers && m.isBusy && filepath.Ext(m.name) != ".target" {
			u.busyPart = cmp.Or(u.busyPart, m.name)
		}
	}
	return err
}

// partsToStop selects the units that must stop together with the resource, and returns them in stop order. It omits
// slices and devices. Timers and similar units come first, because they could start another part again.
func partsToStop(members []member) []member {
	hasType := func(m member, suffixes ...string) bool { return slices.Contains(suffixes, filepath.Ext(m.name)) }
	left := slices.DeleteFunc(slices.Clone(members), func(m member) bool {
		return !m.isOwnPart || m.mayStay || hasType(m, ".slice", ".device")
	})
	var ordered []member
	for len(left) > 0 {
		i := slices.IndexFunc(left, func(m member) bool { return hasType(m, ".timer", ".path", ".socket") })
		if i < 0 {
			i = max(0, slices.IndexFunc(left, func(m member) bool {
				return !slices.ContainsFunc(left, func(other member) bool { return slices.Contains(other.after, m.name) })
			}))
		}
		ordered = append(ordered, left[i])
		left = slices.Delete(left, i, i+1)
	}
	return ordered
}

// judgeParts derives the state of an umbrella unit from its members. It returns two unit names, each of which is
// "" if no unit qualifies.
//
// The first result names a part that is still starting. A start action must wait for that part. The second result names
// a member that the umbrella unit wants or requires, but that has ended. The second result is set only if no other
// member is running or starting.
//
// The failure of one member is ignored while another member runs, because the failed member might be only a helper
// or an unused instance. Likewise, once a service is running, a start action does not wait for a oneshot task such
// as warming a cache.
//
// The failure of a [partMember] is reported even while an [indirectMember] is running. A start action waits only for
// members of the kind [partMember].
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

// awaitParts waits until no part of an umbrella unit is starting, and returns the unit's state. The argument u is
// the last known state of the unit.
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
