// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"time"

	"github.com/quorate/quorate/pengine/status"
)

// holdMigrations makes each live migration that is under way end on its target, whatever the
// preferences say now. Any other node would cost a restart, whereas a later transition can move the
// resource live. The resources that it must run with are held on the target too, because they are
// assigned first.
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

// recheckAfterHolds makes the DC plan again as soon as it is idle, so that the preferences apply to
// the resources that were held. That is pointless unless the graph stops one of them somewhere.
func (s *scheduler) recheckAfterHolds() {
	if slices.ContainsFunc(s.actions, func(a *action) bool {
		return a.task == taskStop && a.rsc != nil && a.rsc.heldOn != nil && a.is(inGraph)
	}) {
		s.c.Recheck(s.c.Now.Add(time.Second))
	}
}

// migratingTo returns the target of the resource's unfinished migration, or nil. A migration ends
// with the stop on its source.
func (r *rsc) migratingTo() *node {
	if len(r.ActiveOn) == 1 && slices.ContainsFunc(r.DanglingMigrations, func(n *node) bool {
		return n.Online && !n.Unclean && !n.Maintenance
	}) {
		return r.ActiveOn[0]
	}
	return r.MigrationTarget
}

// withMandatoryPrimaries adds r to a list, together with the primitives on whose node it has to run.
// Clones and bundles are left out, because they place their own instances.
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

// mayBeHeldOn reports whether nothing mandatory keeps the resource off a node.
func (r *rsc) mayBeHeldOn(n *node) bool {
	a := r.allowed.get(n)
	return a != nil && a.score > -infinity && isAvailable(n) && r.NextRole != status.RoleStopped &&
		(r.Is(status.Managed) || r.activeOn(n)) && (r.heldOn == nil || r.heldOn == n)
}

// applyHold leaves the node on which the resource is held as its only choice, unless it is banned
// from that node by now. It runs just before the choice, so that the bans do not spread to other
// resources through optional colocations.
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

// homeNode returns the node on which an instance is held, or else its current node.
func (r *rsc) homeNode() *node {
	for _, k := range r.primitives() {
		if k.heldOn != nil {
			return k.heldOn
		}
	}
	return r.CurrentNode()
}

// relationAfter returns the relation with which an action follows another one. The stop on the
// source of a completed migration only cleans up while the resource runs on its target, so it does
// not make dependent resources or later group members stop.
func (a *action) relationAfter(first *action, rel relation) relation {
	if a.is(migrationAbort) && rel.is(relOrdered) && first.rsc != a.rsc && len(a.rsc.ActiveOn) > 0 &&
		!a.rsc.activeOn(a.node) && a.s.c.IsRunByQuorate() {
		return rel &^ (relThenImpliesFirst | relIntermediateStop)
	}
	return rel
}

// flagsBefore returns the flags with which an action precedes the stop or demotion of a
// prerequisite. That stop or demotion cancels the migration of an action that has the flag
// "migratable". The flag is therefore left out if the migration is half finished and the
// prerequisite is a clone that keeps its role on the target.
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
