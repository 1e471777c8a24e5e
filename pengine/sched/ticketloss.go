// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// skipUnreachableDependents lets a resource follow the loss of its ticket although a dependent resource may be running
// on an unreachable node. That dependent cannot be stopped, and waiting for it would keep the resource active while
// another site starts it. The stops and demotions on the reachable nodes keep their order.
func (s *scheduler) skipUnreachableDependents() {
	if !s.c.IsRunByQuorate() {
		return
	}
	unreachable := map[*rsc]bool{}
	var todo []*action
	for _, a := range s.actions {
		if a.isOutOfReach() {
			unreachable[a.rsc.top()] = true
		} else if endsRole(a.task) && a.rsc.isVariant(status.Primitive) && a.rsc.missesTicket() && a.belongsInGraph() {
			todo = append(todo, a)
		}
	}
	if len(unreachable) == 0 {
		return
	}
	for seen := map[*action]bool{}; len(todo) > 0; todo = todo[1:] {
		if a := todo[0]; !seen[a] {
			seen[a] = true
			todo = append(todo, s.bypassUnreachableInputs(a, unreachable)...)
		}
	}
}

// bypassUnreachableInputs removes the inputs of a that cannot run because they end a role of one of the given top-level
// resources. The action waits for the predecessors of those inputs instead. The method returns the inputs that can run.
func (s *scheduler) bypassUnreachableInputs(a *action, unreachable map[*rsc]bool) (inputs []*action) {
	bypassed := map[*action]bool{}
	for i := 0; i < len(a.before); i++ { // the loop body appends to the list
		in := a.before[i]
		switch first := in.action; {
		case !s.wouldWait(a, in):
		case first.belongsInGraph():
			inputs = append(inputs, first)
		case first.rsc != nil && unreachable[first.rsc.top()] && first.isPartOfEnding():
			in.rel = 0
			if bypassed[first] {
				continue
			}
			bypassed[first] = true
			for _, earlier := range first.before {
				if s.wouldWait(first, earlier) {
					a.before = append(a.before, s.newEdge(earlier.action, relOrdered|relUnrunnableFirstBlocks))
				}
			}
		}
	}
	return inputs
}

// wouldWait is like [scheduler.isRequiredInput], but does not change the ordering.
func (s *scheduler) wouldWait(a *action, in *orderingEdge) bool {
	edge := *in
	return s.isRequiredInput(a, &edge)
}

// isPartOfEnding reports whether the action is a stop or demotion, marks the end of one, or is a notification about one.
func (a *action) isPartOfEnding() bool {
	return slices.Contains([]string{taskStop, taskStopped, taskDemote, taskDemoted}, instanceTask(a))
}
