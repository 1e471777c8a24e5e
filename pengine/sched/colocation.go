// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// A colocation places the dependent resource with the primary resource. If the score is negative, it keeps the two
// resources apart instead.
type colocation struct {
	id                         string
	dependent, primary         *rsc
	dependentRole, primaryRole status.Role
	attr                       string
	score                      score
	influence, explicit        bool
}

// selectFlags control how node scores are propagated through colocations.
type selectFlags uint

const (
	selectThisWith selectFlags = 1 << iota
	selectNonNegative
	selectActive
)

// newColocation records a colocation. For a mandatory anti-colocation, it also adds orderings: before either
// resource starts on a node, the other resource must have stopped on that node.
func (s *scheduler) newColocation(c colocation) {
	if c.score == 0 {
		return
	}
	if c.attr == "" {
		c.attr = "#uname"
	}
	p := &c
	insertSorted(&c.dependent.thisWith, p, false)
	insertSorted(&c.primary.withThis, p, true)
	if c.score <= -infinity {
		orderAntiColocation(c.dependent, c.dependentRole, c.primary, c.primaryRole)
		orderAntiColocation(c.primary, c.primaryRole, c.dependent, c.dependentRole)
	}
}

func orderAntiColocation(first *rsc, firstRole status.Role, then *rsc, thenRole status.Role) {
	down, up := []string{taskStop}, []string{taskStart}
	switch firstRole {
	case status.RolePromoted:
		down = []string{taskDemote}
	case status.RoleUnpromoted:
		down = append(down, taskPromote)
	}
	switch thenRole {
	case status.RolePromoted:
		up = []string{taskPromote}
	case status.RoleUnpromoted:
		up = append(up, taskDemote)
	}
	for _, d := range down {
		for _, u := range up {
			orderTasks(first, d, then, u, relIfRequiredOnSameNode)
		}
	}
}

// insertSorted inserts a colocation into a sorted list. The sort key is the colocation's dependent
// resource if the boolean argument is true, and its primary resource otherwise. Higher priorities
// come first. At equal priority, clones come before groups and primitives.
func insertSorted(list *[]*colocation, c *colocation, dependent bool) {
	side := func(x *colocation) *rsc {
		if dependent {
			return x.dependent
		}
		return x.primary
	}
	at := 0
	for at < len(*list) && compareSides(side(c), side((*list)[at])) > 0 {
		at++
	}
	*list = append(*list, nil)
	copy((*list)[at+1:], (*list)[at:])
	(*list)[at] = c
}

func compareSides(a, b *rsc) int {
	switch {
	case a.Priority != b.Priority:
		return better(a.Priority > b.Priority)
	case a.Variant != b.Variant:
		return better(a.Variant > b.Variant)
	case a.Variant == status.Clone && a.Is(status.Promotable) != b.Is(status.Promotable):
		return better(a.Is(status.Promotable))
	}
	return strings.Compare(a.ID, b.ID)
}

// addColocations adds colocations to a list. If the list is not empty, the function reproduces a Pacemaker quirk
// that affects scores: when asked to add the colocations A, B and C, it inserts A three times. In a Quorate
// cluster, mandatory colocations are exempt from this quirk and are inserted correctly.
func addColocations(list *[]*colocation, more []*colocation, dependent bool) {
	if len(*list) == 0 {
		*list = append([]*colocation(nil), more...)
		return
	}
	for _, c := range more {
		if c.score > -infinity && c.score < infinity || !c.primary.s.c.IsRunByQuorate() {
			c = more[0]
		}
		insertSorted(list, c, dependent)
	}
}

func (r *rsc) withThisColocations() []*colocation {
	var list []*colocation
	r.v.collectWithThis(r, &list)
	return list
}

func (r *rsc) thisWithColocations() []*colocation {
	var list []*colocation
	r.v.collectThisWith(r, &list)
	return list
}

// hasInfluence reports whether the placement of r should take the dependent resource's node preferences
// into account. If r is nil, the colocation's primary resource is used.
func (c *colocation) hasInfluence(r *rsc) bool {
	if r == nil {
		r = c.primary
	}
	if c.dependent.has(nestingAllowed) && !r.Is(status.Failed) && len(r.ActiveOn) == 1 {
		return false
	}
	return c.influence || len(r.ActiveOn) == 0
}

// nodeAttr returns the value of the node attribute that a colocation compares.
func nodeAttr(n *node, attr string, r *rsc) (string, bool) {
	target := ""
	if r != nil {
		target = r.Meta["container-attribute-target"]
		if n.IsGuest() && r.isInBundleOn(n) {
			target = "host"
		}
	}
	return n.Attr(attr, target, func(l *status.Resource) *node {
		if r == nil {
			return nil
		}
		return r.s.of[l].assigned.on()
	})
}

func sameAttr(a string, okA bool, b string, okB bool) bool {
	return okA == okB && strings.EqualFold(a, b)
}

type colocationEffect int

const (
	affectsNothing colocationEffect = iota
	affectsLocation
	affectsRole
)

// roleRsc returns the resource whose role matters in a colocation. That is normally r itself. If r
// is a bundle's container, it is the resource inside the container.
func (r *rsc) roleRsc() *rsc {
	if r.Is(status.ReplicaContainer) {
		if k := r.containedResource(); k != nil {
			return k
		}
	}
	return r
}

// effect returns what a colocation affects: the dependent resource's location, its role or neither.
func (c *colocation) effect(dependent, primary *rsc, preview bool) colocationEffect {
	if !preview && primary.has(unassigned) {
		return affectsNothing
	}
	dep, pri := dependent.roleRsc(), primary.roleRsc()
	if c.dependentRole >= status.RoleUnpromoted && dep.parent != nil && dep.parent.Is(status.Promotable) &&
		!dep.has(unassigned) {
		return affectsRole
	}
	if !preview && !dependent.has(unassigned) {
		return affectsNothing
	}
	if c.dependentRole != status.RoleUnknown && c.dependentRole != dep.NextRole ||
		c.primaryRole != status.RoleUnknown && c.primaryRole != pri.NextRole {
		return affectsNothing
	}
	return affectsLocation
}

// blockDependents propagates an unrunnable start or promotion along mandatory colocations. The
// start or promotion of each dependent resource becomes unrunnable too.
func (s *scheduler) blockDependents(a *action) {
	if a.is(runnable) || a.task != taskStart && a.task != taskPromote || a.rsc == nil {
		return
	}
	r := a.rsc.top()
	if r.parent != nil {
		r = r.parent
	}
	for _, k := range r.children {
		if b := k.latestAction("", a.task, nil); b == nil || b.is(runnable) {
			return
		}
	}
	for _, c := range r.withThisColocations() {
		if c.score < infinity || a.task == taskPromote && c.primaryRole != status.RolePromoted {
			continue
		}
		task := taskStart
		if c.dependentRole == status.RolePromoted {
			task = taskPromote
		}
		c.dependent.blockTask(task, a)
	}
}

func (r *rsc) blockTask(task string, cause *action) {
	if r.bringsAwaitedReport() {
		return
	}
	for _, a := range slices.Backward(r.actions) {
		if a.is(runnable) && a.task == task {
			a.clear(runnable)
			a.blockedBy = cause
			if r.s.in.Trace {
				r.s.recordClearedFlag(a, clearedFlag{flag: runnable, with: cause.rsc.ID})
			}
			a.setReason("colocation with "+cause.rsc.ID, false)
			r.s.blockDependents(a)
			r.s.update(a)
		}
	}
	for _, k := range r.children {
		k.blockTask(task, cause)
	}
}
