// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// demoteBeforeStop enforces a mandatory ordering such as "start A, then promote B" when A is about to stop. It
// demotes the promoted instances of B before A stops. The instances are promoted again once A has restarted.
// Pacemaker uses the same order of actions, but demotes B only if a colocation requires the demotion.
func (s *scheduler) demoteBeforeStop(first, then *action) changedActions {
	if first.rsc == nil || then.rsc == nil || then.rsc.Top(true) == first.rsc.Top(true) || !s.c.IsRunByQuorate() {
		return 0
	}
	if task := instanceTask(first); task != taskDemote && task != taskDemoted {
		return 0
	}
	everywhere := then.removesRole()
	isLocal := canInterleave(first, then)
	return first.rsc.requireDemotions(then, func(instance *rsc) bool {
		return everywhere || then.restartsBelow(instance) || isLocal && then.endsRoleBelow(instance)
	})
}

// endsRoleBelow reports whether the action stops or demotes the last instance of a prerequisite on the host of a
// dependent.
func (a *action) endsRoleBelow(dependent *rsc) bool {
	if a.task != taskStop && a.task != taskDemote || !a.is(runnable) || a.rsc.keepsRoleBeside(a.task, dependent) {
		return false
	}
	return slices.ContainsFunc(a.rsc.roleHolders(), func(instance *rsc) bool {
		_, ends := instance.roleChange(a.task)
		return ends && instance.sharesHostWith(dependent)
	})
}

// requireDemotions demotes the affected promoted instances of a clone or bundle, and promotes them again if that is
// possible. It does nothing for other kinds of resource.
func (r *rsc) requireDemotions(cause *action, isAffected func(instance *rsc) bool) changedActions {
	clone := r
	if r.bundle != nil {
		clone = r.bundle.child
	}
	if !clone.isVariant(status.Clone) {
		return 0
	}
	var ch changedActions
	for _, instance := range clone.primitives() {
		if instance.Role != status.RolePromoted || !instance.Is(status.Managed) || !isAffected(instance) {
			continue
		}
		for _, a := range append(instance.findTask(taskDemote, nil, false), instance.findTask(taskPromote, nil, false)...) {
			if !a.is(optional) {
				continue
			}
			a.clearFlagDueTo(optional, cause)
			ch |= changedFirst
			a.require()
		}
	}
	return ch
}

// removesRole reports whether the action ends a role on all nodes. A stop does so if no instance of the resource keeps
// running. A demotion does so if no instance stays promoted. A stop that is part of a live migration is ignored.
func (a *action) removesRole() bool {
	return (a.task == taskStop || a.task == taskDemote) && a.is(runnable) && a.rsc.losesRole(a.task)
}

// restartsBelow reports whether the prerequisite of a promoted resource is interrupted on that resource's host. The
// argument "dependent" is the promoted resource. The receiver is the stop or demotion of the prerequisite, which must
// be a clone or bundle. The result is true if the transition stops or demotes the prerequisite on the dependent's host,
// and later promotes the dependent again.
func (a *action) restartsBelow(dependent *rsc) bool {
	n := dependent.soleActiveNode()
	if a.task != taskStop && a.task != taskDemote || !a.is(runnable) || a.rsc.Variant < status.Clone || n == nil {
		return false
	}
	promotions := dependent.findTask(taskPromote, n, true)
	if !slices.ContainsFunc(promotions, func(p *action) bool { return p.is(runnable) }) {
		return false
	}
	required := slices.ContainsFunc(promotions, (*action).isRequired)
	return slices.ContainsFunc(a.rsc.roleHolders(), func(instance *rsc) bool {
		_, ends := instance.roleChange(a.task)
		// If the dependent's promotion is not marked as required, check instead whether the prerequisite regains its
		// role. A necessary promotion can still be marked as optional at this point. That happens in two cases: the
		// prerequisite restarts inside its container, or the dependent runs in a container.
		return ends && instance.sharesHostWith(dependent) && (required || instance.regainsRole(a.task))
	})
}

