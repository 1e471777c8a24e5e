// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// A guest node is fenced by stopping its container, and the stops in the guest follow that fencing. If a
// resource in the guest is also ordered after the container, directly or not, the container's stop waits for
// those stops. Pacemaker leaves this cycle in the graph, and the guest is never recovered.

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

// stopOutsideGuestFirst lets the stops outside a guest run before the guest's fencing f, if the fencing waits
// for them. They keep their order among themselves, but no longer wait for the stops that the fencing implies.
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
	// A group or clone may now count as stopped while it still runs in the guest, so nothing may rely on that.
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
