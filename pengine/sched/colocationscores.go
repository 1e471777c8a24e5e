// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// applyToScores applies a colocation to the dependent's node scores.
func (c *colocation) applyToScores(dependent, primary *rsc) {
	value, known := "", false
	if primary.assigned != nil {
		value, known = nodeAttr(primary.node(), c.attr, primary)
	} else if c.score < 0 {
		return
	}
	work := dependent.allowed.clone()
	for _, a := range work.list() {
		if primary.assigned == nil {
			a.add(-c.score, c.cause(CauseElsewhere, primary))
			continue
		}
		v, ok := nodeAttr(a.node, c.attr, dependent)
		switch {
		case sameAttr(v, ok, value, known):
			if c.score < infinity {
				a.add(c.score, c.cause(CauseColocation, primary))
			}
		case c.score >= infinity:
			a.set(-infinity, c.cause(CauseElsewhere, primary))
		}
	}
	if c.score <= -infinity || c.score >= infinity || work.anyUsable() {
		dependent.allowed = work
	}
}

// applyToPriority applies a colocation to the dependent's promotion priority.
func (c *colocation) applyToPriority(dependent, primary *rsc) score {
	if dependent.assigned == nil {
		return 0
	}
	if primary.assigned != nil && c.primaryRole != status.RoleUnknown && c.primaryRole != primary.roleRsc().NextRole {
		return 0
	}
	a, okA := nodeAttr(dependent.node(), c.attr, dependent)
	b, okB := "", false
	if primary.assigned != nil {
		b, okB = nodeAttr(primary.node(), c.attr, primary)
	}
	factor := score(1)
	if !sameAttr(a, okA, b, okB) {
		if c.score != infinity || c.dependentRole != status.RolePromoted {
			return 0
		}
		factor = -1
	} else if c.dependentRole == status.RoleUnpromoted {
		factor = -1
	}
	delta := factor * c.score
	dependent.Priority = delta.Add(dependent.Priority)
	return delta
}

// restrictToNodes bans the dependent resource from every node except those in the list.
func (c *colocation) restrictToNodes(dependent *rsc, nodes []*nodeScore, merge bool) {
	for _, a := range dependent.allowed.list() {
		var found *nodeScore
		for _, node := range slices.Backward(nodes) {
			if node.node == a.node {
				found = node
				break
			}
		}
		if found == nil {
			a.set(-infinity, c.cause(CauseElsewhere, c.primary))
		} else if merge {
			a.add(found.score, c.cause(CauseColocation, c.primary))
		}
	}
}

// canceledScore is a sentinel score that is used only while scores are propagated through
// colocations. It means that a negative score has canceled out a positive one.
const canceledScore = infinity * -100

// colocationScores returns the node scores that a colocation passes from resource r to the colocation's other resource.
// These are normally r's own scores. However, a colocation can explicitly name a group member as its dependent
// resource. If r is such a member, the scores also include the location constraints of r's group.
func (r *rsc) colocationScores(c *colocation) scoreTable {
	if r != c.dependent || !c.explicit || !r.parent.isVariant(status.Group) || r == r.parent.children[0] {
		return r.allowed
	}
	allowed := r.allowed
	r.allowed = allowed.clone()
	for _, l := range slices.Backward(r.parent.locations) {
		r.v.applyLocation(l)
	}
	preferred := r.allowed
	r.allowed = allowed
	return preferred
}

// bestMatchingScore returns the highest score in a table, considering only the nodes that match
// node n. A node matches if it is available and has the same value as n for the colocation's node
// attribute.
func (s *scheduler) bestMatchingScore(preferred scoreTable, r *rsc, attr string, n *node, target *rsc) score {
	if attr == status.AttrName && s.simpleNodeNames {
		if a := preferred.peek(n); a != nil && isAvailable(n) {
			return max(a.score, -infinity)
		}
		return -infinity
	}
	value, known := nodeAttr(n, attr, target)
	best := -infinity
	for _, a := range preferred {
		if a == nil || a.score <= best || !isAvailable(a.node) {
			continue
		}
		if v, ok := nodeAttr(a.node, attr, r); sameAttr(v, ok, value, known) {
			best = a.score
		}
	}
	return best
}

