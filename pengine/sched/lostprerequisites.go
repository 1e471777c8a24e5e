// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// stopDependentsOfLostPrerequisites makes the start or promotion of a prerequisite wait until its dependents have
// stopped or been demoted. Normally this order is implied: the dependents stop, then the prerequisite stops, and
// then the prerequisite starts. The middle step is missing if a fencing or a cleanup has erased the prerequisite's
// history.
//
// Without the explicit ordering, the prerequisite could start first. If the transition were then aborted, the next
// scheduler run would see all constraints satisfied, and would never restart the remaining dependents.
//
// For compatibility, the ordering is omitted for a CIB that comes from Pacemaker.
func (s *scheduler) stopDependentsOfLostPrerequisites() {
	if !s.c.IsRunByQuorate() {
		return
	}
	for _, o := range s.orderings {
		// Consider only orderings of the form "stop the dependent, then stop the
		// prerequisite". The scheduler creates one as the inverse of each symmetrical
		// mandatory order.
		dependent, prerequisite := o.first, o.then
		if !o.rel.is(relThenImpliesFirst) || dependent == nil || prerequisite == nil || o.firstAction != nil || o.thenAction != nil {
			continue
		}
		ownTask, task := endingTask(taskOf(nil, o.firstKey)), endingTask(taskOf(nil, o.thenKey))
		if ownTask == "" || task == "" || dependent.Top(true) == prerequisite.Top(true) {
			continue
		}
		gains := slices.DeleteFunc(prerequisite.gainsOfRole(task), func(a *action) bool { return !a.belongsInGraph() })
		if len(gains) > 0 {
			s.holdGains(dependent, ownTask, gains, prerequisite.keepsEnoughInstances(task))
		}
	}
}

// holdGains delays the start or promotion of a prerequisite until a dependent has stopped or been demoted. The argument
// "gains" lists the prerequisite's start or promote actions. If staysAvailable is true, the prerequisite keeps running
// on other nodes. Each start or promotion then waits only for the dependent's actions on the same host, which is enough
// for interleaved clones.
func (s *scheduler) holdGains(dependent *rsc, task string, gains []*action, staysAvailable bool) {
	for _, p := range dependent.primitives() {
		for _, end := range p.findTask(task, nil, false) {
			if end.is(pseudo) || !end.belongsInGraph() || !end.interruptsResource() {
				continue
			}
			// The dependent's stop or demotion waits for these actions. Making one of them wait for the stop or
			// demotion would form a cycle.
			earlier := s.predecessors(end)
			for _, gain := range gains {
				if !earlier[gain] && !gain.is(pseudo) && (!staysAvailable || end.isOnHostOf(gain)) {
					order(end, gain, relOrdered)
				}
			}
		}
	}
}

// isOnHostOf reports whether a stop or demotion runs on the same machine as a start or promotion. An action inside a bundle's
// replica counts as running on the replica's host.
func (a *action) isOnHostOf(gain *action) bool {
	return a.node != nil && gain.node != nil && bundleHost(a.node) == a.s.plannedBundleHost(gain.node)
}

// endingTask maps taskStop and taskStopped to taskStop, and maps taskDemote and taskDemoted to taskDemote. It
// returns "" for any other task.
func endingTask(task string) string {
	switch task {
	case taskStop, taskStopped:
		return taskStop
	case taskDemote, taskDemoted:
		return taskDemote
	}
	return ""
}

// gainsOfRole returns the planned actions that newly start or promote the resource's primitives. The argument "task"
// names the opposite of the wanted action. For taskStop, gainsOfRole returns the start actions of inactive primitives.
// For taskDemote, it returns the promote actions of unpromoted primitives.
func (r *rsc) gainsOfRole(task string) (gains []*action) {
	for _, instance := range r.roleHolders() {
		for _, p := range instance.primitives() {
			if len(p.ActiveOn) == 0 || task == taskDemote && p.Role != status.RolePromoted {
				gains = append(gains, p.findTask(inverse[task], nil, false)...)
			}
		}
	}
	return slices.DeleteFunc(gains, func(a *action) bool { return !a.isRequired() || a.isFutile() })
}

// lacksRole reports whether no instance of the resource keeps a role throughout the transition. The role is Started if
// the task is a stop, and Promoted if the task is a demotion. Unlike [rsc.losesRole], lacksRole needs no stop or
// demotion as evidence, so it also works after an instance's history has been erased.
func (r *rsc) lacksRole(task string) bool {
	return !slices.ContainsFunc(r.roleHolders(), func(instance *rsc) bool {
		keeps, _ := instance.roleChange(task)
		return keeps
	})
}

// regainsLostRole reports whether a resource is started or promoted again after a complete outage. Two conditions must
// hold. First, no instance keeps the role throughout the transition (see [rsc.lacksRole]). Second, the transition gives
// the role to an instance that does not have it yet.
func (r *rsc) regainsLostRole(task string) bool {
	return r.lacksRole(task) && len(r.gainsOfRole(task)) > 0
}

