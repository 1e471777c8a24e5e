// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// This file creates the orderings for clone-min and require-all=false. Such a constraint is implemented with a
// pseudo action between the prerequisites and the dependent. The pseudo action is runnable if enough of the
// prerequisites' actions are runnable.

// A minimumOrder is an order constraint that requires only a minimum number of instances of its "first" resource.
// It does not represent constraints that use resource sets.
type minimumOrder struct {
	first, then         *rsc
	firstTask, thenTask string
	rel                 relation
}

// minRunnableInstances returns the clone-min value for an ordering, which is the number of clone
// instances that must be runnable. It returns 0 if the ordering applies to the clone as a whole.
func (r *rsc) minRunnableInstances(e *etree.Element) int {
	if r.Variant != status.Clone {
		return 0
	}
	if _, has := r.Meta["clone-min"]; has {
		return r.cloneMin()
	}
	if all, set := boolAttr(e, "require-all"); set && !all {
		return 1
	}
	return 0
}

func (s *scheduler) orderAfterMinInstances(
	id string, first *rsc, firstTask string, then *rsc, thenTask string, rel relation, least int,
) {
	met := s.pseudoAction("clone-one-or-more:" + id)
	met.minRunnable = least
	if firstTask == taskPromote && first.Is(status.Promotable) && least > first.PromotedMax && s.c.IsRunByQuorate() {
		s.c.Warnings = appendNew(s.c.Warnings, "constraint "+id+" can never be met: "+
			"it waits until clone-min instances of "+first.ID+" are promoted, but promoted-max is less than clone-min; lower clone-min")
	}
	for _, k := range first.children {
		s.addOrdering(ordering{
			first:      k,
			firstKey:   k.key(firstTask),
			thenAction: met,
			rel:        relMinRunnable | relFirstImpliesThenGraphed,
		})
	}
	met.orderBefore(then, thenTask, rel)
}

// orderBefore orders the receiver, which is the pseudo action for clone-min or require-all=false, before a task of
// the resource "then". It also orders the receiver before any live migration that replaces that task.
func (a *action) orderBefore(then *rsc, task string, rel relation) {
	if !rel.is(relAsymmetric) || !a.s.c.IsRunByQuorate() {
		// This flag also stops the "then" resource if it is already running. An asymmetrical order must not stop a
		// running resource, so omit the flag for such an order.
		rel |= relUnrunnableFirstBlocks
	}
	a.s.addOrdering(ordering{firstAction: a, then: then, thenKey: then.key(task), rel: rel})
	if task != taskStart && task != taskStop || !a.s.c.IsRunByQuorate() {
		return
	}
	for _, m := range then.migratingPrimitives() {
		a.s.addOrdering(ordering{firstAction: a, then: m, thenKey: m.key(taskMigrateTo), rel: relOrdered})
	}
}

// interleaveMinimumOrders handles orderings between two clones in which the "first" clone has clone-min and the "then"
// clone has interleave=true. Normally clone-min disables interleaving, because clone-min is typically used for clones
// that run on different nodes. This method restores interleaving if mandatory colocations keep both clones on the same
// nodes. It must be called after all constraints have been parsed.
func (s *scheduler) interleaveMinimumOrders() {
	for _, o := range s.minimumOrders {
		if s.c.IsRunByQuorate() && o.first.cloneMin() > 0 && o.then.Variant >= status.Clone && value.True(o.then.Meta["interleave"]) &&
			(o.then.followsNodesOf(o.first, map[*rsc]bool{}) || o.first.followsNodesOf(o.then, map[*rsc]bool{})) {
			orderByConstraint(o.first, o.firstTask, o.then, o.thenTask, o.rel)
		}
	}
}

// followsNodesOf reports whether r must run on the same nodes as the resource "other", because of a mandatory
// colocation or a chain of them. The search skips the resources in visited.
func (r *rsc) followsNodesOf(other *rsc, visited map[*rsc]bool) bool {
	visited[r] = true
	return slices.ContainsFunc(r.thisWithColocations(), func(c *colocation) bool {
		primary := c.primary.top()
		return c.score >= infinity && c.attr == status.AttrName && !visited[primary] &&
			(primary == other || primary.followsNodesOf(other, visited))
	})
}

// orderSetMembers orders two resources that a constraint lists in its resource sets. In a Quorate cluster, it also
// enforces the clone-min of the first resource.
func (s *scheduler) orderSetMembers(first *rsc, firstTask string, then *rsc, thenTask string, rel relation) {
	orderByConstraint(first, firstTask, then, thenTask, rel)
	if first != then && first.needsMinimumFor(firstTask, rel) {
		id := strings.Join([]string{first.ID, then.ID, thenTask}, ":")
		s.orderAfterMinInstances(id, first, firstTask, then, thenTask, rel, first.cloneMin())
	}
}

// needsMinimumFor reports whether an ordering must enforce the clone-min of r, which is a member of a resource
// set. The task is r's task in the ordering. The result is true only if the ordering needs more than one running
// instance of r.
func (r *rsc) needsMinimumFor(task string, rel relation) bool {
	return r.cloneMin() > 1 && task == taskStart && rel&(relUnrunnableFirstBlocks|relAsymmetric) != 0 && r.s.c.IsRunByQuorate()
}
