// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps the prerequisites of a blocked resource running. A blocked resource cannot be
// stopped, so the resources that must stop after it cannot be stopped either. Pacemaker enforces that
// only for orderings between two primitives. In a Quorate cluster, the rule also covers groups, clones
// and bundles.

// A heldRole names a primitive and a task (stop or demote) that must not run for it. The primitive thus
// keeps its current role.
type heldRole struct {
	rsc  *rsc
	task string
}

// roleHolds lists the stops and demotions that must not run. It maps each of them to the blocked
// resource that is the reason.
type roleHolds struct {
	list    []heldRole
	blocked map[heldRole]*rsc
}

// add records that a primitive must not be stopped or demoted, as given by task. It does nothing if the
// primitive does not have the role that the task would end, or will lose it through fencing anyway.
func (h *roleHolds) add(r *rsc, task string, blocked *rsc) {
	held := heldRole{r, task}
	if h.blocked[held] != nil || !r.hasLastingRole(task) {
		return
	}
	h.list, h.blocked[held] = append(h.list, held), blocked
	h.add(r, taskStop, blocked)
}

// isAlreadyEnded reports whether the action is part of stopping a clone or bundle that has no active instance, or of
// demoting one that has no promoted instance. Such an action is unrunnable only because there is nothing to do, so it
// must not block other actions.
func (a *action) isAlreadyEnded() bool {
	if a.rsc == nil || a.rsc.Variant < status.Clone || !a.s.c.IsRunByQuorate() {
		return false
	}
	var hasRole func(*rsc) bool
	switch instanceTask(a) {
	case taskStop, taskStopped:
		hasRole = func(p *rsc) bool { return len(p.ActiveOn) > 0 }
	case taskDemote, taskDemoted:
		// After a failed demotion, [scheduler.awaitStopsAfterFailedDemotions] makes the others wait for the stop.
		hasRole = func(p *rsc) bool { return p.Role == status.RolePromoted || p.Is(status.DemoteFailed|status.Blocked) }
	default:
		return false
	}
	return !slices.ContainsFunc(a.rsc.primitives(), hasRole)
}

// hasLastingRole reports whether a primitive is active on a node that is not about to be fenced. If the
// task is a demotion, the primitive must also be promoted, or have failed to demote.
func (r *rsc) hasLastingRole(task string) bool {
	if task == taskDemote && r.Role != status.RolePromoted && !r.Is(status.DemoteFailed) {
		return false
	}
	return slices.ContainsFunc(r.ActiveOn, func(n *node) bool {
		return !n.Unclean && !n.RemoteReset || !n.Remote && !r.s.c.CanFence(n)
	})
}

// keepPrerequisitesOfBlocked keeps the prerequisites of blocked resources in their current roles. It
// marks a stop or demotion as unrunnable if running it would violate an ordering with a blocked
// resource.
func (s *scheduler) keepPrerequisitesOfBlocked() {
	if !s.c.IsRunByQuorate() {
		return
	}
	h := roleHolds{blocked: map[heldRole]*rsc{}}
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if r.Is(status.Blocked) && !r.Is(status.Managed) {
				h.add(r, taskDemote, r)
				h.add(r, taskStop, r)
			}
		}
	}
	if len(h.list) == 0 {
		return
	}
	orders := s.ordersBetweenEndings()
	// Repeat until nothing changes. Blocking a stop can block a start, and that can make further stops
	// necessary.
	for changed := true; changed; {
		changed = false
		for i := 0; i < len(h.list); i++ { // the list grows
			h.addPrerequisites(h.list[i], orders)
		}
		for _, held := range h.list {
			changed = held.enforce(h.blocked[held]) || changed
			changed = held.blockReplacements(h.blocked[held]) || changed
		}
		s.settleCollectiveOrders()
	}
}

// ordersBetweenEndings returns the mandatory orderings in which both sides are stops or demotions of
// different resources. The map key is the side that runs first.
func (s *scheduler) ordersBetweenEndings() map[heldRole][]heldRole {
	ends := func(task string) bool { return task == taskStop || task == taskDemote }
	orders := map[heldRole][]heldRole{}
	for _, o := range s.orderings {
		if !o.rel.is(relOrdered) || o.rel&relMandatory == 0 || o.first == nil || o.then == nil ||
			o.first.Top(true) == o.then.Top(true) {
			continue
		}
		first := heldRole{o.first, taskOf(o.firstAction, o.firstKey)}
		then := heldRole{o.then, taskOf(o.thenAction, o.thenKey)}
		if ends(first.task) && ends(then.task) {
			orders[first] = append(orders[first], then)
		}
	}
	return orders
}

