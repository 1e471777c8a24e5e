// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// This file lets a resource follow the loss of its ticket although a dependent resource may be running on an
// unreachable node. That dependent cannot be stopped, and waiting for it would keep the resource active while another
// site starts it. The stops and demotions on the reachable nodes keep their order.

// followsTicketLoss reports whether the action is a required stop or demotion that ends a role for which a ticket is
// not held. If only the promoted role needs the ticket, the result is false for the stop of an unpromoted instance.
func (a *action) followsTicketLoss() bool {
	r := a.rsc
	return endsRole(a.task) && !a.is(optional) && r.isVariant(status.Primitive) &&
		(r.has(lacksTicket) || r.missesTicket() && (a.task == taskDemote || r.Is(status.DemoteFailed)))
}

// ordersTwoEndings reports whether the ordering is a mandatory one between the stops or demotions of two top-level resources.
func (o *ordering) ordersTwoEndings() bool {
	return o.followsEnding() && endsRole(taskOf(o.thenAction, o.thenKey))
}

// topsYieldingTickets returns the top-level resources that have an action that follows the loss of a ticket.
func (s *scheduler) topsYieldingTickets() map[*status.Resource]bool {
	tops := map[*status.Resource]bool{}
	for _, a := range s.actions {
		if a.followsTicketLoss() {
			tops[a.rsc.Top(true)] = true
		}
	}
	return tops
}

// endingsBeforeTicketLoss returns the top-level resources whose stops or demotions are ordered, directly or indirectly,
// before a resource that has to follow the loss of its ticket.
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

// relaxOrdersBeforeTicketLoss keeps an asymmetrical order from making a stop or demotion unrunnable because its
// predecessor is on an unreachable node. The wait remains, and [scheduler.skipUnreachableDependents] deals with it.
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

// A bypass removes the waits for stops and demotions on unreachable nodes.
type bypass struct {
	s           *scheduler
	unreachable map[*status.Resource]bool // the top-level resources that cannot end a role on some unreachable node
	stuck       map[*action]bool          // the results of isStuck
}

// skipUnreachableDependents visits each action that follows the loss of a ticket, and all actions that it waits for.
// It removes their waits for resources on unreachable nodes.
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

// isBeyondReach reports whether a node has not joined, or is lost and cannot be fenced yet. A remote or guest node is
// also beyond reach if the node that runs its connection or container is. So is a remote node that can be neither
// connected nor fenced.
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

// isStuck reports whether an action cannot run, or waits for one that cannot run.
func (b bypass) isStuck(a *action) bool {
	stuck, known := b.stuck[a]
	if !known {
		b.stuck[a] = false // The search must end at a cycle.
		stuck = !a.belongsInGraph() ||
			slices.ContainsFunc(a.before, func(in *orderingEdge) bool { return b.s.wouldWait(a, in) && b.isStuck(in.action) })
		b.stuck[a] = stuck
	}
	return stuck
}

// rewire makes an action wait for the predecessors of its unreachable inputs instead of those inputs. It returns the
// stops, demotions and related actions that the action still waits for.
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

// inheritInputs makes an action wait for the stops, demotions and related actions that precede a skipped input. It
// does not inherit the wait for a fencing or for a new connection.
func (b bypass) inheritInputs(a, skipped *action) {
	for _, in := range skipped.before {
		if b.s.wouldWait(skipped, in) && (in.action.isPartOfEnding() || !b.isStuck(in.action)) {
			a.before = append(a.before, b.s.newEdge(in.action, relOrdered|relUnrunnableFirstBlocks))
		}
	}
}

// isUnreachable reports whether an action will not run because it ends a role on an unreachable node, or because it marks
// the end of that role in a group, clone or bundle. Such an action must never be made to run, since the resource could
// then start elsewhere.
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

// isPartOfEnding reports whether the action is a stop or demotion, marks the end of one, or is a notification about one.
func (a *action) isPartOfEnding() bool {
	return a.rsc != nil && slices.Contains([]string{taskStop, taskStopped, taskDemote, taskDemoted}, instanceTask(a))
}
