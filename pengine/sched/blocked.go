// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// This file keeps the prerequisites of a blocked resource running. A blocked resource cannot be stopped. Its
// prerequisites may stop only after it has stopped, so they cannot be stopped either. Pacemaker enforces that only for
// orderings between two primitives. In a Quorate cluster, the rule also covers groups, clones and bundles, as well as
// resources that cannot be stopped because their node is unreachable.

// A heldRole names a primitive and a task (stop or demote) that must not run for it. The primitive thus
// keeps its current role.
type heldRole struct {
	rsc  *rsc
	task string
}

// roleHolds lists the stops and demotions that must not run. For each one, it records the cause, which is an
// unrunnable stop or demotion.
type roleHolds struct {
	list   []heldRole
	causes map[heldRole]*action
}

// The add method records that a task (stop or demote) must not run for a primitive. It does nothing if the primitive
// is already stopped or demoted, or if its node is about to be fenced anyway.
func (h *roleHolds) add(r *rsc, task string, cause *action) {
	held := heldRole{r, task}
	if cause == nil || h.causes[held] != nil || !r.hasLastingRole(task) {
		return
	}
	h.list, h.causes[held] = append(h.list, held), cause
	h.add(r, taskStop, cause)
}

// isAlreadyEnded reports whether the action stops a clone or bundle that has no active
// instance, or demotes one that has no promoted instance. The scheduler marks such an action
// as unrunnable merely because there is nothing to do. The action must therefore not block
// other actions.
func (a *action) isAlreadyEnded() bool {
	if a.rsc == nil || a.rsc.Variant < status.Clone || !a.s.c.IsRunByQuorate() {
		return false
	}
	var hasRole func(*rsc) bool
	switch instanceTask(a) {
	case taskStop, taskStopped:
		hasRole = func(p *rsc) bool { return len(p.ActiveOn) > 0 }
	case taskDemote, taskDemoted:
		// After a failed demotion, treat an instance as promoted only if the instance is also blocked. If it is not
		// blocked, the scheduler will stop it, and [scheduler.awaitStopsAfterFailedDemotions] makes dependent actions
		// wait for that stop.
		hasRole = func(p *rsc) bool { return p.Role == status.RolePromoted || p.Is(status.DemoteFailed|status.Blocked) }
	default:
		return false
	}
	return !slices.ContainsFunc(a.rsc.primitives(), hasRole)
}

// hasLastingRole reports whether a primitive has a given role on a node that is not about to be fenced. The
// argument task selects the role. If task is a stop, the primitive only has to be active. If task is a demotion,
// the primitive also has to be promoted. A primitive whose last demotion failed counts as promoted.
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
	h := s.rolesThatCannotEnd()
	if len(h.list) == 0 {
		return
	}
	orders := s.ordersAfterEndings()
	// Repeat until nothing changes. Blocking a stop can block a start, and that can make further stops
	// necessary.
	for changed := true; changed; {
		changed = false
		for i := 0; i < len(h.list); i++ { // the loop body appends to the list
			h.addPrerequisites(h.list[i], orders)
		}
		for _, held := range h.list {
			cause := h.causes[held]
			changed = held.enforce(cause) || changed
			changed = held.blockReplacements(cause) || changed
			changed = held.blockSuccessors(cause, orders) || changed
		}
		s.settleCollectiveOrders()
	}
}

// rolesThatCannotEnd returns the stops and demotions that cannot run. There are four possible
// reasons:
//
//   - The primitive is blocked.
//   - The primitive's node is unreachable.
//   - An asymmetrical order blocks the action.
//   - An earlier scheduling round found the action to be unsafe.
//
// The caller keeps the prerequisites of these primitives running. In two cases, however, the prerequisites must stop
// even if a dependent is on an unreachable node. In these cases, the result omits the stops and demotions on
// unreachable nodes:
//
//   - The local partition has no quorum and must stop its resources. Nearly every clone then has an instance on an
//     unreachable node. If the prerequisites of those clones kept running in the local partition, they would be active
//     twice, because the partition with quorum starts them too.
//   - A prerequisite has lost its ticket and must be stopped or demoted.
func (s *scheduler) rolesThatCannotEnd() *roleHolds {
	h := &roleHolds{causes: map[heldRole]*action{}}
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if r.Is(status.Blocked) && !r.Is(status.Managed) {
				stop := r.latestAction("", taskStop, nil)
				h.add(r, taskDemote, stop)
				h.add(r, taskStop, stop)
			}
		}
	}
	var needs requirements
	precedesLoss := s.endingsBeforeTicketLoss()
	for _, a := range s.actions {
		withheld := endsRole(a.task) && a.node != nil && s.withheld[a.placedKey()] != ""
		outOfReach := a.isOutOfReach() && !s.stopsForLackOfQuorum()
		if outOfReach && needs == nil {
			needs = s.startRequirements()
		}
		if withheld || outOfReach && !precedesLoss[a.rsc.Top(true)] && !anyYieldsTicket(needs.of(a.rsc)) {
			h.add(a.rsc, a.task, a)
		}
		h.add(a.rsc, a.task, a.asymmetricalBlocker())
	}
	return h
}