// addPrerequisites takes a stop or demotion that must not run, and adds the stops and demotions that
// are ordered after it.
func (h *roleHolds) addPrerequisites(held heldRole, orders map[heldRole][]heldRole) {
	r, blocked := held.rsc, h.blocked[held]
	if g := r.parent; g.isVariant(status.Group) && g.Ordered {
		for _, earlier := range g.children[:slices.Index(g.children, r)] {
			h.add(earlier, held.task, blocked)
		}
	}
	for x := r; x != nil; x = x.parent {
		for _, then := range orders[heldRole{x, held.task}] {
			for _, instance := range then.rsc.instancesNeededBy(r, then.task) {
				for _, p := range instance.primitives() {
					h.add(p, then.task, blocked)
				}
			}
		}
	}
}

// instancesNeededBy returns the instances of the prerequisite r that must keep their role for the sake
// of a dependent primitive. These are normally the instances on the dependent's host. If that host has
// none with the role, an instance on any other node is enough. In that case, the result is all
// instances if the task would leave none in the role, and empty otherwise.
func (r *rsc) instancesNeededBy(dependent *rsc, task string) []*rsc {
	if r.Variant < status.Clone {
		return []*rsc{r}
	}
	var local []*rsc
	for _, instance := range r.roleHolders() {
		lacksRole := slices.ContainsFunc(instance.primitives(), func(p *rsc) bool { return !p.hasLastingRole(task) })
		if !lacksRole && instance.sharesHostWith(dependent) {
			local = append(local, instance)
		}
	}
	if len(local) == 0 && r.losesRole(task) {
		return r.roleHolders()
	}
	return local
}

// sharesHostWith reports whether two resources are active on a common node. A bundle's replica counts as the node
// on which its container runs.
func (r *rsc) sharesHostWith(other *rsc) bool {
	host := func(n *node) *node {
		if n.IsGuest() && n.Connection.InBundle() {
			return n.Connection.Launcher.CurrentNode()
		}
		return n
	}
	return slices.ContainsFunc(r.Nodes(false), func(n *node) bool {
		return slices.ContainsFunc(other.Nodes(false), func(o *node) bool { return host(n) == host(o) })
	})
}

// enforce marks the primitive's scheduled stops or demotions as unrunnable, and reports whether there
// were any.
func (held heldRole) enforce(blocked *rsc) (changed bool) {
	r := held.rsc
	cause := blocked.latestAction("", taskStop, nil)
	if r == blocked || cause == nil {
		return false
	}
	for _, a := range r.findTask(held.task, nil, false) {
		if !a.interruptsResource() || a.is(pseudo) {
			continue
		}
		a.block(cause)
		changed = true
		if held.task == taskDemote {
			r.top().blockNewPromotions(a)
		}
	}
	return changed
}

// blockReplacements handles an anonymous clone instance whose stop is blocked. It keeps the clone's other instances
// from starting on the node where that instance is still active, and reports whether it has blocked any start.
func (held heldRole) blockReplacements(blocked *rsc) (changed bool) {
	r, cause := held.rsc, blocked.latestAction("", taskStop, nil)
	if held.task != taskStop || cause == nil || !r.top().isAnonymousClone() {
		return false
	}
	for _, other := range r.top().primitives() {
		if n := other.node(); other == r || other.XMLID() != r.XMLID() || !r.activeOn(n) || other.activeOn(n) {
			continue
		}
		for _, a := range other.findTask(taskStart, nil, false) {
			if a.is(runnable) {
				a.block(cause)
				changed = true
			}
		}
	}
	return changed
}

// blockNewPromotions blocks the promotions of a clone's unpromoted instances. It is called if the
// promoted instance cannot be demoted.
func (r *rsc) blockNewPromotions(demotion *action) {
	for _, p := range r.primitives() {
		for _, a := range p.findTask(taskPromote, nil, false) {
			if p.Role != status.RolePromoted && a.is(runnable) {
				a.block(demotion)
			}
		}
	}
}

// block makes an action unrunnable because of another one, and propagates the change.
func (a *action) block(cause *action) {
	a.clearFlagDueTo(runnable, cause)
	a.s.blockDependents(a)
	a.propagate()
}
