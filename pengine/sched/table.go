// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// nodeScore holds a resource's score and probe mode for one node.
type nodeScore struct {
	node   *node
	score  score
	count  int
	probe  status.ProbeMode
	shared bool          // several tables refer to this entry, so it must not change
	why    *scoreHistory // contributions to the score, if Input.Trace is set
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
	cp.shared = false
	return &cp
}

// scoreTable holds the allowed nodes of a resource, indexed by node. The entry of a node that
// is not allowed is nil.
//
// In a large cluster, most resources have the same score on most nodes, so tables share such entries. The methods get,
// list and clone return entries that the caller may modify. Code that indexes a table directly or calls peek may only
// read the entries, unless the table is a clone.
type scoreTable []*nodeScore

func (s *scheduler) newTable(from *status.Places) scoreTable {
	t := make(scoreTable, len(s.nodes))
	for i, n := range s.nodes {
		switch a := from.On(n); {
		case a == nil:
		case s.in.Trace:
			t[i] = &nodeScore{node: n, score: a.Score, probe: a.Probe}
			traceAllowed(t[i], a)
		default:
			t[i] = s.sharedEntry(n, a.Score, a.Probe)
		}
	}
	return t
}

// sharedEntry returns the read-only entry that has the given values. Each node has only a few of them.
func (s *scheduler) sharedEntry(n *node, v score, probe status.ProbeMode) *nodeScore {
	for _, a := range s.sharedEntries[n.Index] {
		if a.score == v && a.probe == probe {
			return a
		}
	}
	a := &nodeScore{node: n, score: v, probe: probe, shared: true}
	s.sharedEntries[n.Index] = append(s.sharedEntries[n.Index], a)
	return a
}

// ruleOut sets the resource's score on one of its allowed nodes to -INFINITY. A shared entry is replaced with another.
func (r *rsc) ruleOut(n *node, why *Cause) {
	if a := r.allowed[n.Index]; a.shared {
		r.allowed[n.Index] = r.s.sharedEntry(n, -infinity, a.probe)
	} else {
		a.set(-infinity, why)
	}
}

// peek returns the entry of a node for reading, or nil. The result does not reflect later changes to the table.
func (t scoreTable) peek(n *node) *nodeScore {
	if n == nil || t == nil {
		return nil
	}
	return t[n.Index]
}

func (t scoreTable) get(n *node) *nodeScore {
	a := t.peek(n)
	if a != nil && a.shared {
		a = a.copy()
		t[n.Index] = a
	}
	return a
}

func (t scoreTable) clone() scoreTable {
	if t == nil {
		return nil
	}
	cp, slab := make(scoreTable, len(t)), make([]nodeScore, len(t))
	for i, a := range t {
		if a != nil {
			slab[i] = *a
			slab[i].shared = false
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
			out = append(out, t.get(a.node))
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
