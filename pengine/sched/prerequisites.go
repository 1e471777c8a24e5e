// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"sync"
)

// This file prevents ordering cycles that involve the connection to a remote or guest node. Nothing can
// run on such a node until its connection has started, so the connection's prerequisites must not
// depend on the node. They are banned from the node, and optional orderings that would form a cycle are
// removed.
//
// Pacemaker creates these cycles. For compatibility, they are left in place for a CIB that comes from
// Pacemaker.

// banPrerequisites bans a resource from a remote or guest node if the resource must start before that node's
// connection or container. If the resource already runs there, the function only warns, because the resource cannot
// be moved without violating the ordering.
func (s *scheduler) banPrerequisites() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	needs := s.startRequirements()
	for _, n := range s.nodes {
		if n.Connection == nil || n.Connection.InBundle() {
			continue
		}
		why := s.cause(CauseHistory, "the resource cannot run on "+n.Name+", because it must start before that "+
			"node's connection or container", nil)
		for _, r := range needs.of(s.of[n.Connection]) {
			switch a := r.allowed.get(n); {
			case a == nil:
			case n.Online && !n.Unclean && slices.Contains(r.Top(false).Nodes(false), n):
				s.c.Warnings = appendNew(s.c.Warnings, r.top().ID+" runs on "+n.Name+", but an order constraint "+
					"makes it start before that node's connection or container; remove the constraint, "+
					"because a restart of the whole cluster could otherwise start a second copy of the resource")
			default:
				a.set(-infinity, why)
			}
		}
	}
}

func appendNew(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

// An orderSide is the "first" or "then" side of an ordering. It is either a resource or a pseudo action. The pseudo
// action represents several members of a set or several instances of a clone.
type orderSide struct {
	rsc    *rsc
	pseudo *action
}

// requirements maps each resource or pseudo action to its prerequisites. A prerequisite must be active before its
// dependent can start.
type requirements map[orderSide][]orderSide

// relRequired contains the relation flags that make the "first" action of an ordering a prerequisite of the "then"
// action.
const relRequired = relUnrunnableFirstBlocks | relAsymmetric | relMinRunnable

func (s *scheduler) startRequirements() requirements { return s.requirementsWith(relRequired) }

// requirementsWith returns the prerequisites of each resource and pseudo action. It considers only the orderings
// that have at least one of the relation flags in rel.
func (s *scheduler) requirementsWith(rel relation) requirements {
	side := func(r *rsc, a *action, key string) (orderSide, bool) {
		if r == nil {
			return orderSide{pseudo: a}, a != nil && a.minRunnable > 0
		}
		task := taskOf(a, key)
		return orderSide{rsc: r}, task == taskStart || task == taskPromote
	}
	needs := requirements{}
	for _, o := range s.orderings {
		if o.rel&rel == 0 || o.then.hasAncestor(o.first) {
			continue
		}
		first, ok1 := side(o.first, o.firstAction, o.firstKey)
		then, ok2 := side(o.then, o.thenAction, o.thenKey)
		if ok1 && ok2 {
			needs[then] = append(needs[then], first)
		}
	}
	return needs
}

// The "of" method returns the direct and indirect prerequisites of r, which are the resources that must be active
// before r can start. If a prerequisite is a group, clone or bundle, the result also includes its descendants.
func (needs requirements) of(r *rsc) []*rsc {
	var list []*rsc
	seen := map[orderSide]bool{}
	var add func(x orderSide)
	addNeedsOf := func(r *rsc) {
		for ; r != nil; r = r.parent {
			for _, first := range needs[orderSide{rsc: r}] {
				add(first)
			}
		}
	}
	add = func(x orderSide) {
		if seen[x] {
			return
		}
		seen[x] = true
		if x.rsc == nil {
			for _, first := range needs[x] {
				add(first)
			}
			return
		}
		list = append(list, x.rsc)
		addNeedsOf(x.rsc)
		for _, k := range x.rsc.children {
			add(orderSide{rsc: k})
		}
	}
	addNeedsOf(r)
	return list
}

// connectBeforeProbing removes the cycles in which the start of a connection waits for an action that
// needs the connection.
func (s *scheduler) connectBeforeProbing() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	stuck, needs := slices.Clone(s.nodes), sync.OnceValue(s.startRequirements)
	// Apply each step to all nodes before going on to the next step, because one cycle can pass through several
	// connections.
	forEachStuck := func(step func(start *action, n *node)) {
		stuck = slices.DeleteFunc(stuck, func(n *node) bool {
			if n.Connection == nil {
				return true
			}
			start := s.of[n.Connection].latestAction("", taskStart, nil)
			if start == nil || !s.isInCycle(start) {
				return true
			}
			step(start, n)
			return false
		})
	}
	isIdle := func(n *node) bool { return !n.RemoteInUse && !n.HistoryLost(s.c) }
	avoids := func(r *rsc, n *node) bool {
		place := r.allowed.get(n)
		return place == nil || place.score < 0
	}
	forEachStuck(func(start *action, n *node) {
		s.skipProbes(start, n, func(r *rsc) bool { return avoids(r, n) && (isIdle(n) || !r.mayHaveBeenAllowedOn(n, true)) })
	})
	forEachStuck(func(start *action, _ *node) { s.skipOptionalOrders(start, needs()) })
	// As a last resort, let the connection start without waiting for further probes on its node. If the node is known
	// to run no resources, any probe can be skipped. On any other node, a resource might be running even though its
	// score there is negative. On such a node, skip only the probes of the connection's own prerequisites, which
	// banPrerequisites has banned from the node.
	forEachStuck(func(start *action, n *node) {
		banned := needs().of(start.rsc)
		s.skipProbes(start, n, func(r *rsc) bool { return isIdle(n) || avoids(r, n) && slices.Contains(banned, r) })
	})
	forEachStuck(func(_ *action, n *node) {
		s.warnOfBlock("the connection to " + n.Name + " might be blocked, " +
			"because its start waits for an action on that same node; " +
			"if a resource must start before the connection, ban that resource from " + n.Name)
	})
}

