// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pengine/status"
)

// holdMigrations pins each half-migrated resource to the target of its live migration, even if another node has a
// higher score. Switching to the better node during the migration would force a restart. Once the migration has
// finished, a later transition can move the resource to the better node without a restart.
//
// If the resource has mandatory colocations, their primary resources are pinned too, because the scheduler assigns
// primaries before their dependents.
func (s *scheduler) holdMigrations() {
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			target := r.migratingTo()
			if !isAvailable(target) || !r.Is(status.Migratable|status.Managed) || r.Is(status.Failed) ||
				slices.Contains(s.noMigration, r.ID) || !s.c.IsRunByQuorate() {
				continue
			}
			held := r.withMandatoryPrimaries(nil)
			if slices.ContainsFunc(held, func(k *rsc) bool { return !k.mayBeHeldOn(target) }) {
				continue
			}
			for _, k := range held {
				k.heldOn = target
			}
		}
	}
}

// recheckAfterHolds requests another scheduler run after the current transition. A resource
// that is pinned to its migration's target can then move on to its preferred node. The run is
// requested only if the graph contains a stop of a pinned resource.
func (s *scheduler) recheckAfterHolds() {
	if slices.ContainsFunc(s.actions, func(a *action) bool {
		return a.task == taskStop && a.rsc != nil && a.rsc.heldOn != nil && a.is(inGraph)
	}) {
		s.c.Recheck(s.c.Now.Add(time.Second))
	}
}

// migratingTo returns the target node of the resource's unfinished migration, or nil. A
// migration counts as unfinished until the cleanup stop on its source node has run.
func (r *rsc) migratingTo() *node {
	if len(r.ActiveOn) == 1 && slices.ContainsFunc(r.DanglingMigrations, func(n *node) bool {
		return n.Online && !n.Unclean && !n.Maintenance
	}) {
		return r.ActiveOn[0]
	}
	return r.MigrationTarget
}

// withMandatoryPrimaries appends r to a list, along with every primitive that r must be colocated with,
// directly or indirectly. It omits clones and bundles, because they place their own instances.
func (r *rsc) withMandatoryPrimaries(list []*rsc) []*rsc {
	if slices.Contains(list, r) {
		return list
	}
	list = append(list, r)
	for _, c := range r.thisWithColocations() {
		if c.score >= infinity && c.attr == status.AttrName && c.primary.Variant <= status.Group {
			for _, p := range c.primary.primitives() {
				list = p.withMandatoryPrimaries(list)
			}
		}
	}
	return list
}

// mayBeHeldOn reports whether the resource can be pinned to node n. A ban or an unavailable node rules
// that out, but a finite negative score does not.
func (r *rsc) mayBeHeldOn(n *node) bool {
	a := r.allowed.get(n)
	return a != nil && a.score > -infinity && isAvailable(n) && r.NextRole != status.RoleStopped &&
		(r.Is(status.Managed) || r.activeOn(n)) && (r.heldOn == nil || r.heldOn == n)
}

// applyHold bans a pinned resource from all nodes except the migration's target. It does nothing if the
// resource is no longer allowed on the target. It runs just before the resource is assigned, so that
// the bans do not spread to other resources through optional colocations.
func (r *rsc) applyHold() {
	if !r.mayBeHeldOn(r.heldOn) {
		return
	}
	why := r.s.cause(CauseHistory, "a live migration to "+r.heldOn.Name+" has to finish first", nil)
	for _, a := range r.allowed.list() {
		if a.node != r.heldOn {
			a.set(-infinity, why)
		} else if a.score < 0 {
			a.set(0, why)
		}
	}
}

// homeNode returns the migration target to which an instance is pinned. If there is none, it returns
// the instance's current node.
func (r *rsc) homeNode() *node {
	for _, k := range r.primitives() {
		if k.heldOn != nil {
			return k.heldOn
		}
	}
	return r.CurrentNode()
}

// relationAfter returns the ordering flags to use when this action is ordered after the action "first". It returns
// rel unchanged, unless this action is the cleanup stop on the source of a completed migration.
//
// A migrated resource keeps running on the target node. Its cleanup stop on the source node must therefore not force
// dependent resources or later group members to stop. If the migrated resource is a remote connection, the cleanup stop
// must not affect the actions on the remote node either.
func (a *action) relationAfter(first *action, rel relation) relation {
	if !a.is(migrationAbort) || first.rsc == a.rsc || len(a.rsc.ActiveOn) == 0 || a.rsc.activeOn(a.node) || !a.s.c.IsRunByQuorate() {
		return rel
	}
	switch {
	case first.node != nil && first.node.Connection == a.rsc.Resource:
		return 0
	case rel.is(relOrdered):
		return rel &^ (relThenImpliesFirst | relIntermediateStop)
	}
	return rel
}

// flagsBefore returns the action's flags for one ordering, in which the action comes before the stop or demotion of a
// prerequisite. Such an ordering normally cancels a live migration. A half-finished migration may continue, however, if
// the prerequisite is a clone whose instance on the target node keeps its role. To hide the migration from the ordering
// in that case, flagsBefore omits the "migratable" flag.
func (a *action) flagsBefore(then *action, flags actionFlags) actionFlags {
	target := a.rsc.MigrationTarget
	if target == nil || !then.rsc.isVariant(status.Clone) || then.task != taskStop && then.task != taskDemote ||
		!a.s.c.IsRunByQuorate() {
		return flags
	}
	for _, instance := range then.rsc.children {
		if keeps, _ := instance.roleChange(then.task); keeps && instance.soleActiveNode() == target {
			return flags &^ migratable
		}
	}
	return flags
}

// awaitSourceStops keeps two migrations of an anonymous clone from interfering with each other. Suppose that one
// instance has migrated away from node1, and another instance is about to migrate to node1. The second migration
// then has to wait for the stop that cleans up the first migration on node1. The agent cannot tell anonymous
// instances apart, so a late cleanup stop would stop the newly arrived instance.
func (s *scheduler) awaitSourceStops() {
	for _, stop := range s.actions {
		if !stop.is(migrationAbort) || stop.rsc == nil || !stop.rsc.top().isAnonymousClone() || !s.c.IsRunByQuorate() {
			continue
		}
		for _, other := range stop.rsc.top().primitives() {
			if other.node() == stop.node {
				s.holdUntil(stop, other.findTask(taskMigrateTo, nil, false))
			}
		}
	}
}
