// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// This file computes which resources must stop or be demoted after a given resource. Each
// operation stores that list in its history entry; see [status.PrerequisitesParam]. If a
// resource and its constraints are later removed from the configuration, removedorders.go uses
// the stored list to stop the resources in the right order.

// maxRecordedOrders limits the number of orders that one history entry records. A longer chain
// of resources still stops in the right order, because each resource in the chain records its
// nearest prerequisites.
const maxRecordedOrders = 64

// A namedTask identifies a task of a primitive, such as the stop of "db", regardless of the
// node. For a clone instance, the name is the ID without the instance number.
type namedTask struct{ name, task string }

// A recordedOrder is an ordering that is stored in a resource's operation history. It says that the task "first" of
// that resource must run before the task "then" of another primitive.
type recordedOrder struct {
	first string
	then  namedTask
}

func (o recordedOrder) String() string { return o.first + "/" + o.then.name + "/" + o.then.task }

// recordedOrders returns the orderings that are stored in the history entry of the primitive's
// last operation on node n.
func (r *rsc) recordedOrders(n *node) []recordedOrder {
	var orders []recordedOrder
	for _, entry := range status.Prerequisites(r.s.c.LastOperation(r.Resource, n)) {
		if parts := strings.Split(entry, "/"); len(parts) == 3 {
			orders = append(orders, recordedOrder{parts[0], namedTask{parts[1], parts[2]}})
		}
	}
	return orders
}

// plainName returns a primitive's ID without an instance number.
func (r *rsc) plainName() string { return status.StripInstance(r.ID) }

// An ending is the stop or demotion of a primitive, group, clone or bundle.
type ending struct {
	rsc  *rsc
	task string
}

// endingOrders holds the configured orderings between stop and demote actions. It maps each such action to its direct
// successors.
type endingOrders map[ending][]ending

// findEndingOrders collects the orderings between the stops and demotions of different
// resources. It includes optional orderings, because the implicit orderings between group
// members are optional.
func (s *scheduler) findEndingOrders() endingOrders {
	endingOf := func(r *rsc, a *action, key string) (ending, bool) {
		switch taskOf(a, key) {
		case taskStop, taskStopped:
			return ending{r, taskStop}, true
		case taskDemote, taskDemoted:
			return ending{r, taskDemote}, true
		}
		return ending{}, false
	}
	orders := endingOrders{}
	for _, o := range s.orderings {
		if o.first == nil || o.then == nil || o.first == o.then || o.rel.is(relSerialize) ||
			o.first.hasAncestor(o.then) || o.then.hasAncestor(o.first) {
			continue
		}
		if o.first.parent == o.then.parent && o.first.parent.isVariant(status.Clone) {
			// Skip orderings between the instances of one clone. The history records orderings without instance
			// numbers, so it cannot express them.
			continue
		}
		first, ok1 := endingOf(o.first, o.firstAction, o.firstKey)
		then, ok2 := endingOf(o.then, o.thenAction, o.thenKey)
		if ok1 && ok2 {
			orders[first] = append(orders[first], then)
		}
	}
	return orders
}

// The "after" method returns the stops and demotions of primitives that are ordered after "first", directly or
// indirectly. The nearest ones come first in the result, which has at most maxRecordedOrders entries.
func (orders endingOrders) after(first ending) []namedTask {
	var list []namedTask
	seen := map[ending]bool{first: true}
	todo := []ending{first}
	var add func(e ending)
	add = func(e ending) {
		if seen[e] || len(list) == maxRecordedOrders {
			return
		}
		seen[e] = true
		for _, k := range slices.Backward(e.rsc.children) { // The last member of a group stops first.
			add(ending{k, e.task})
		}
		if e.rsc.Variant != status.Primitive {
			return
		}
		todo = append(todo, e)
		if t := (namedTask{e.rsc.plainName(), e.task}); t.name != first.rsc.plainName() && !slices.Contains(list, t) {
			list = append(list, t)
		}
	}
	for ; len(todo) > 0 && len(list) < maxRecordedOrders; todo = todo[1:] {
		e := todo[0]
		for r := e.rsc; r != nil; r = r.parent {
			for _, then := range orders[ending{r, e.task}] {
				add(then)
			}
		}
	}
	return list
}

// prerequisitesParam returns the value of [status.PrerequisitesParam] for the operations of a primitive. The value
// lists the configured orderings. It also lists the orderings that involve removed resources. Those orderings exist
// only in the primitive's latest history entry. A pending stop overwrites that entry, so the stop must record those
// orderings again.
func (s *scheduler) prerequisitesParam(r *rsc) string {
	if value, ok := s.former.params[r]; ok {
		return value
	}
	former := s.formerOrders(r)
	orders := slices.Clone(former)
	for _, task := range []string{taskStop, taskDemote} {
		if task == taskDemote && !r.top().Is(status.Promotable) && !r.InBundle() {
			continue
		}
		for _, then := range s.former.configured.after(ending{r, task}) {
			if o := (recordedOrder{task, then}); !slices.Contains(former, o) {
				orders = append(orders, o)
			}
		}
	}
	var entries []string
	for _, o := range orders[:min(len(orders), maxRecordedOrders)] {
		entries = append(entries, o.String())
	}
	value := strings.Join(entries, " ")
	s.former.params[r] = value
	return value
}