// asymmetricalBlocker returns the unrunnable action that blocks the receiver through an asymmetrical ordering. It
// returns nil if there is no such action, or if the receiver is not a required stop or demotion of a primitive.
// The ordering can refer either to the primitive itself or to the enclosing group, clone or bundle.
func (a *action) asymmetricalBlocker() *action {
	if !endsRole(a.task) || a.is(optional) || a.is(runnable) || !a.rsc.isVariant(status.Primitive) {
		return nil
	}
	for r := a.rsc; r != nil; r = r.parent {
		for _, then := range r.findTask(a.task, nil, false) {
			for _, in := range then.before {
				if in.rel.is(relAsymmetric) && !in.action.is(runnable) && !in.action.isAlreadyEnded() {
					return in.action
				}
			}
		}
	}
	return nil
}

// isOutOfReach reports whether the action is a required stop or demotion on an unreachable cluster node. A node is
// unreachable if it has not joined, or if it is lost and cannot be fenced yet.
func (a *action) isOutOfReach() bool {
	n := a.node
	return endsRole(a.task) && a.flags&(optional|runnable|pseudo) == 0 && n != nil && !n.Remote &&
		(n.Pending || n.Unclean && a.s.c.Options.FencingEnabled) && a.rsc.isVariant(status.Primitive) && a.rsc.activeOn(n)
}

func (s *scheduler) stopsForLackOfQuorum() bool {
	policy := s.c.Options.NoQuorum
	return !s.c.Quorate && policy != status.NoQuorumIgnore && policy != status.NoQuorumFreeze
}

// anyYieldsTicket reports whether any of the resources must be stopped or demoted because it
// has lost a ticket. Such a stop or demotion is urgent, because another site may be about to
// start or promote the resource.
func anyYieldsTicket(list []*rsc) bool {
	return slices.ContainsFunc(list, func(r *rsc) bool { return slices.ContainsFunc(r.actions, (*action).followsTicketLoss) })
}

func endsRole(task string) bool { return task == taskStop || task == taskDemote }

// ordersAfterEndings returns the mandatory orderings whose first action is a stop or demotion. It omits orderings
// within one top-level resource. The result maps each such stop or demotion to the actions that are ordered after
// it.
func (s *scheduler) ordersAfterEndings() map[heldRole][]heldRole {
	orders := map[heldRole][]heldRole{}
	for _, o := range s.orderings {
		if o.followsEnding() {
			first := heldRole{o.first, taskOf(o.firstAction, o.firstKey)}
			orders[first] = append(orders[first], heldRole{o.then, taskOf(o.thenAction, o.thenKey)})
		}
	}
	return orders
}

// followsEnding reports whether the ordering makes an action wait for a stop or demotion. Only
// a mandatory ordering between two different top-level resources counts.
func (o *ordering) followsEnding() bool {
	return o.rel.is(relOrdered) && o.rel&relMandatory != 0 && o.first != nil && o.then != nil &&
		o.first.Top(true) != o.then.Top(true) && endsRole(taskOf(o.firstAction, o.firstKey))
}

// addPrerequisites protects the prerequisites of a resource that cannot be stopped or demoted. The first argument
// identifies the blocked stop or demotion. The method finds the stops and demotions that are ordered after the blocked
// action, and blocks them too.
func (h *roleHolds) addPrerequisites(held heldRole, orders map[heldRole][]heldRole) {
	r, cause := held.rsc, h.causes[held]
	if g := r.parent; g.isVariant(status.Group) && g.Ordered {
		for _, earlier := range g.children[:slices.Index(g.children, r)] {
			h.add(earlier, held.task, cause)
		}
	}
	for x := r; x != nil; x = x.parent {
		for _, then := range orders[heldRole{x, held.task}] {
			if !endsRole(then.task) {
				continue
			}
			for _, instance := range then.rsc.instancesNeededBy(r, then.task) {
				for _, p := range instance.primitives() {
					h.add(p, then.task, cause)
				}
			}
		}
	}
}

