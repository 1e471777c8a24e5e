// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// orderKind is the kind attribute of an ordering constraint.
type orderKind int

const (
	kindOptional orderKind = iota
	kindMandatory
	kindSerialize
)

type symmetry int

const (
	asymmetricOrder symmetry = iota
	symmetricOrder
	inverseOrder
)

var inverse = map[string]string{
	taskStart: taskStop, taskStop: taskStart, taskPromote: taskDemote, taskDemote: taskPromote,
	taskPromoted: taskDemoted, taskDemoted: taskPromoted, taskStarted: taskStopped, taskStopped: taskStarted,
}

func (s *scheduler) orderKind(e *etree.Element) orderKind {
	kind, has := document.Lookup(e, "kind")
	if !has {
		if v, has := document.Lookup(e, "score"); has {
			if n, _ := s.c.ParseScore(v, 0); n == 0 {
				return kindOptional
			}
		}
		return kindMandatory
	}
	switch kind {
	case "Mandatory":
	case "Optional":
		return kindOptional
	case "Serialize":
		return kindSerialize
	default:
		s.errorf("resetting 'kind' for constraint " + document.ID(e) + " to 'Mandatory' because '" + kind + "' is not valid")
	}
	return kindMandatory
}

func (s *scheduler) symmetry(e *etree.Element, kind orderKind, inherited optionalAttr) symmetry {
	if _, has := document.Lookup(e, "kind"); has {
		kind = s.orderKind(e)
	} else if _, has := document.Lookup(e, "score"); has {
		kind = s.orderKind(e)
	}
	symmetric, set := boolAttr(e, "symmetrical")
	if !set && inherited.has {
		symmetric, set = value.True(inherited.value), true
	}
	switch {
	case set && symmetric && kind != kindSerialize:
		return symmetricOrder
	case set, kind == kindSerialize:
		return asymmetricOrder
	}
	return symmetricOrder
}

func orderRelation(kind orderKind, first string, sym symmetry) relation {
	switch kind {
	case kindOptional:
		return relOrdered
	case kindSerialize:
		return relSerialize
	}
	rel := relOrdered
	switch sym {
	case asymmetricOrder:
		rel |= relAsymmetric
	case symmetricOrder:
		rel |= relFirstImpliesThen
		switch first {
		case taskStart, taskStarted, taskPromote, taskPromoted:
			rel |= relUnrunnableFirstBlocks
		}
	case inverseOrder:
		rel |= relThenImpliesFirst | relThenDemotesFirst
	}
	return rel
}

// unpackOrder parses an rsc_order element.
func (s *scheduler) unpackOrder(e *etree.Element) {
	inherited, has := document.Lookup(e, "symmetrical")
	kind := s.orderKind(e)
	sym := s.symmetry(e, kind, optionalAttr{})
	x, ok := s.expandBinaryTags(e, "first", "then", "first-action", "then-action", "action")
	if !ok {
		return
	}
	if x == nil {
		x = e
	}
	var last *etree.Element
	for set := range document.Children(x, "resource_set") {
		if !s.orderSet(set, kind, optionalAttr{inherited, has}) {
			return
		}
		if last != nil {
			if !s.orderSets(document.ID(x), last, set, kind, sym) ||
				sym == symmetricOrder && !s.orderSets(document.ID(x), set, last, kind, inverseOrder) {
				return
			}
		}
		last = set
	}
	if last == nil {
		s.orderTwo(x, kind, sym)
	}
}

func (s *scheduler) orderTwo(e *etree.Element, kind orderKind, sym symmetry) {
	first, then := s.resource(document.Get(e, "first")), s.resource(document.Get(e, "then"))
	if first == nil || then == nil {
		s.errorf("ignoring constraint '" + document.ID(e) + "' because it refers to a resource that does not exist")
		return
	}
	firstTask := document.Get(e, "first-action")
	if firstTask == "" {
		firstTask = taskStart
	}
	thenTask := document.Get(e, "then-action")
	if thenTask == "" {
		thenTask = firstTask
	}
	rel := orderRelation(kind, firstTask, sym)
	if least := first.minRunnableInstances(e); least > 0 {
		s.orderAfterMinInstances(document.ID(e), first, firstTask, then, thenTask, rel, least)
		s.minimumOrders = append(s.minimumOrders, minimumOrder{first, then, firstTask, thenTask, rel})
	} else {
		orderByConstraint(first, firstTask, then, thenTask, rel)
	}
	if sym == symmetricOrder && inverse[firstTask] != "" && inverse[thenTask] != "" {
		orderByConstraint(then, inverse[thenTask], first, inverse[firstTask],
			orderRelation(kind, inverse[firstTask], inverseOrder))
	}
}

