// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"sort"
	"strconv"

	"github.com/quorate/quorate/pengine/status"
)

// parseUtilization parses a utilization value. An invalid value is treated as 0.
func parseUtilization(s string) int64 {
	n, ok := status.ParseAmount(s)
	if !ok {
		return 0
	}
	return n
}

func keysOf(m map[string]string) []string {
	if len(m) == 0 {
		return nil
	}
	keys := make([]string, 0, len(m))
	for k := range m { // any order: the keys are sorted below
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// compareCapacity compares the free capacity of two nodes, one utilization attribute at a time. The result is negative
// if the first node has more free capacity in more attributes than the second node does.
func (s *scheduler) compareCapacity(a, b *node) int {
	x, y := s.capacity[a.Index], s.capacity[b.Index]
	result := 0
	cmp := func(p, q int64) {
		if p > q {
			result--
		} else if p < q {
			result++
		}
	}
	for _, k := range keysOf(x) {
		cmp(parseUtilization(x[k]), parseUtilization(y[k]))
	}
	for _, k := range keysOf(y) {
		if _, has := x[k]; !has {
			cmp(0, parseUtilization(y[k]))
		}
	}
	return result
}

func adjustUtilization(m, by map[string]string, sign int64) {
	for _, k := range keysOf(by) {
		m[k] = strconv.FormatInt(min(max(parseUtilization(m[k])+sign*parseUtilization(by[k]), -1<<31), 1<<31-1), 10)
	}
}

func (s *scheduler) consume(n *node, u map[string]string) {
	adjustUtilization(s.capacity[n.Index], u, -1)
}

func (s *scheduler) release(n *node, u map[string]string) {
	adjustUtilization(s.capacity[n.Index], u, 1)
}

func (s *scheduler) hasCapacity(n *node, need map[string]string) bool {
	for _, k := range keysOf(need) {
		if parseUtilization(need[k]) > parseUtilization(s.capacity[n.Index][k]) {
			return false
		}
	}
	return true
}

func contains(list []*rsc, r *rsc) bool {
	return slices.Contains(list, r)
}

// banUndersizedNodes bans the resource from nodes with too little capacity.
//
// The function first looks for a node that has room for the resource together with all resources that are
// colocated with it. If such a node exists, the function bans the resource from all nodes that lack this much
// room, and returns nil. Otherwise, it bans the resource only from the nodes that cannot hold the resource by
// itself, and returns the node with the most free capacity.
func (r *rsc) banUndersizedNodes() *node {
	s := r.s
	if s.c.Options.Placement == "default" {
		return nil
	}
	with := r.v.colocated(nil, nil)
	if !contains(with, r) {
		with = append(with, r)
	}
	need := map[string]string{}
	for _, o := range with {
		o.v.addUtilization(r, with, need)
	}
	var largest *node
	any := false
	places := r.allowed.list()
	for _, a := range inHashTableOrder(places) {
		if !a.isUsable() {
			continue
		}
		any = any || s.hasCapacity(a.node, need)
		if largest == nil || s.compareCapacity(a.node, largest) < 0 {
			largest = a.node
		}
	}
	if !any {
		need = r.Utilization
	}
	for _, a := range places {
		if a.isUsable() && !s.hasCapacity(a.node, need) {
			r.adjustScore(a.node, -infinity, s.cause(CauseCapacity, "", nil))
		}
	}
	if any {
		return nil
	}
	return largest
}

func (p primitive) colocated(orig *rsc, list []*rsc) []*rsc {
	r := p.rsc
	if orig == nil {
		orig = r
	}
	if contains(list, r) {
		return list
	}
	list = append([]*rsc{r}, list...)
	for _, c := range r.thisWithColocations() {
		if c.primary != orig && c.score == infinity && c.effect(r, c.primary, true) == affectsLocation {
			list = c.primary.v.colocated(orig, list)
		}
	}
	for _, c := range r.withThisColocations() {
		if c.dependent == orig || r.Variant == status.Clone && c.dependent.Variant != status.Clone {
			continue
		}
		if c.score == infinity && c.effect(c.dependent, r, true) == affectsLocation {
			list = c.dependent.v.colocated(orig, list)
		}
	}
	return list
}

func (p primitive) addUtilization(_ *rsc, _ []*rsc, sum map[string]string) {
	if p.has(unassigned) {
		adjustUtilization(sum, p.Utilization, 1)
	}
}

func (g group) addUtilization(orig *rsc, all []*rsc, sum map[string]string) {
	if !g.has(unassigned) {
		return
	}
	members := g.children
	if !g.Colocated && !g.parent.isVariant(status.Clone) {
		members = members[:1]
	}
	for _, m := range members {
		if m.has(unassigned) && !contains(all, m) {
			m.v.addUtilization(orig, all, sum)
		}
	}
}

func (c clone) addUtilization(orig *rsc, all []*rsc, sum map[string]string) {
	if !c.has(unassigned) {
		return
	}
	existing := false
	for _, k := range c.children {
		if contains(all, k) {
			existing = true
			continue
		}
		for _, m := range k.children {
			if contains(all, m) {
				k.v.addUtilization(orig, all, sum)
				existing = true
				break
			}
		}
	}
	if !existing && len(c.children) > 0 {
		c.children[0].v.addUtilization(orig, all, sum)
	}
}

// sortResources sorts the resources into assignment order for the placement strategies that
// consider utilization.
func (s *scheduler) sortResources() {
	places := make([]*nodeScore, 0, len(s.nodes))
	for _, n := range s.nodes {
		places = append(places, &nodeScore{node: n, score: n.Base})
	}
	s.sortPlaces(places, nil)
	scoreOn := func(t scoreTable, n *node) score {
		if a := t.peek(n); a != nil {
			return a.score
		}
		return -infinity
	}
	status.MergeSort(s.rscs, func(a, b *rsc) int {
		if a.Priority != b.Priority {
			return better(a.Priority > b.Priority)
		}
		var x, y scoreTable
		a.v.addColocatedScores(nil, &x, nil, 1, selectThisWith)
		b.v.addColocatedScores(nil, &y, nil, 1, selectThisWith)
		p, q := scoreOn(x, a.CurrentNode()), scoreOn(y, b.CurrentNode())
		if p != q {
			return better(p > q)
		}
		for _, pl := range places {
			p, q = scoreOn(x, pl.node), scoreOn(y, pl.node)
			if p != q {
				return better(p > q)
			}
		}
		return 0
	})
}

func (s *scheduler) sortPlaces(list []*nodeScore, preferred *node) {
	status.MergeSort(list, func(a, b *nodeScore) int { return s.compareNodes(a, b, preferred) })
}

// loadStoppedAction returns the pseudo action that completes when all resources leaving node n have
// stopped.
func (s *scheduler) loadStoppedAction(n *node) *action {
	a := s.pseudoAction("load_stopped_" + n.Name)
	if a.node == nil {
		a.node = n
		a.clear(optional)
	}
	return a
}

// addUtilizationOrderings orders stops on a node before the starts that need the freed capacity.
func (r *rsc) addUtilizationOrderings() {
	s := r.s
	for _, n := range r.ActiveOn {
		s.addOrdering(ordering{
			first: r, firstKey: r.key(taskStop), thenAction: s.loadStoppedAction(n), rel: relIfOnSameNodeOrTarget,
		})
	}
	for _, a := range r.allowed.list() {
		l := s.loadStoppedAction(a.node)
		s.addOrdering(ordering{firstAction: l, then: r, thenKey: r.key(taskStart), rel: relIfOnSameNodeOrTarget})
		s.addOrdering(ordering{firstAction: l, then: r, thenKey: r.key(taskMigrateTo), rel: relIfOnSameNodeOrTarget})
	}
}
