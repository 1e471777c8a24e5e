// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// A blocked resource cannot be stopped, so whatever has to stop after it must keep running. Pacemaker ensures
// that only if an ordering links two primitives. This file extends the rule to groups, clones and bundles, for
// a CIB that comes from a Quorate cluster.

// A heldRole is a primitive whose stop or demotion, depending on the task, must not run.
type heldRole struct {
	rsc  *rsc
	task string
}

// roleHolds lists the roles that have to be kept, each with the blocked resource that needs it.
type roleHolds struct {
	list    []heldRole
	blocked map[heldRole]*rsc
}

// add holds a role of a primitive, if the primitive has that role on a node that is not about to be fenced.
func (h *roleHolds) add(r *rsc, task string, blocked *rsc) {
	held := heldRole{r, task}
	if h.blocked[held] != nil || !r.hasLastingRole(task) {
		return
	}
	h.list, h.blocked[held] = append(h.list, held), blocked
	h.add(r, taskStop, blocked)
}

// hasLastingRole reports whether a primitive has a role that only the task would end.
func (r *rsc) hasLastingRole(task string) bool {
	if task == taskDemote && r.Role != status.RolePromoted && !r.Is(status.DemoteFailed) {
		return false
	}
	return slices.ContainsFunc(r.ActiveOn, func(n *node) bool { return !n.Unclean && !n.RemoteReset })
}

// keepPrerequisitesOfBlocked makes the stops and demotions unrunnable that would break an order with a blocked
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
	// A blocked stop can block a start, which can in turn require other stops.
	for changed := true; changed; {
		changed = false
		for i := 0; i < len(h.list); i++ { // the list grows
			h.addPrerequisites(h.list[i], orders)
		}
		for _, held := range h.list {
			changed = held.enforce(h.blocked[held]) || changed
		}
		s.settleCollectiveOrders()
	}
}

// ordersBetweenEndings returns the mandatory orders between the stops or demotions of different resources, by
// their first resource and task.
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

// addPrerequisites holds the roles that may end only after a held role.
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

// instancesNeededBy returns the instances of a prerequisite that have to keep their role for a dependent
// primitive. These are the instances on the dependent's host. If none of them has the role, any instance will do,
// so all are needed only if the task would end the role everywhere.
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

// enforce blocks the actions that would end a held role, and reports whether there were any.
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

// blockNewPromotions keeps the other instances of a clone from replacing one that cannot be demoted.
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