// orderSet orders the members of a resource set.
func (s *scheduler) orderSet(set *etree.Element, parent orderKind, inherited optionalAttr) bool {
	kind := parent
	if _, has := document.Lookup(set, "kind"); has {
		kind = s.orderKind(set)
	}
	task := document.Get(set, "action")
	if task == "" {
		task = taskStart
	}
	sequential := true
	if v, has := document.Lookup(set, "sequential"); has {
		sequential = value.True(v)
	}
	sym := s.symmetry(set, parent, inherited)
	rel := orderRelation(kind, task, sym)
	list, ok := s.setMembers(set)
	if !ok {
		return false
	}
	if len(list) == 1 {
		return true
	}
	for i, r := range list {
		if kind == kindSerialize {
			for _, then := range list[i+1:] {
				s.addOrdering(ordering{first: r, firstKey: r.key(task), then: then, thenKey: then.key(task), rel: rel})
			}
		} else if sequential && i > 0 {
			s.orderSetMembers(list[i-1], task, r, task, rel)
		}
	}
	if sym == asymmetricOrder || !sequential {
		return true
	}
	task = inverse[task]
	rel = orderRelation(kind, task, inverseOrder)
	for i := 1; i < len(list); i++ {
		orderByConstraint(list[i], task, list[i-1], task, rel)
	}
	return true
}

// requiresAll reports whether all members of a set have to complete the task before the next set can proceed.
func requiresAll(set *etree.Element, task string) bool {
	all, given := boolAttr(set, "require-all")
	return all || !given || task == taskStop || task == taskDemote
}

// orderSets orders one resource set before another.
func (s *scheduler) orderSets(id string, set1, set2 *etree.Element, kind orderKind, sym symmetry) bool {
	task1, task2 := document.Get(set1, "action"), document.Get(set2, "action")
	if task1 == "" {
		task1 = taskStart
	}
	if task2 == "" {
		task2 = taskStart
	}
	if sym == inverseOrder {
		task1, task2 = inverse[task1], inverse[task2]
	}
	rel := orderRelation(kind, task1, sym)
	if sym == inverseOrder && !requiresAll(set2, inverse[task2]) {
		rel &^= relThenDemotesFirst // one prerequisite is enough, so leave any demotion to [action.demoteBelowMinimum]
	}
	list1, ok1 := s.setMembers(set1)
	list2, ok2 := s.setMembers(set2)
	if !ok1 || !ok2 {
		return false
	}
	if !requiresAll(set1, task1) {
		any := s.pseudoAction("one-or-more:" + document.ID(set1))
		any.minRunnable = 1
		for _, r := range list1 {
			if r.needsMinimumFor(task1, rel) {
				s.c.Warnings = appendNew(s.c.Warnings, "constraint "+id+" ignores the clone-min of "+r.ID+
					", because the resource set has require-all=false; use a separate order constraint for that clone")
			}
			s.addOrdering(ordering{
				first:      r,
				firstKey:   r.key(task1),
				thenAction: any,
				rel:        relMinRunnable | relFirstImpliesThenGraphed,
			})
		}
		for _, r := range list2 {
			any.orderBefore(r, task2, rel)
		}
		return true
	}
	if v, _ := boolAttr(set1, "sequential"); v && len(list1) > 0 {
		if sym == inverseOrder {
			list1 = list1[:1]
		} else {
			list1 = list1[len(list1)-1:]
		}
	}
	if v, _ := boolAttr(set2, "sequential"); v && len(list2) > 0 {
		if sym == inverseOrder {
			list2 = list2[len(list2)-1:]
		} else {
			list2 = list2[:1]
		}
	}
	for _, a := range list1 {
		for _, b := range list2 {
			s.orderSetMembers(a, task1, b, task2, rel)
		}
	}
	return true
}
