// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// This file lets a resource stop or be demoted after losing its ticket, even if a dependent
// resource may be running on an unreachable node. Normally the dependent would have to stop
// first, but it cannot be stopped. Waiting for it would keep the resource active while another
// site starts the same resource. The stops and demotions on reachable nodes still run in their
// usual order.

// followsTicketLoss reports whether the action is a stop or demotion that is required because
// the resource lacks a ticket. If only the promoted role needs the ticket, the stop of an
// unpromoted instance is ignored.
func (a *action) followsTicketLoss() bool {
	r := a.rsc
	return endsRole(a.task) && !a.is(optional) && r.isVariant(status.Primitive) &&
		(r.has(lacksTicket) || r.missesTicket() && (a.task == taskDemote || r.Is(status.DemoteFailed)))
}

// ordersTwoEndings reports whether both sides of the ordering are stops or demotions. Only a
// mandatory ordering between two different top-level resources counts.
func (o *ordering) ordersTwoEndings() bool {
	return o.followsEnding() && endsRole(taskOf(o.thenAction, o.thenKey))
}

// topsYieldingTickets returns the top-level resources that must be stopped or demoted, in
// whole or in part, because they lack a ticket.
func (s *scheduler) topsYieldingTickets() map[*status.Resource]bool {
	tops := map[*status.Resource]bool{}
	for _, a := range s.actions {
		if a.followsTicketLoss() {
			tops[a.rsc.Top(true)] = true
		}
	}
	return tops
}

// endingsBeforeTicketLoss finds the direct and indirect dependents of the resources that have lost a ticket. The
// dependents have to stop or be demoted first. The result contains only top-level resources.
func (s *scheduler) endingsBeforeTicketLoss() map[*status.Resource]bool {
	yields, precedes := s.topsYieldingTickets(), map[*status.Resource]bool{}
	for grown := len(yields) > 0; grown; {
		grown = false
		for _, o := range s.orderings {
			if !o.ordersTwoEndings() {
				continue
			}
			if first, then := o.first.Top(true), o.then.Top(true); !precedes[first] && (yields[then] || precedes[then]) {
				precedes[first], grown = true, true
			}
		}
	}
	return precedes
}

// relaxOrdersBeforeTicketLoss weakens the asymmetrical orderings that could block a stop or demotion after a ticket
// loss. If the first resource of such an ordering is on an unreachable node, the ordering would make the second
// resource's action unrunnable. After the weakening, the second resource's action stays runnable and merely waits for
// the first resource. [scheduler.skipUnreachableDependents] later removes that wait.
func (s *scheduler) relaxOrdersBeforeTicketLoss() {
	yields := s.topsYieldingTickets()
	if len(yields) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	precedes := s.endingsBeforeTicketLoss()
	isUnreachable := func(r *rsc) bool { return slices.ContainsFunc(r.ActiveOn, s.isBeyondReach) }
	for _, o := range s.orderings {
		if o.rel.is(relAsymmetric) && o.ordersTwoEndings() && (yields[o.then.Top(true)] || precedes[o.then.Top(true)]) &&
			slices.ContainsFunc(o.first.primitives(), isUnreachable) {
			o.rel = o.rel&^relAsymmetric | relWaitsOnly
		}
	}
}

// A bypass value modifies orderings so that actions no longer wait for stops and demotions on unreachable nodes.
type bypass struct {
	s           *scheduler
	unreachable map[*status.Resource]bool // top-level resources whose stop or demotion is stuck on an unreachable node
	stuck       map[*action]bool          // the results of isStuck
}

// skipUnreachableDependents handles the stop and demote actions that are caused by the loss of a ticket. It lets those
// actions and their predecessors run without waiting for resources on unreachable nodes.
func (s *scheduler) skipUnreachableDependents() {
	var todo []*action
	for _, a := range s.actions {
		if a.followsTicketLoss() && a.belongsInGraph() {
			todo = append(todo, a)
		}
	}
	if len(todo) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	b := bypass{s: s, unreachable: map[*status.Resource]bool{}, stuck: map[*action]bool{}}
	for _, a := range s.actions {
		if endsRole(a.task) && !a.is(optional) && a.rsc.isVariant(status.Primitive) && s.isBeyondReach(a.node) && b.isStuck(a) {
			b.unreachable[a.rsc.Top(true)] = true
		}
	}
	for seen := map[*action]bool{}; len(todo) > 0 && len(b.unreachable) > 0; todo = todo[1:] {
		if a := todo[0]; !seen[a] {
			seen[a] = true
			todo = append(todo, b.rewire(a)...)
		}
	}
}

