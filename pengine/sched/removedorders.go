// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles resources that were removed from the configuration while running. It makes them stop in the right
// order. Their constraints are gone, so the orderings come from the operation history instead; see recordedorders.go.
// Pacemaker stops such resources in any order.

// formerOrderState holds the data for writing orderings into the operation history, and for
// applying those orderings after a resource has been removed from the configuration.
type formerOrderState struct {
	configured endingOrders
	removed    map[string]bool          // the names of the removed primitives that are still active
	orders     map[*rsc][]recordedOrder // cache for formerOrders
	params     map[*rsc]string          // cache for prerequisitesParam
}

// activeRemovedNames returns the names of the removed primitives that are still active.
func (s *scheduler) activeRemovedNames() map[string]bool {
	names := map[string]bool{}
	for _, r := range s.rscs {
		// Check only top-level resources. A surplus instance of a configured clone is also
		// marked as removed, but the clone's constraints still apply to it.
		if !r.Is(status.Removed) {
			continue
		}
		for _, p := range r.primitives() {
			if len(p.ActiveOn) > 0 {
				names[p.plainName()] = true
			}
		}
	}
	return names
}

// formerOrders returns those orderings from a primitive's operation history that involve a
// removed resource. The removed resource can be the primitive itself or its prerequisite. The
// configuration no longer contains these orderings.
func (s *scheduler) formerOrders(r *rsc) []recordedOrder {
	f := &s.former
	orders, ok := f.orders[r]
	if ok || len(f.removed) == 0 {
		return orders
	}
	for _, n := range r.ActiveOn {
		for _, o := range r.recordedOrders(n) {
			if (f.removed[o.then.name] || f.removed[r.plainName()]) && !slices.Contains(orders, o) {
				orders = append(orders, o)
			}
		}
	}
	f.orders[r] = orders
	return orders
}

// keepFormerOrders applies the recorded orderings between a prerequisite and a dependent when
// either of them has been removed from the configuration. The prerequisite's stop, demotion or
// migration then waits for the dependent. keepFormerOrders adds no actions, and skips any
// ordering that would create a cycle. To detect all cycles, it must run after every other
// stage that adds orderings.
func (s *scheduler) keepFormerOrders() {
	if !s.c.IsRunByQuorate() {
		return
	}
	s.former = formerOrderState{
		configured: s.findEndingOrders(), removed: s.activeRemovedNames(),
		orders: map[*rsc][]recordedOrder{}, params: map[*rsc]string{},
	}
	if len(s.former.removed) == 0 {
		return
	}
	// Create the clones' notifications first, because an ordering cycle can pass through a notification.
	s.completeClones()
	tasks, planned := s.plannedEndings()
	successors := map[namedTask][]namedTask{}
	for _, t := range tasks {
		for _, a := range planned[t] {
			for _, o := range s.formerOrders(a.rsc) {
				if o.first == a.task && len(planned[o.then]) > 0 && !slices.Contains(successors[t], o.then) {
					successors[t] = append(successors[t], o.then)
				}
			}
		}
	}
	for _, t := range tasks {
		// Skip redundant orderings: if A precedes B and B precedes C, do not also order A
		// before C. Otherwise, the graph for a cloned group would be very large.
		implied := map[namedTask]bool{}
		var later []*action
		for _, then := range successors[t] {
			if implied[then] {
				continue
			}
			later = append(later, planned[then]...)
			for _, next := range successors[then] {
				implied[next] = true
			}
		}
		s.holdUntilAll(planned[t], later)
	}
	s.awaitStopsInsteadOfDemotions(tasks, planned)
}

// awaitStopsInsteadOfDemotions handles a resource that is stopped without being demoted first. The operation history
// lists the actions that must wait for the resource's demotion. The method makes those actions wait for the resource's
// stop instead. The wait is needed because the resource may be in the middle of a promotion that the scheduler cannot
// see. These orderings can contradict the other recorded orderings, so they are added last.
func (s *scheduler) awaitStopsInsteadOfDemotions(tasks []namedTask, planned map[namedTask][]*action) {
	for _, t := range tasks {
		if t.task != taskStop || len(planned[namedTask{t.name, taskDemote}]) > 0 {
			continue
		}
		var later []*action
		seen := map[namedTask]bool{}
		for _, a := range planned[t] {
			for _, o := range s.formerOrders(a.rsc) {
				if o.first == taskDemote && !seen[o.then] {
					seen[o.then] = true
					later = append(later, planned[o.then]...)
				}
			}
		}
		s.holdUntilAll(planned[t], later)
	}
}

// plannedEndings collects the stops and demotions in the graph. A migration counts as a stop.
// The result "planned" groups the actions by primitive and task, and "tasks" lists the keys of
// that map in a fixed order.
func (s *scheduler) plannedEndings() (tasks []namedTask, planned map[namedTask][]*action) {
	planned = map[namedTask][]*action{}
	for _, a := range s.actions {
		isEnding := a.task == taskStop || a.task == taskDemote || a.task == taskMigrateTo
		if !isEnding || !a.rsc.isVariant(status.Primitive) || !a.belongsInGraph() {
			continue
		}
		t := namedTask{a.rsc.plainName(), migrationAsStop(a.task)}
		if planned[t] == nil {
			tasks = append(tasks, t)
		}
		planned[t] = append(planned[t], a)
	}
	return tasks, planned
}

// holdUntilAll makes each action in "later" wait for all actions in "first". To avoid a cycle, it skips an action in
// "later" if an action in "first" already waits for that action.
func (s *scheduler) holdUntilAll(first, later []*action) {
	if len(later) == 0 {
		return
	}
	// Collect all predecessors of the actions in "first". A search for nil never finds a match, so dependsOn visits
	// every predecessor and adds it to the map.
	earlier := map[*action]bool{}
	for _, a := range first {
		s.dependsOn(a, nil, earlier)
	}
	for _, then := range later {
		if earlier[then] {
			continue
		}
		for _, a := range first {
			order(a, then, relOrdered)
		}
	}
}

// completeClones creates the notifications of all clones, including those in bundles.
func (s *scheduler) completeClones() {
	for _, r := range s.rscs {
		if r.bundle != nil && r.bundle.child != nil {
			r.bundle.recordFinalHosts()
			r = r.bundle.child
		}
		if c, ok := r.v.(clone); ok {
			c.completeActions()
		}
	}
}
