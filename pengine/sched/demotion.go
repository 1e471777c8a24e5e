// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// demoteBeforeStop applies the inverse of a mandatory order such as "start A, then promote B".
// If A is about to stop, B's promoted instances are demoted first, and are promoted again
// once A has restarted. Pacemaker differs: it orders B's demotion before A's stop, but
// schedules the demotion only if a colocation requires it.
func (s *scheduler) demoteBeforeStop(first, then *action) changedActions {
	clone := first.rsc
	if clone.bundle != nil {
		clone = clone.bundle.child
	}
	if !clone.isVariant(status.Clone) || instanceTask(first) != taskDemote && instanceTask(first) != taskDemoted {
		return 0
	}
	if then.rsc == nil || then.rsc.Top(true) == clone.Top(true) || !then.removesRole() || !s.c.IsRunByQuorate() {
		return 0
	}
	var ch changedActions
	for _, instance := range clone.primitives() {
		if instance.Role != status.RolePromoted || !instance.Is(status.Managed) {
			continue
		}
		for _, a := range append(instance.findTask(taskDemote, nil, false), instance.findTask(taskPromote, nil, false)...) {
			if !a.is(optional) {
				continue
			}
			a.clearFlagDueTo(optional, then)
			ch |= changedFirst
			s.update(a)
			for _, v := range slices.Backward(a.after) {
				s.update(v.action)
			}
		}
	}
	return ch
}

// removesRole reports whether a stop or demote action leaves dependent resources without the role
// that they need. It returns false for all other actions and for a live migration. It also returns
// false if a clone keeps at least one instance in the role.
func (a *action) removesRole() bool {
	if a.task != taskStop && a.task != taskDemote || a.is(migratable) || !a.is(runnable) {
		return false
	}
	ending, staying := false, false
	for _, r := range a.rsc.primitives() {
		if len(r.ActiveOn) == 0 || a.task == taskDemote && r.Role != status.RolePromoted {
			continue
		}
		ends := slices.ContainsFunc(r.findTask(a.task, nil, false), func(own *action) bool {
			return !own.is(optional) && !own.is(migratable) && own.is(runnable)
		})
		ending, staying = ending || ends, staying || !ends
	}
	return ending && (!staying || a.rsc.Variant < status.Clone)
}

// primitives returns the resource itself if it is a primitive, and otherwise its primitive
// descendants.
func (r *rsc) primitives() []*rsc {
	if r.Variant == status.Primitive {
		return []*rsc{r}
	}
	var list []*rsc
	for _, child := range r.children {
		list = append(list, child.primitives()...)
	}
	return list
}

// awaitStopsAfterFailedDemotions makes everything that is ordered after an instance's demotion wait
// for the instance's stop if the demotion has failed. Only the stop can then end the promoted role.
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
				// Other constraints may require the opposite order, as in "start B, then start A, then
				// promote B". Waiting would then block the recovery forever.
				s.walk++
				if !s.comesAfter(stop, then) {
					order(stop, then, o.rel&(relOrdered|relThenImpliesFirst))
					s.update(then)
				}
			}
		}
	}
}

// replacesDemotion reports whether an action is the required or blocked stop of an instance whose
// demotion has failed. With on-fail=ignore, the stop is neither.
func (a *action) replacesDemotion() bool {
	return a.task == taskStop && a.rsc != nil && a.rsc.Is(status.DemoteFailed) && (!a.is(optional) || a.rsc.Is(status.Blocked))
}

// actionsAfterDemotionOf returns the actions outside an instance's clone or bundle that the
// ordering puts after the demotion of that instance.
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

// comesAfter reports whether an action directly or indirectly waits for another one in the graph.
// Unlike [scheduler.waitsFor], it follows migrations too. The caller has to increment s.walk first.
func (s *scheduler) comesAfter(a, other *action) bool {
	if a == other || a.walk == s.walk {
		return a == other
	}
	a.walk = s.walk
	return slices.ContainsFunc(a.before, func(in *orderingEdge) bool {
		return in.rel != 0 && in.action.belongsInGraph() && s.comesAfter(in.action, other)
	})
}
