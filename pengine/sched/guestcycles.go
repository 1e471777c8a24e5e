// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// This file breaks an ordering cycle in the fencing of guest nodes. A guest node is fenced by stopping
// its container, and the resources in the guest count as stopped only after that. But if one of those
// resources is ordered after the container, it has to stop before the container does. Pacemaker leaves
// this cycle in the graph, and the guest is never recovered.

// breakGuestFencingCycles removes the cycles in which the fencing of a guest node waits for itself.
func (s *scheduler) breakGuestFencingCycles() {
	if !s.c.IsRunByQuorate() {
		return
	}
	for _, n := range s.nodes {
		if !n.IsGuest() || !n.RemoteReset || n.Connection.Launcher.Is(status.ReplicaContainer) {
			continue
		}
		for _, op := range []string{"off", "reboot"} {
			if f := s.singletons["stonith-"+n.Name+"-"+op]; f != nil && s.isInCycle(f) {
				s.stopOutsideGuestFirst(f)
			}
		}
	}
}

// stopOutsideGuestFirst breaks the cycle for the guest fencing action f. The fencing waits for some
// stops outside the guest, which in turn wait for the stops inside the guest. This function removes the
// second wait. The stops outside the guest keep their order among themselves.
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
	// A group or clone may now count as stopped while it still runs in the guest. To be safe, make
	// starts, promotions and migrations wait for the fencing.
	earlier := s.predecessors(f)
	for _, a := range s.actions {
		if a.activates() && !earlier[a] {
			order(f, a, relOrdered)
		}
	}
}

// activates reports whether the action starts, promotes or migrates a resource.
func (a *action) activates() bool {
	return a.task == taskStart || a.task == taskPromote || a.task == taskMigrateTo
}