// regainsRole reports whether an instance gets its role back on the same node during the transition. If the
// argument task is a stop, regainsRole looks for a required start. If task is a demotion, regainsRole looks for a
// required promotion.
func (r *rsc) regainsRole(task string) bool {
	return slices.ContainsFunc(r.primitives(), func(p *rsc) bool {
		return slices.ContainsFunc(p.findTask(inverse[task], p.soleActiveNode(), true), (*action).isRequired)
	})
}

// isRequired reports whether an action has to run and is able to.
func (a *action) isRequired() bool { return a.is(runnable) && !a.is(optional) }

// losesRole reports whether the scheduled actions take a role away from the resource on all nodes. The
// role is Started if the task is a stop, and Promoted if it is a demotion. An instance keeps the role
// only if all of its primitives do.
func (r *rsc) losesRole(task string) bool {
	ending := false
	for _, instance := range r.roleHolders() {
		keeps, ends := instance.roleChange(task)
		if keeps {
			return false
		}
		ending = ending || ends
	}
	return ending
}

// roleChange reports what happens to an instance's role during the transition. The role is Started if
// the task is a stop, and Promoted if it is a demotion. The first result is true if all of the
// instance's primitives have the role and keep it. The second is true if any of them loses it.
func (r *rsc) roleChange(task string) (keeps, ends bool) {
	return r.roleChangeThrough(task, (*action).interruptsResource)
}

// roleChangeThrough is like [rsc.roleChange], but considers a stop or demotion only if the function argument
// "counts" returns true for that action.
func (r *rsc) roleChangeThrough(task string, counts func(*action) bool) (keeps, ends bool) {
	keeps = true
	for _, p := range r.primitives() {
		has := len(p.ActiveOn) > 0 && (task == taskStop || p.Role == status.RolePromoted)
		loses := has && slices.ContainsFunc(p.findTask(task, nil, false), counts)
		keeps, ends = keeps && has && !loses, ends || loses
	}
	return keeps, ends
}

// restoresRoleFor reports whether the action ends a complete outage of a clone or bundle. The
// action does so if it is a start after all instances have stopped, or a promotion after all
// instances have been demoted. The argument "then" is the dependent action, which is ordered
// after the receiver. The result is false if both actions belong to the same resource.
//
// Pacemaker misses some of these outages, because it checks the prerequisite only on the
// dependent's node. Suppose that the dependent runs on node1 while the prerequisite's Promoted
// role moves from node2 to node3. Pacemaker leaves the dependent running, even though no
// instance is promoted during the move.
func (a *action) restoresRoleFor(then *action) bool {
	if a.rsc == nil || a.rsc.Variant < status.Clone || then.rsc == nil || then.rsc.Top(true) == a.rsc.Top(true) ||
		!a.s.c.IsRunByQuorate() {
		return false
	}
	switch instanceTask(a) {
	case taskStart, taskStarted:
		return a.rsc.losesRole(taskStop) || a.rsc.regainsLostRole(taskStop)
	case taskPromote, taskPromoted:
		return a.rsc.losesRole(taskDemote) || a.rsc.regainsLostRole(taskDemote)
	}
	return false
}

// isSpareFor reports whether a promoted dependent can ignore the start or promotion of its prerequisite. The receiver
// is that start or promotion. The dependent can ignore the action if it only adds further instances of the
// prerequisite. Starting or promoting a prerequisite normally forces the dependent to be promoted again. That is
// unnecessary if the prerequisite's other instances satisfy the order constraint throughout the transition. For
// compatibility, the result is always false for a CIB that comes from Pacemaker.
func (a *action) isSpareFor(promotion *action) bool {
	if promotion.task != taskPromote || promotion.rsc == nil || a.rsc == nil || a.rsc.Variant < status.Clone ||
		promotion.rsc.Top(true) == a.rsc.Top(true) || !a.s.c.IsRunByQuorate() {
		return false
	}
	task := endingTask(inverse[instanceTask(a)])
	if task == "" || !a.rsc.keepsEnoughInstances(task) {
		return false
	}
	return !promotion.needsLocalInstanceOf(a) || !slices.ContainsFunc(promotion.rsc.roleHolders(), func(instance *rsc) bool {
		return slices.ContainsFunc(instance.primitives(), func(p *rsc) bool {
			return p.Role == status.RolePromoted && !a.rsc.keepsRoleBeside(task, p)
		})
	})
}

