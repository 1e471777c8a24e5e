// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps the order of resources that were removed from the configuration while they were running. It relies
// on the orders that the history records; see recordedorders.go. Pacemaker stops such resources in any order.

// formerOrderState holds what the scheduler needs to record orders and to apply the recorded ones.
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
		// A surplus instance of a configured clone is marked as removed too, but keeps the clone's constraints.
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

// formerOrders returns the recorded orders of a primitive's stop and demotion that the configuration can no longer
// express, because one of the two resources has been removed.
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

// keepFormerOrders makes a prerequisite wait for its former dependents before it stops, is demoted or migrates, if
// either resource has been removed. It only orders actions that are planned anyway, and creates no cycle. It must
// therefore follow all other stages that add orderings.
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
	s.completeClones() // A cycle can pass through notifications.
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
		// Skip the orders that others imply. A cloned group would otherwise need a very large graph.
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

// awaitStopsInsteadOfDemotions applies the former orders of a demotion to the stop, if no demotion is planned. The
// resource may be in the middle of a promotion, which the scheduler does not see. These orders can contradict the
// others, so they come last.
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

// plannedEndings returns the stops and demotions in the graph, grouped by primitive and task, and the keys of that map.
// A migration counts as a stop.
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

// holdUntilAll makes each later action wait for all of the first actions, unless one of those waits for it.
func (s *scheduler) holdUntilAll(first, later []*action) {
	if len(later) == 0 {
		return
	}
	// A search for an action that does not exist marks everything that it has visited.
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
