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