// predecessors returns the actions that an action waits for, directly or indirectly.
func (s *scheduler) predecessors(a *action) map[*action]bool {
	found := map[*action]bool{}
	for todo := []*action{a}; len(todo) > 0 && a.belongsInGraph(); todo = todo[1:] {
		for _, in := range todo[0].before {
			// Pass a copy of the edge, because isRequiredInput may clear the edge's relation.
			input := *in
			if !found[in.action] && in.action.belongsInGraph() && s.isRequiredInput(todo[0], &input) {
				found[in.action] = true
				todo = append(todo, in.action)
			}
		}
	}
	return found
}

func (s *scheduler) isInCycle(a *action) bool { return s.predecessors(a)[a] }

// skipProbes breaks cycles between the start of the connection to node n and the probes on n. In such a cycle, the
// start indirectly waits for a probe, but the probe needs the connection. The callback isAbsent reports whether it is
// safe to assume that a resource is not running on n. If it is safe, the start no longer waits for that resource's
// probe.
func (s *scheduler) skipProbes(start *action, n *node, isAbsent func(*rsc) bool) {
	for a := range s.predecessors(start) { // any order: the orderings are independent of each other
		for _, in := range a.before {
			probe := in.action
			if probe.node != n || probe.rsc == nil || !probe.isProbe() || probe.is(beforeReconnect) {
				continue
			}
			if isAbsent(probe.rsc) {
				in.rel = 0
			}
		}
	}
}

// skipOptionalOrders breaks ordering cycles that pass through the start of a connection. It removes optional and
// serializing orderings from the cycle. An ordering is removed only if it delays the connection, the connection's
// container or one of their prerequisites.
//
// Removing a serializing ordering is safe. The rest of the cycle makes the two actions run in the opposite order, so
// they still cannot overlap.
func (s *scheduler) skipOptionalOrders(start *action, needs requirements) {
	needed := slices.Concat([]*rsc{start.rsc, start.rsc.launcher}, needs.of(start.rsc), needs.of(start.rsc.launcher))
	containsNeeded := func(x *rsc) bool {
		return slices.ContainsFunc(needed, func(r *rsc) bool { return r == x || r.hasAncestor(x) })
	}
	activates := func(a *action) bool {
		return a.rsc != nil && slices.Contains([]string{taskStart, taskStarted, taskPromote, taskPromoted}, a.task)
	}
	var skipped []*orderingEdge
	for a := range s.predecessors(start) { // any order: nothing changes until the loop has ended
		if !activates(a) || !containsNeeded(a.rsc) {
			continue
		}
		for _, in := range a.before {
			isOptional := in.rel == relOrdered || in.rel&^relOrdered == relSerialize
			if isOptional && activates(in.action) && !slices.Contains(needed, in.action.rsc) && in.action.rsc.top() != a.rsc.top() &&
				s.predecessors(in.action)[start] {
				skipped = append(skipped, in)
			}
		}
	}
	for _, in := range skipped {
		in.rel = 0
	}
}