// keepsRoleBeside reports whether an instance of r shares a host with the active primitive p and keeps its role
// throughout the transition. The role is Started if the task is a stop, and Promoted if the task is a demotion.
func (r *rsc) keepsRoleBeside(task string, p *rsc) bool {
	return slices.ContainsFunc(r.roleHolders(), func(instance *rsc) bool { return instance.keepsRole(task) && instance.sharesHostWith(p) })
}

// needsLocalInstanceOf reports whether the action requires an instance of a prerequisite on the node where the
// action runs. That is the case if the two resources are interleaved or have a mandatory colocation. The argument
// is the prerequisite's action.
func (a *action) needsLocalInstanceOf(first *action) bool {
	return canInterleave(first, a) || a.rsc.mustRunWith(first.rsc)
}

// settleCollectiveOrders re-evaluates the mandatory orderings of groups, clones and bundles until no more actions
// become required. This lets a restart propagate along a chain of orderings. The normal propagation of action flags
// misses such restarts, because it runs only when a stored flag changes. The pseudo actions of groups, clones and
// bundles compute their flags on demand instead.
func (s *scheduler) settleCollectiveOrders() {
	for before := -1; s.c.IsRunByQuorate(); {
		required := 0
		for _, a := range s.actions {
			if !a.is(optional) {
				required++
			}
		}
		if required <= before {
			return
		}
		before = required
		for _, then := range s.actions {
			s.updateCollectiveOrders(then)
			then.restartBelowMinimum()
			then.demoteBelowMinimum()
			then.demoteAfterLossOfPrerequisite()
			then.keepMemberRolesInOrder()
			then.promoteAfterRestart()
		}
	}
}

func (s *scheduler) updateCollectiveOrders(then *action) {
	found := false
	for _, in := range then.before {
		first := in.action
		if in.rel&relMandatory == 0 || first.rsc == nil || then.rsc == nil || first.rsc.Top(true) == then.rsc.Top(true) {
			continue
		}
		found = found || first.rsc.Variant != status.Primitive || then.rsc.Variant != status.Primitive
	}
	if found {
		s.update(then)
	}
}

// promoteAfterRestart promotes an instance again after an ordering has forced the instance to
// be demoted. If the receiver is the optional promotion of such an instance, it marks the
// promotion as required. It does nothing for other actions.
//
// Pacemaker leaves the instance demoted in this transition. Pacemaker therefore does not restart the dependent
// resources, and the monitor for the promoted role fails.
func (a *action) promoteAfterRestart() {
	if a.task == taskPromote && a.is(optional|runnable) && a.rsc.isVariant(status.Primitive) &&
		slices.ContainsFunc(a.rsc.findTask(taskDemote, nil, false), (*action).interruptsResource) {
		a.require()
	}
}

// require marks an optional action as required, and propagates the change.
func (a *action) require() {
	a.clear(optional)
	a.propagate()
}

// propagate is called after an action's flags have changed. It updates that action and the actions that are ordered
// after it.
func (a *action) propagate() {
	a.s.update(a)
	for _, v := range slices.Backward(a.after) {
		a.s.update(v.action)
	}
}

// interruptsResource reports whether a primitive's stop or demotion will really interrupt the service. It returns
// false if an earlier scheduling round found that the action will be blocked.
func (a *action) interruptsResource() bool { return a.interruptsUnlessBlocked() && !a.isFutile() }