// hidesRestart reports whether a migrate_from would replace a restart that a mandatory order requires. That is the case
// if a prerequisite has been lost and comes back. Such a prerequisite has no stop that could cancel the migration.
// Connections are exempt, because migrating a connection opens a new one.
func (a *action) hidesRestart() bool {
	for r := a.rsc; r != nil && !a.rsc.Is(status.IsConnection); r = r.parent {
		for _, start := range r.findTask(taskStart, nil, false) {
			if slices.ContainsFunc(start.before, func(in *orderingEdge) bool {
				return in.rel.is(relFirstImpliesThen) && in.action.endsOutageBelow(start, a)
			}) {
				return true
			}
		}
	}
	return false
}

// endsOutageBelow reports whether the action restores a prerequisite that a migrating resource has been running without.
// The argument "start" is the ordered start of that resource or of its parent, and "from" is the migrate_from.
func (a *action) endsOutageBelow(start, from *action) bool {
	if a.minRunnable > 0 {
		return a.fallsBelowMinimum()
	}
	first, r := a.rsc, start.rsc
	if first == nil || from.node.IsGuest() && from.node.Connection.Launcher == first.Resource {
		return false // The container of the target has to start first, but the running resource has not needed it.
	}
	isEarlierMember := first != r && first.parent == r.parent && r.parent.isVariant(status.Group)
	task := endingTask(inverse[instanceTask(a)])
	if task == "" || !isEarlierMember && first.Top(true) == r.Top(true) {
		return false
	}
	source := cmp.Or(from.rsc.MigrationSource, from.rsc.CurrentNode())
	return first.regainsLostRole(task) || start.needsLocalInstanceOf(a) && first.gainsRoleOn(task, source)
}

// gainsRoleOn reports whether the transition newly starts or promotes the resource on the host of a node. The argument
// "task" is as for [rsc.gainsOfRole].
func (r *rsc) gainsRoleOn(task string, n *node) bool {
	return slices.ContainsFunc(r.gainsOfRole(task), func(gain *action) bool {
		return gain.node != nil && r.s.plannedBundleHost(gain.node) == bundleHost(n)
	})
}

// regainsRoleBelow reports whether a promoted dependent has to be promoted again because its prerequisite r comes
// back. Two conditions must hold. First, the transition starts or promotes r on the dependent's host. Second, the
// promotion of the dependent is marked as required.
func (r *rsc) regainsRoleBelow(task string, dependent *rsc) bool {
	n := dependent.soleActiveNode()
	return n != nil && slices.ContainsFunc(dependent.findTask(taskPromote, n, true), (*action).isRequired) && r.gainsRoleOn(task, n)
}

// demoteAfterLossOfPrerequisite enforces a mandatory order such as "start A, then promote B" by demoting resource B if
// resource A has been lost. The receiver is B's promotion. Resource A counts as lost if it is down on all nodes. If A
// and B are interleaved or colocated, A also counts as lost if it is down on the node where B is promoted.
//
// This method is needed because a lost prerequisite might have no stop action. If A does have a stop action,
// [scheduler.demoteBeforeStop] demotes B.
func (a *action) demoteAfterLossOfPrerequisite() {
	if a.task != taskPromote || a.rsc == nil {
		return
	}
	for _, in := range a.before {
		first := in.action.rsc
		if !in.rel.is(relFirstImpliesThen) || first == nil || first.Top(true) == a.rsc.Top(true) {
			continue
		}
		if task := endingTask(inverse[instanceTask(in.action)]); task != "" {
			everywhere, isLocal := first.lacksRole(task), a.needsLocalInstanceOf(in.action)
			isInterleaved := canInterleave(in.action, a)
			a.rsc.requireDemotions(in.action, func(instance *rsc) bool {
				return everywhere || isLocal && first.regainsRoleBelow(task, instance) ||
					isInterleaved && !first.keepsRoleBeside(task, instance)
			})
		}
	}
}

// mustRunWith reports whether r has a mandatory colocation with the resource "other". The two
// resources are compared by their top-level ancestors.
func (r *rsc) mustRunWith(other *rsc) bool {
	return slices.ContainsFunc(r.s.of[r.Top(true)].thisWith, func(c *colocation) bool {
		return c.score >= infinity && c.primary.Top(true) == other.Top(true)
	})
}

// keepsEnoughInstances reports whether at least clone-min instances keep their role throughout
// the transition. Without clone-min, one instance is enough.
func (r *rsc) keepsEnoughInstances(task string) bool {
	keeping := 0
	for _, instance := range r.roleHolders() {
		if instance.keepsRole(task) {
			keeping++
		}
	}
	return keeping >= max(1, r.cloneMin())
}