// instancesNeededBy determines which instances of the prerequisite r a dependent primitive needs. The cluster must not
// stop or demote these instances. Normally these are the instances on the dependent's host. If the transition would
// leave fewer than clone-min instances in the needed role, the result is all instances. Without clone-min, the minimum
// is one instance.
func (r *rsc) instancesNeededBy(dependent *rsc, task string) []*rsc {
	if r.Variant < status.Clone {
		return []*rsc{r}
	}
	var local []*rsc
	remaining, ending := 0, false
	for _, instance := range r.roleHolders() {
		keeps, ends := instance.roleChangeThrough(task, (*action).interruptsUnlessBlocked)
		lacksRole := slices.ContainsFunc(instance.primitives(), func(p *rsc) bool { return !p.hasLastingRole(task) })
		if !lacksRole && instance.sharesHostWith(dependent) {
			local, keeps = append(local, instance), true
		}
		if keeps {
			remaining++
		}
		ending = ending || ends
	}
	if ending && remaining < max(1, r.cloneMin()) {
		return r.roleHolders()
	}
	return local
}

// sharesHostWith reports whether two resources are active on a common node. A resource inside a bundle counts as
// running on its container's host.
func (r *rsc) sharesHostWith(other *rsc) bool {
	return slices.ContainsFunc(r.Nodes(false), func(n *node) bool {
		return slices.ContainsFunc(other.Nodes(false), func(o *node) bool { return bundleHost(n) == bundleHost(o) })
	})
}

// bundleHost returns the host of a bundle's guest node, or n itself for any other node.
func bundleHost(n *node) *node {
	if n.IsGuest() && n.Connection.InBundle() {
		return n.Connection.Launcher.CurrentNode()
	}
	return n
}

// The enforce method marks the primitive's scheduled stops or demotions as unrunnable, and reports whether it has
// marked any action. If a promoted clone instance stays promoted as a result, the method also blocks the promotion
// of the clone's other instances.
func (held heldRole) enforce(cause *action) (changed bool) {
	r := held.rsc
	if r == cause.rsc {
		return false
	}
	for _, a := range r.findTask(held.task, nil, false) {
		if a.is(pseudo) {
			continue
		}
		if a.interruptsUnlessBlocked() {
			a.block(cause)
			changed = true
		}
		if (held.task == taskDemote || r.Is(status.DemoteFailed)) && !a.is(optional) {
			r.top().blockNewPromotions(a)
		}
	}
	return changed
}

// blockReplacements handles an anonymous clone instance whose stop is blocked. It keeps the clone's other instances
// from starting on the node where that instance is still active, and reports whether it has blocked any start.
func (held heldRole) blockReplacements(cause *action) (changed bool) {
	r := held.rsc
	if held.task != taskStop || !r.top().isAnonymousClone() {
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

// blockSuccessors enforces orderings such as "stop A, then start B" when the primitive A
// cannot be stopped or demoted. It blocks the start or promotion of B, and reports whether it
// has blocked any action.
//
// There is one exception: B is not blocked if A was going to keep its role anyway. That is the case if no stop or
// demotion of A is scheduled, and A is protected only because it is the prerequisite of a blocked resource.
func (held heldRole) blockSuccessors(cause *action, orders map[heldRole][]heldRole) (changed bool) {
	r := held.rsc
	if r != cause.rsc && !slices.ContainsFunc(r.findTask(held.task, nil, false), func(a *action) bool { return !a.is(optional) }) {
		return false
	}
	for x := r; x != nil; x = x.parent {
		for _, then := range orders[heldRole{x, held.task}] {
			if then.task != taskStart && then.task != taskPromote {
				continue
			}
			interleaved := x.Variant == status.Clone && then.rsc.Variant == status.Clone && value.True(then.rsc.Meta["interleave"])
			for _, p := range then.rsc.primitives() {
				for _, a := range p.findTask(then.task, nil, false) {
					if a.isRequired() && (!interleaved || r.activeOn(a.node)) {
						a.block(cause)
						changed = true
					}
				}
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

// block marks an action as unrunnable, records which other action is the cause, and propagates the change.
func (a *action) block(cause *action) {
	a.clearFlagDueTo(runnable, cause)
	a.s.blockDependents(a)
	a.propagate()
}
