// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file breaks ordering cycles in the fencing of guest nodes. A guest node is fenced by
// stopping its container. Two kinds of cycle can result:
//
//   - The resources in the guest count as stopped only after the container has
//     stopped. A resource that is ordered after the container, however, has to stop
//     before the container does.
//   - The container's stop may need a remote connection to start first, but that
//     start waits for all fencing actions, including this one.
//
// Pacemaker leaves these cycles in the graph, and the guest is never recovered.

// breakGuestFencingCycles removes the cycles in which the fencing of a guest node waits for itself.
func (s *scheduler) breakGuestFencingCycles() {
	if !s.c.IsRunByQuorate() {
		return
	}
	for _, n := range s.nodes {
		if !n.IsGuest() || !n.RemoteReset {
			continue
		}
		f := s.fencingOf(n)
		if f == nil || !s.isInCycle(f) {
			continue
		}
		s.connectBeforeFencingGuest(f)
		if !n.Connection.Launcher.Is(status.ReplicaContainer) && s.isInCycle(f) {
			s.stopOutsideGuestFirst(f)
		}
	}
}

// connectBeforeFencingGuest breaks ordering cycles in which the fencing of a guest node and a start or promotion
// wait for each other. The argument f is the fencing action. For example, f might need a remote connection. The
// start of that connection, or of one of its prerequisites, might in turn wait for all fencing actions. This
// function lets the start or promotion run before f, provided that the resource is known not to run in the guest.
func (s *scheduler) connectBeforeFencingGuest(f *action) {
	mayBeInGuest := func(r *rsc) bool { return r.activeOn(f.node) || r.mayBeActiveOn(f.node) }
	for a := range s.predecessors(f) { // any order: the orderings are independent of each other
		if a.rsc == nil || !a.activates() || slices.ContainsFunc(a.rsc.top().primitives(), mayBeInGuest) {
			continue
		}
		for _, in := range a.before {
			if in.action == f {
				in.rel = 0
			}
		}
	}
}

// stopOutsideGuestFirst breaks a cycle that passes through f, which fences a guest node. Suppose that resource A runs
// outside the guest and resource B runs inside. The fencing waits for A to stop, A waits for B to stop, and B counts as
// stopped only after the fencing. This function lets A stop without waiting for B. Resources outside the guest still
// stop in their usual order.
func (s *scheduler) stopOutsideGuestFirst(f *action) {
	for a := range s.predecessors(f) { // any order: the orderings are independent of each other
		if a.node == f.node || a.activates() {
			continue
		}
		for _, in := range a.before {
			if first := in.action; first.node == f.node && first.is(pseudo) {
				in.rel = 0
			}
		}
	}
	// Without the orderings that were just removed, a group or clone might count as stopped while a part of it is still
	// running in the guest. To be safe, make all starts, promotions and migrations wait for the fencing of the guest,
	// unless the fencing itself waits for them.
	earlier := s.predecessors(f)
	for _, a := range s.actions {
		if a.activates() && !earlier[a] {
			order(f, a, relOrdered)
		}
	}
}

// warnOfOrdersAroundGuests warns about constraints of the form "start the container, then A, then B", where A runs
// outside the container's guest node and B runs inside. If the guest becomes unreachable, the only way to stop B
// is to stop the container. A would then have to stop both after B and before the container, which is impossible.
// See [scheduler.stopOutsideGuestFirst].
func (s *scheduler) warnOfOrdersAroundGuests() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	var needs requirements
	for _, n := range s.nodes {
		if !n.IsGuest() || n.Connection.InBundle() {
			continue
		}
		if needs == nil {
			needs = s.requirementsWith(relUnrunnableFirstBlocks) // asymmetrical orders do not apply to stops
		}
		container := s.of[n.Connection.Launcher]
		for _, inside := range n.Running {
			isBetween := func(p *rsc) bool {
				isOutside := len(p.ActiveOn) > 0 && !slices.Contains(p.Top(false).Nodes(false), n)
				return p.Variant == status.Primitive && p != container && !p.Is(status.IsConnection) && isOutside &&
					slices.Contains(needs.of(p), container)
			}
			prerequisites := needs.of(s.of[inside])
			if i := slices.IndexFunc(prerequisites, isBetween); i >= 0 {
				between := prerequisites[i].PrintableID()
				s.c.Warnings = appendNew(s.c.Warnings, between+" is ordered after "+container.ID+" and before "+
					inside.PrintableID()+", which runs on guest node "+n.Name+". If the guest node has to be fenced, "+
					between+" stops first, which violates the stop order. To avoid that, "+
					"add symmetrical=false to the constraint that orders "+between+" after "+container.ID)
			}
		}
	}
}

// activates reports whether the action starts, promotes or migrates a resource.
func (a *action) activates() bool {
	return a.task == taskStart || a.task == taskPromote || a.task == taskMigrateTo
}
