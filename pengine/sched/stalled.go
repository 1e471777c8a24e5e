// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// This file warns about required actions that will not run. There are two cases:
//   - The action is unrunnable and is left out of the graph. This is often intended, for example if a
//     prerequisite is disabled. It causes a warning only if the reason is a fault or an unmanaged
//     resource.
//   - The action is in the graph, but waits for a missing action or is part of a cycle. This always
//     causes a warning.

// maxNamedActions limits the number of actions that one warning names.
const maxNamedActions = 5

// warnAboutStalledActions warns about planned actions that will not run. It adds one warning per cause.
func (s *scheduler) warnAboutStalledActions() {
	if !s.c.IsRunByQuorate() {
		return
	}
	finder := causeFinder{waiting: s.actionsWaitingForever(), causes: map[*action]string{}}
	var causes []string
	stalled := map[string][]string{}
	for _, a := range s.actions {
		if a.is(inGraph) && !finder.waiting[a] || !a.changesService() {
			continue
		}
		cause := finder.causeOf(a)
		if cause == "" {
			continue
		}
		if stalled[cause] == nil {
			causes = append(causes, cause)
		}
		stalled[cause] = append(stalled[cause], a.describe())
	}
	for _, cause := range causes {
		list := stalled[cause]
		if more := len(list) - maxNamedActions; more > 0 {
			list = append(list[:maxNamedActions], "and "+strconv.Itoa(more)+" more")
		}
		s.warnOfBlock("planned actions are blocked because " + cause + ": " + strings.Join(list, ", "))
	}
}

// warnOfBlock adds a warning which says that actions are blocked.
func (s *scheduler) warnOfBlock(text string) {
	s.c.Warnings, s.blocks = appendNew(s.c.Warnings, text), appendNew(s.blocks, text)
}

// changesService reports whether the action is a required start, stop, promotion or demotion of a
// managed primitive, or a required fencing or shutdown of a node.
func (a *action) changesService() bool {
	if a.is(optional) || a.node == nil {
		return false
	}
	switch a.task {
	case taskFence, taskShutdown:
		return true
	case taskStart, taskStop, taskPromote, taskDemote:
		return a.rsc.isVariant(status.Primitive) && a.rsc.Is(status.Managed)
	}
	return false
}

// describe returns a phrase such as "start of db on node1".
func (a *action) describe() string {
	switch {
	case a.task == taskShutdown:
		return "shutdown of " + a.node.Name
	case a.task == taskFence && a.meta.get("stonith_action") == "on":
		return "unfencing of " + a.node.Name
	case a.task == taskFence:
		return "fencing of " + a.node.Name
	case !a.rsc.isVariant(status.Primitive):
		return a.key
	case a.node == nil:
		return a.task + " of " + a.rsc.PrintableID()
	}
	return a.task + " of " + a.rsc.PrintableID() + " on " + a.node.Name
}

// actionsWaitingForever returns the actions that are in the graph but can never run, even if every action that
// does run succeeds.
func (s *scheduler) actionsWaitingForever() map[*action]bool {
	const visiting, runs, waits = 1, 2, 3
	state := make([]uint8, len(s.actions)+1)
	waiting := map[*action]bool{}
	var canRun func(a *action) bool
	canRun = func(a *action) bool {
		if state[a.id] == 0 && a.is(inGraph) {
			state[a.id] = visiting
			if slices.ContainsFunc(a.before, func(in *orderingEdge) bool { return in.graph && !canRun(in.action) }) {
				state[a.id], waiting[a] = waits, true
			} else {
				state[a.id] = runs
			}
		}
		return state[a.id] == runs
	}
	for _, a := range s.actions {
		canRun(a)
	}
	return waiting
}

// A causeFinder determines why an action does not run.
type causeFinder struct {
	waiting map[*action]bool
	causes  map[*action]string
}

// causeOf returns why an action does not run. It returns "" if the cause deserves no warning.
func (f causeFinder) causeOf(a *action) string {
	if cause, known := f.causes[a]; known {
		return cause
	}
	var cause string
	if f.waiting[a] {
		// Store a provisional cause. It is reported only if the search finds a cycle that leads back to this action.
		f.causes[a] = "the order constraints form a cycle that includes the " + a.describe()
		cause = f.causeOfWait(a)
	} else {
		f.causes[a] = ""
		cause = f.causeOfOmission(a)
	}
	f.causes[a] = cause
	return cause
}