// interruptsUnlessBlocked reports whether a primitive's stop or demotion is currently marked as required and
// runnable. It returns false for actions that are part of a live migration, including the final stop on the source
// node.
func (a *action) interruptsUnlessBlocked() bool {
	return a.is(runnable) && !a.is(optional) && !a.is(migratable) && a.rsc.activeOn(a.node)
}

// roleHolders returns the instances of a clone or bundle, or r itself for any other resource. Resource
// r counts as having a role if at least one of the returned resources has it.
func (r *rsc) roleHolders() []*rsc {
	switch {
	case r.bundle != nil && r.bundle.child != nil:
		return r.bundle.child.children
	case r.Variant >= status.Clone:
		return r.instances()
	}
	return []*rsc{r}
}

// primitives returns the resource itself if it is a primitive, and otherwise its primitive
// descendants. The caller must not modify the result.
func (r *rsc) primitives() []*rsc {
	if r.Variant == status.Primitive {
		return r.self[:]
	}
	var list []*rsc
	for _, child := range r.children {
		list = append(list, child.primitives()...)
	}
	return list
}

// awaitStopsAfterFailedDemotions handles instances whose demotion has failed. Such an instance may stay
// promoted until it stops. Every action that is ordered after the demotion must therefore wait for the
// stop.
//
// Pacemaker treats the instance as demoted. For compatibility, this step is skipped for a CIB that
// comes from Pacemaker.
func (s *scheduler) awaitStopsAfterFailedDemotions() {
	for _, stop := range s.actions {
		if !stop.replacesDemotion() || !s.c.IsRunByQuorate() {
			continue
		}
		for _, o := range s.orderings {
			for _, then := range o.actionsAfterDemotionOf(stop.rsc) {
				// Do not add the ordering if the stop already waits for the action "then", because the resulting
				// cycle would block the recovery forever. Such a cycle can arise from constraints such as "start
				// B, then start A, then promote B".
				s.walk++
				if !s.comesAfter(stop, then) {
					order(stop, then, o.rel&(relOrdered|relThenImpliesFirst))
					s.update(then)
				}
			}
		}
	}
}

// replacesDemotion reports whether the action is a stop that recovers an instance from a
// failed demotion. An optional stop counts only if the resource is blocked. With
// on-fail=ignore, for example, the stop is optional and the result is false.
func (a *action) replacesDemotion() bool {
	return a.task == taskStop && a.rsc != nil && a.rsc.Is(status.DemoteFailed) && (!a.is(optional) || a.rsc.Is(status.Blocked))
}

// actionsAfterDemotionOf returns the actions that this ordering delays until a clone instance has been demoted. It
// omits the actions of the instance's own clone or bundle.
func (o *ordering) actionsAfterDemotionOf(instance *rsc) []*action {
	if o.first == nil || o.first != instance && !instance.hasAncestor(o.first) || !o.rel.is(relOrdered) {
		return nil
	}
	switch task := taskOf(o.firstAction, o.firstKey); {
	case task != taskDemote && task != taskDemoted, o.then != nil && o.then.Top(true) == instance.Top(true):
		return nil
	case o.thenAction != nil:
		return []*action{o.thenAction}
	case o.then != nil:
		return o.then.findByTask(o.thenKey)
	}
	return nil
}

// comesAfter reports whether one action in the graph waits for another, directly or indirectly. Unlike
// [scheduler.waitsFor], it also considers paths through migration actions. The caller has to increment s.walk
// first.
func (s *scheduler) comesAfter(a, other *action) bool {
	if a == other || a.walk == s.walk {
		return a == other
	}
	a.walk = s.walk
	return slices.ContainsFunc(a.before, func(in *orderingEdge) bool {
		return in.rel != 0 && in.action.belongsInGraph() && s.comesAfter(in.action, other)
	})
}