// isBeyondReach reports whether a node is unreachable for one of these reasons:
//
//   - It is a cluster node that has not joined yet.
//   - It is lost and cannot be fenced yet.
//   - It is a remote or guest node whose connection or container runs on an
//     unreachable node.
//   - It is a remote node that the cluster can neither connect to nor fence.
func (s *scheduler) isBeyondReach(n *node) bool {
	for seen := map[*node]bool{}; n != nil && !seen[n]; {
		if n.Pending && !n.Remote || n.Unclean && s.c.Options.FencingEnabled && !s.c.CanFence(n) {
			return true
		}
		switch seen[n] = true; {
		case n.IsGuest():
			n = n.Connection.Launcher.CurrentNode()
		case n.Connection != nil && len(n.Connection.ActiveOn) == 0:
			starts := s.of[n.Connection].findTask(taskStart, nil, false)
			return s.c.Options.FencingEnabled && !n.Unclean && !slices.ContainsFunc(starts, (*action).belongsInGraph)
		case n.Connection != nil:
			n = n.Connection.CurrentNode()
		}
	}
	return false
}

// isStuck reports whether an action is left out of the graph, or waits directly or indirectly
// for an action that is left out.
func (b bypass) isStuck(a *action) bool {
	stuck, known := b.stuck[a]
	if !known {
		// Store a provisional result, so that the recursion ends if the orderings form a cycle.
		b.stuck[a] = false
		stuck = !a.belongsInGraph() ||
			slices.ContainsFunc(a.before, func(in *orderingEdge) bool { return b.s.wouldWait(a, in) && b.isStuck(in.action) })
		b.stuck[a] = stuck
	}
	return stuck
}

// rewire lets an action run without waiting for an unreachable node. If one of the action's inputs is stuck because of
// such a node, rewire removes that input. The action then waits for the input's predecessors instead. Some remaining
// inputs may be part of a stop or demotion. The method returns those inputs, so that the caller can rewire them too.
func (b bypass) rewire(a *action) (inputs []*action) {
	skipped := map[*action]bool{}
	for i := 0; i < len(a.before); i++ { // the loop body appends to the list
		in := a.before[i]
		switch first := in.action; {
		case !b.s.wouldWait(a, in):
		case b.isUnreachable(first):
			in.rel = 0
			if !skipped[first] {
				skipped[first] = true
				b.inheritInputs(a, first)
			}
		case first.isPartOfEnding() && first.belongsInGraph():
			inputs = append(inputs, first)
		}
	}
	return inputs
}

// inheritInputs is called when an action no longer waits for one of its inputs (the argument "skipped"). It makes the
// action wait for the predecessors of that input instead. If a predecessor can never run, the action waits for it only
// if the predecessor is part of a stop or demotion. The action therefore never waits for an unrunnable fencing action,
// or for an unrunnable start of a connection.
func (b bypass) inheritInputs(a, skipped *action) {
	for _, in := range skipped.before {
		if b.s.wouldWait(skipped, in) && (in.action.isPartOfEnding() || !b.isStuck(in.action)) {
			a.before = append(a.before, b.s.newEdge(in.action, relOrdered|relUnrunnableFirstBlocks))
		}
	}
}

// isUnreachable reports whether an action is stuck because a resource cannot be stopped or
// demoted on an unreachable node. The action is either that stop or demotion, or a pseudo
// action that marks its completion for a group, clone or bundle. Such an action must be
// skipped, never forced to run. If it ran, the resource would count as stopped and could start
// on another node.
func (b bypass) isUnreachable(a *action) bool {
	if !a.isPartOfEnding() || !b.unreachable[a.rsc.Top(true)] || !b.isStuck(a) {
		return false
	}
	if a.node != nil && !a.rsc.isVariant(status.Group) {
		return b.s.isBeyondReach(a.node)
	}
	return !a.belongsInGraph() || a.task == taskStopped || a.task == taskDemoted || strings.Contains(a.key, "post_notify")
}

// wouldWait is like [scheduler.isRequiredInput], but does not change the ordering.
func (s *scheduler) wouldWait(a *action, in *orderingEdge) bool {
	edge := *in
	return s.isRequiredInput(a, &edge)
}

// isPartOfEnding reports whether the action is a stop, a demotion, a "stopped" or "demoted"
// pseudo action, or a notification about a stop or demotion.
func (a *action) isPartOfEnding() bool {
	return a.rsc != nil && slices.Contains([]string{taskStop, taskStopped, taskDemote, taskDemoted}, instanceTask(a))
}
