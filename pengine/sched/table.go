// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// nodeScore holds a resource's score and probe mode for one node.
type nodeScore struct {
	node  *node
	score score
	count int
	probe status.ProbeMode
	why   *scoreHistory // contributions to the score, if Input.Trace is set
}

func (a *nodeScore) on() *node {
	if a == nil {
		return nil
	}
	return a.node
}

func (a *nodeScore) add(v score, why *Cause) {
	a.score = a.score.Add(v)
	if why != nil && v != 0 {
		a.recordContribution(v, why, false)
	}
}

func (a *nodeScore) set(v score, why *Cause) {
	a.score = v
	if why != nil {
		a.recordContribution(v, why, true)
	}
}

func (a *nodeScore) copy() *nodeScore {
	cp := *a
	return &cp
}

// scoreTable holds the allowed nodes of a resource, indexed by node. The entry of a node that
// is not allowed is nil.
type scoreTable []*nodeScore

func newTable(nodes []*node, from *status.Places, traced bool) scoreTable {
	t := make(scoreTable, len(nodes))
	slab := make([]nodeScore, from.Len())
	for i, n := range nodes {
		a := from.On(n)
		if a == nil {
			continue
		}
		t[i], slab = &slab[0], slab[1:]
		*t[i] = nodeScore{node: n, score: a.Score, probe: a.Probe}
		if traced {
			traceAllowed(t[i], a)
		}
	}
	return t
}

func (t scoreTable) get(n *node) *nodeScore {
	if n == nil || t == nil {
		return nil
	}
	return t[n.Index]
}

func (t scoreTable) clone() scoreTable {
	if t == nil {
		return nil
	}
	cp, slab := make(scoreTable, len(t)), make([]nodeScore, len(t))
	for i, a := range t {
		if a != nil {
			slab[i] = *a
			cp[i] = &slab[i]
		}
	}
	return cp
}

// list returns the non-nil entries of the table in node order.
func (t scoreTable) list() []*nodeScore {
	out := make([]*nodeScore, 0, len(t))
	for _, a := range t {
		if a != nil {
			out = append(out, a)
		}
	}
	return out
}

// isAvailable reports whether a node can currently run resources.
func isAvailable(n *node) bool {
	return n != nil && n.Online && !n.Shutdown && !n.Unclean && !n.Standby && !n.Maintenance
}

// isUsable reports whether the node is available and its score is not negative.
func (a *nodeScore) isUsable() bool { return a != nil && isAvailable(a.node) && a.score >= 0 }

func (t scoreTable) anyUsable() bool {
	for _, a := range t {
		if a.isUsable() {
			return true
		}
	}
	return false
}

// parentScoreOn returns the score that the resource's parent has on a node. If the resource has no
// parent, it returns the resource's own score.
func (r *rsc) parentScoreOn(n *node) *nodeScore {
	if r.parent == nil {
		return r.allowed.get(n)
	}
	return r.parent.allowed.get(n)
}

// compareNodes compares two nodes as candidates for running a resource. The result is negative if node a is the
// better candidate. The argument "preferred" may be nil. It breaks a tie between two equally good nodes, unless
// the placement strategy is "minimal".
func (s *scheduler) compareNodes(a, b *nodeScore, preferred *node) int {
	x, y := -infinity, -infinity
	if isAvailable(a.node) {
		x = a.score
	}
	if isAvailable(b.node) {
		y = b.score
	}
	if x != y {
		return better(x > y)
	}
	if s.c.Options.Placement != "minimal" {
		if s.c.Options.Placement == "balanced" {
			if r := s.compareCapacity(a.node, b.node); r != 0 {
				return better(r < 0)
			}
		}
		if p, q := s.placed[a.node.Index], s.placed[b.node.Index]; p != q {
			return better(p < q)
		}
		switch preferred {
		case nil:
		case a.node:
			return -1
		case b.node:
			return 1
		}
	}
	return strings.Compare(a.node.Name, b.node.Name)
}

func better(yes bool) int {
	if yes {
		return -1
	}
	return 1
}