func (r *rsc) allowedOnOne() bool {
	n := 0
	for _, a := range r.allowed {
		if a != nil && a.score >= 0 {
			n++
		}
	}
	return n == 1
}

// addMatchingScores multiplies the node scores of the resource "source" by a factor and adds them to a score
// table. For each node in the table, it uses the highest score that "source" has on any matching node. Two nodes
// match if they have the same value for the colocation's node attribute.
func (s *scheduler) addMatchingScores(t scoreTable, source, target *rsc, c *colocation, factor float32, onlyPositive bool) {
	preferred := source.colocationScores(c)
	for _, a := range t {
		if a == nil {
			continue
		}
		best := s.bestMatchingScore(preferred, source, c.attr, a.node, target)
		if factor < 0 && best < 0 &&
			(c.primary.Stickiness >= -best || !c.hasInfluence(nil) || !c.dependent.allowedOnOne()) {
			continue
		}
		if a.score == canceledScore {
			continue
		}
		delta := scaleScore(factor, best)
		sum := delta.Add(a.score)
		if onlyPositive && sum < 0 && a.score > 0 {
			a.score = canceledScore
			continue
		}
		if onlyPositive && sum < 0 && a.score == 0 {
			continue
		}
		a.add(delta, c.cause(CauseDependent, source))
	}
}

// scaleScore multiplies a score by a factor and rounds the result. A nonzero product never
// rounds to zero.
func scaleScore(factor float32, v score) score {
	f := factor * float32(v)
	var d score
	if f < 0 {
		d = score(float64(f) - 0.5)
	} else {
		d = score(float64(f) + 0.5)
	}
	if d == 0 && v != 0 {
		if factor > 0 {
			d = 1
		} else if factor < 0 {
			d = -1
		}
	}
	return d
}

// propagateScores adds node preferences to the score table of a target resource. The preferences come from
// resource r and from all resources that are colocated with r. If the table is nil, it is initialized with a copy
// of r's table.
func (r *rsc) propagateScores(target *rsc, nodes *scoreTable, c *colocation, factor float32, flags selectFlags) {
	if r.has(updatingScores) {
		return
	}
	r.mark(updatingScores)
	defer r.unmark(updatingScores)
	r.s.steps++
	var work scoreTable
	last := r // the last resource whose scores have been added
	if *nodes == nil {
		work = r.allowed.clone()
		target = r
	} else {
		work = (*nodes).clone()
		r.s.addMatchingScores(work, r, target, c, factor, flags&selectNonNegative != 0)
		if factor == 1 && flags == selectActive && c.id == memberColocationID && work.anyUsable() {
			last = r.addRunScores(work)
		}
	}
	if work.anyUsable() {
		list := last.withThisColocations
		if flags&selectThisWith != 0 {
			list = r.thisWithColocations
		}
		flags |= selectActive
		for _, o := range list() {
			other := o.dependent
			f := factor * float32(o.score) / float32(infinity)
			if flags&selectThisWith != 0 {
				other = o.primary
			} else if !o.hasInfluence(nil) {
				continue
			}
			other.v.addColocatedScores(target, &work, o, f, flags)
		}
	} else if flags&selectActive != 0 {
		return
	}
	if flags&selectNonNegative != 0 {
		for _, a := range work {
			if a != nil && a.score == canceledScore {
				a.score = 1
			}
		}
	}
	*nodes = work
}

// addDependentScores adds the node preferences of the colocation's dependent resource to the node
// scores of its primary resource.
func (c *colocation) addDependentScores(primary *rsc) {
	if !c.hasInfluence(nil) {
		return
	}
	flags := selectActive
	if primary.Variant == status.Clone {
		flags |= selectNonNegative
	}
	c.dependent.v.addColocatedScores(primary, &primary.allowed, c, float32(c.score)/float32(infinity), flags)
}
