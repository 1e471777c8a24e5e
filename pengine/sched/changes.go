// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// A Change is one line of a transition summary.
type Change struct {
	// Verb names the change. If the change concerns a node rather than a resource, Node is
	// set, and Verb is "Shutdown" or a fencing action such as "Fence (reboot)".
	Verb     string
	Node     string
	Resource string
	From, To string // node names; empty if there is no such node
	Role     status.Role
	Next     status.Role
	Reason   string
	Blocked  bool
}

// result builds the Result of the scheduler run.
func (s *scheduler) result() *Result {
	r := &Result{
		Cluster:   s.c,
		Graph:     s.graph,
		Scores:    s.scores,
		Notes:     s.notes,
		RecheckBy: s.c.RecheckBy,
		Errors:    s.c.Errors,
		Warnings:  s.c.Warnings,
		Blocks:    s.blocks,
		s:         s,
	}
	for _, a := range slices.Backward(s.actions) {

		if a.rsc != nil || a.is(optional) {
			continue
		}
		c := Change{Reason: a.reason}
		switch a.task {
		case taskShutdown:
			c.Verb = "Shutdown"
		case taskFence:
			c.Verb = "Fence (" + a.meta.get("stonith_action") + ")"
			if op := a.meta.get("stonith_action"); a.is(inGraph) && !a.is(pseudo) && op != "on" {
				r.Fence = append(r.Fence, a.node.Name)
			} else if op != "on" && a.node.ResetReason != "" {
				r.guestFencings = append(r.guestFencings, a.node)
			}
		default:
			continue
		}
		c.Node = a.node.Name
		if a.node.IsGuest() {
			c.Node += " (resource: " + a.node.Connection.Launcher.ID + ")"
		}
		r.Changes = append(r.Changes, c)
	}
	r.Changes = slices.Grow(r.Changes, len(s.of))
	for _, x := range s.rscs {
		r.Changes = append(r.Changes, x.v.changes()...)
	}
	return r
}

// FencingCauses returns a log message for each node that the graph fences, stating the reason. A guest node is
// omitted if its container resource has failed, because that failure is logged already.
func (r *Result) FencingCauses() []string {
	var list []string
	for _, c := range r.Changes {
		if slices.Contains(r.Fence, c.Node) && strings.HasPrefix(c.Verb, "Fence") {
			list = append(list, "Cluster node "+c.Node+" will be fenced: "+cmp.Or(c.Reason, "no reason given"))
		}
	}
	for _, guest := range r.guestFencings {
		list = append(list, "Guest node "+guest.Name+" will be fenced by stopping "+guest.Connection.Launcher.ID+": "+guest.ResetReason)
	}
	return list
}

func (p primitive) changes() []Change {
	r := p.rsc
	if len(r.children) > 0 {
		var out []Change
		for _, k := range r.children {
			out = append(out, k.v.changes()...)
		}
		return out
	}
	var current *node
	if len(r.ActiveOn) > 0 {
		current = r.CurrentNode()
		if r.Role == status.RoleStopped {
			r.Role = status.RoleStarted
		}
	}
	next := r.node()
	if current == nil && (r.Is(status.Removed) || next == nil) || !r.Is(status.Managed) {
		return nil
	}
	return r.summarizeChange(current, next)
}

func first(list []*action) *action {
	if len(list) == 0 {
		return nil
	}
	return list[0]
}

func (r *rsc) summaryLine(verb string, from, to *node, a, source *action) []Change {
	if source == nil {
		source = a
	}
	c := Change{Verb: verb, Resource: r.ID, Role: r.Role, Next: r.NextRole}
	if from != nil {
		c.From = from.Name
	}
	if to != nil {
		c.To = to.Name
	}
	if source != nil {
		c.Reason = source.reason
	}
	c.Blocked = a != nil && !a.is(runnable)
	return []Change{c}
}

// summarizeChange returns the transition summary lines for one resource.
func (r *rsc) summarizeChange(current, next *node) []Change {
	moving := current != nil && next != nil && current != next
	start := first(r.findTask(taskStart, next, false))
	var stopOn *node
	if start != nil && start.is(runnable) {
		stopOn = current
	}
	stop := first(r.findTask(taskStop, stopOn, false))
	if stop == nil && r.has(stopUnexpected) {
		stop = first(r.findTask(taskStop, nil, false))
	}
	promote, demote := first(r.findTask(taskPromote, next, false)), first(r.findTask(taskDemote, next, false))
	if r.Role == r.NextRole {
		return r.summarizeSameRole(current, next, moving, start, stop, promote, demote)
	}
	switch {
	case stop != nil && (r.NextRole == status.RoleStopped || start != nil && !start.is(runnable)):
		var out []Change
		for _, n := range r.ActiveOn {
			why := start
			op := first(r.findTask(taskStop, n, false))
			if op != nil && op.reason != "" {
				why = op
			}
			out = append(out, r.summaryLine("Stop", n, nil, op, why)...)
		}
		return out
	case stop != nil && r.Is(status.Failed|status.StopIfFailed):
		return r.summaryLine("Recover", current, next, stop, start)
	case moving:
		return r.summaryLine("Move", current, next, stop, nil)
	case r.has(reloading):
		return r.summaryLine("Reload", current, next, start, nil)
	case stop != nil && !stop.is(optional):
		return r.summaryLine("Restart", current, next, start, nil)
	case r.Role == status.RolePromoted:
		return r.summaryLine("Demote", current, next, demote, nil)
	case r.NextRole == status.RolePromoted:
		return r.summaryLine("Promote", current, next, promote, nil)
	case r.Role == status.RoleStopped && r.NextRole > status.RoleStopped:
		return r.summaryLine("Start", current, next, start, nil)
	}
	return nil
}

func (r *rsc) summarizeSameRole(current, next *node, moving bool, start, stop, promote, demote *action) []Change {
	if next == nil {
		return nil
	}
	migrate := first(r.findTask(taskMigrateFrom, next, false))
	switch {
	case migrate != nil && current != nil && migrate.is(runnable):
		return r.summaryLine("Migrate", current, next, start, nil)
	case r.has(reloading):
		return r.summaryLine("Reload", current, next, start, nil)
	case start == nil || start.is(optional):
		if demote != nil && promote != nil && !demote.is(optional) && !promote.is(optional) {
			return r.summaryLine("Re-promote", current, next, promote, demote)
		}
		return nil
	case !start.is(runnable):
		why := start
		if stop != nil && stop.reason != "" {
			why = stop
		}
		return r.summaryLine("Stop", current, nil, stop, why)
	case moving:
		verb := "Move"
		if r.Is(status.Failed) {
			verb = "Recover"
		}
		return r.summaryLine(verb, current, next, stop, nil)
	case r.Is(status.Failed):
		return r.summaryLine("Recover", current, nil, stop, nil)
	}
	return r.summaryLine("Restart", current, next, start, nil)
}