func (f causeFinder) causeOfWait(a *action) string {
	for _, in := range a.before {
		if first := in.action; in.graph && (f.waiting[first] || !first.is(inGraph)) {
			if cause := f.causeOf(first); cause != "" {
				return cause
			}
			return "the " + first.describe() + " cannot run"
		}
	}
	return ""
}

func (f causeFinder) causeOfOmission(a *action) string {
	if cause, own := a.ownObstacle(); own {
		return cause
	}
	for _, b := range a.obstacles() {
		if cause := f.causeOf(b); cause != "" {
			return cause
		}
	}
	if b := a.blockedBy; b != nil && b.rsc != nil && a.rsc != nil && b.rsc.top() != a.rsc.top() {
		parts := b.primitiveActions()
		if at := slices.IndexFunc(parts, (*action).isOutOfReach); at >= 0 {
			return "the " + parts[at].describe() + " cannot run"
		}
	}
	return ""
}

// primitiveActions expands an action of a group, clone or bundle into the corresponding
// actions of its primitives. For an action of a primitive, it returns just that action.
func (a *action) primitiveActions() []*action {
	if a.rsc.isVariant(status.Primitive) {
		return []*action{a}
	}
	var list []*action
	for _, p := range a.rsc.primitives() {
		list = append(list, p.findTask(primitiveTask(p, instanceTask(a)), nil, false)...)
	}
	return list
}

// ownObstacle checks whether an action cannot run because of the state of its own resource or
// node. If so, found is true, and cause describes that state for use in a warning. The cause
// is empty if the state needs no warning. Intended and temporary states need none, and neither
// does a loss of quorum, which the cluster status already shows.
func (a *action) ownObstacle() (cause string, found bool) {
	r, n := a.rsc, a.node
	if !r.isVariant(status.Primitive) {
		return "", false
	}
	switch {
	case r.Is(status.Blocked) && len(r.ActiveOn) > 0:
		return r.PrintableID() + " is blocked on " + r.ActiveOn[0].Name, true
	case !r.Is(status.Managed):
		return r.PrintableID() + " is unmanaged", true
	case n != nil && n.Unclean && a.s.c.Quorate && !a.s.isFencedInGraph(n):
		return n.Name + " is unclean and cannot be fenced", true
	case n != nil && n.Pending && (a.isOutOfReach() || a.isProbe()):
		return n.Name + " has not joined the cluster", true
	case a.task == taskStart && r.assigned == nil && r.hasFailedEverywhere():
		return r.PrintableID() + " has failed and has no node left to run on", true
	}
	return "", n == nil || a.task == taskStart && r.assigned == nil
}

func (s *scheduler) isFencedInGraph(n *node) bool {
	f := s.fencingOf(n)
	return f != nil && f.is(inGraph)
}

// hasFailedEverywhere reports whether a recorded failure can explain why the resource is not running. It returns false
// for a disabled resource. It also returns false for a clone instance if any instance of the same clone is assigned to
// a node.
func (r *rsc) hasFailedEverywhere() bool {
	if r.Disabled() || r.top().isVariant(status.Clone) && len(r.top().assignedNodes()) > 0 {
		return false
	}
	return slices.ContainsFunc(r.s.c.Failed, func(op *status.FailedOp) bool { return op.Rsc != nil && op.Rsc.XMLID() == r.XMLID() })
}

// obstacles returns the unrunnable actions that might be the reason why the receiver is unrunnable.
func (a *action) obstacles() []*action {
	if a.blockedBy != nil {
		return []*action{a.blockedBy}
	}
	var list []*action
	if a.rsc != nil && a.rsc.Variant != status.Primitive {
		list = a.primitiveActions()
	}
	for _, in := range a.before {
		if in.rel&(relUnrunnableFirstBlocks|relMinRunnable) != 0 {
			list = append(list, in.action)
		}
	}
	return slices.DeleteFunc(list, func(b *action) bool { return b.is(runnable) })
}
