// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// A guest is down only if its container has been stopped, its host has been fenced, or no possible
// host runs the container. A container without a history proves none of these. Pacemaker does not
// have the rules in this file, so they are not applied if Pacemaker wrote the whole history.

// awaitContainer makes the fencing f of a guest wait for the proof that its container l is down.
func (s *scheduler) awaitContainer(l *rsc, f *action) {
	if !s.ownHistory() {
		return
	}
	const rel = relOrdered | relUnrunnableFirstBlocks
	for _, stop := range l.findTask(taskStop, nil, false) {
		if !stop.is(pseudo) {
			order(stop, f, rel)
		}
	}
	proofs, possible := l.proofsOfAbsence()
	for _, proof := range proofs {
		order(proof, f, rel)
	}
	if !possible {
		f.clear(runnable)
	}
}

// proofsOfAbsence returns the probes and fencings that must succeed before a container that is not
// known to be active counts as stopped. It returns false if a possible host can be neither probed
// nor fenced.
func (r *rsc) proofsOfAbsence() (proofs []*action, possible bool) {
	if len(r.ActiveOn) > 0 {
		return nil, true
	}
	s := r.s
	possible = true
	for _, n := range s.nodes {
		switch {
		case r.Probed.Has(n), n.Remote && !r.nests():
		case !n.Unclean:
			proofs = append(proofs, r.findTask(taskMonitor, n, true)...)
		case s.c.CanFence(n):
			proofs = append(proofs, s.fenceOp(n, "", false, "", false))
		case s.c.Options.FencingEnabled:
			possible = false
		}
	}
	return proofs, possible
}

// nests reports whether the container of a guest may itself run on a remote node.
func (r *rsc) nests() bool {
	conn := r.guestConnection()
	return conn != nil && conn.has(nestingAllowed)
}

// neverInGuest reports whether the resource is of a kind that cannot run on a guest node.
func (r *rsc) neverInGuest() bool {
	return r.Any(status.FenceDevice|status.IsConnection) || r.guestConnection() != nil && !r.nests()
}

// unrelatedToGuest reports whether n is a guest whose fencing cannot affect the resource.
func (r *rsc) unrelatedToGuest(n *node) bool {
	if !n.IsGuest() || r.Resource == n.Connection || r.Resource == n.Connection.Launcher {
		return false
	}
	return r.neverInGuest() && r.s.ownHistory()
}

// awaitUnknownGuests keeps resources from starting while they may be running in a guest that
// has no history of them. A guest that can be connected is probed instead.
func (s *scheduler) awaitUnknownGuests() {
	for _, n := range s.nodes {
		if !n.IsGuest() || n.Connection.Launcher.Is(status.ReplicaContainer) || !s.ownHistory() {
			continue
		}
		if n.RemoteFenced {
			continue
		}
		proofs := s.proofsOfEmptyGuest(n)
		if len(proofs) == 0 {
			continue
		}
		starts := startsOfPossibleTenants(s.rscs, n, nil)
		if len(starts) == 0 {
			continue
		}
		// One pseudo action for each guest keeps the number of inputs linear.
		barrier := s.pseudoAction("probed-" + n.Name + "-host")
		for _, proof := range proofs {
			order(proof, barrier, relFirstImpliesThen|relUnrunnableFirstBlocks)
		}
		for _, start := range starts {
			order(barrier, start, relOrdered|relUnrunnableFirstBlocks)
		}
	}
}

// proofsOfEmptyGuest returns the actions whose success shows that a guest is down.
func (s *scheduler) proofsOfEmptyGuest(n *node) []*action {
	for _, op := range []string{"off", "reboot"} {
		if f := s.singletons["stonith-"+n.Name+"-"+op]; f != nil && n.RemoteReset {
			return []*action{f}
		}
	}
	l := s.of[n.Connection.Launcher]
	proofs, _ := l.proofsOfAbsence()
	if n.Online {
		return proofs
	}
	for _, stop := range l.findTask(taskStop, nil, false) {
		if !stop.is(optional) && l.Is(status.Managed) {
			proofs = append(proofs, stop)
		}
	}
	return proofs
}

// startsOfPossibleTenants appends the starts of the inactive resources that may be running in a
// guest.
func startsOfPossibleTenants(list []*rsc, guest *node, starts []*action) []*action {
	for _, r := range list {
		if len(r.children) > 0 {
			starts = startsOfPossibleTenants(r.children, guest, starts)
			continue
		}
		if len(r.ActiveOn) > 0 || r.knownOn(guest) || r.neverInGuest() || r.InBundle() {
			continue
		}
		if a := r.allowed.get(guest); a != nil && a.probe != status.ProbeNever {
			starts = append(starts, r.findTask(taskStart, nil, false)...)
		}
	}
	return starts
}

// reconnectsAll reports whether the graph connects every reconnecting node, and leaves the
// containers of such guests running.
func (s *scheduler) reconnectsAll() bool {
	for _, n := range s.nodes {
		if !n.Reconnecting {
			continue
		}
		conn := s.of[n.Connection]
		if start := conn.latest("", taskStart, nil); start == nil || !start.is(inGraph) {
			return false
		}
		if conn.launcher == nil {
			continue
		}
		if stop := conn.launcher.latest("", taskStop, nil); stop != nil && !stop.is(optional) {
			return false
		}
	}
	return true
}
