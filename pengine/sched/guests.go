// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// This file decides when a guest node counts as down. One of three conditions must hold:
// the guest's container was stopped, the container's host was fenced, or the container
// runs on none of its possible hosts. An empty operation history does not prove any of
// these conditions.
//
// Pacemaker does not have these rules. For compatibility, they are skipped if all entries in
// the operation history were written by Pacemaker.

// awaitContainer delays the fencing action of a guest node until the guest's container is
// known to be down.
func (s *scheduler) awaitContainer(l *rsc, f *action) {
	if !s.hasQuorateHistory() {
		return
	}
	const rel = relOrdered | relUnrunnableFirstBlocks
	for _, stop := range l.findTask(taskStop, nil, false) {
		if !stop.is(pseudo) {
			order(stop, f, rel)
		}
	}
	proofs, possible := l.actionsProvingStopped()
	for _, proof := range proofs {
		order(proof, f, rel)
	}
	if !possible {
		f.clear(runnable)
	}
}

// actionsProvingStopped returns the probes and fencing actions that must succeed to prove that a
// container is stopped. A container that is known to be active needs none. The second
// result is false if a possible host can be neither probed nor fenced.
func (r *rsc) actionsProvingStopped() (proofs []*action, possible bool) {
	if len(r.ActiveOn) > 0 {
		return nil, true
	}
	s := r.s
	possible = true
	for _, n := range s.nodes {
		switch {
		case r.Probed.Has(n), n.Remote && !r.allowsNesting():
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

// allowsNesting reports whether r is the container of a guest node and may itself run on a remote
// node.
func (r *rsc) allowsNesting() bool {
	conn := r.guestConnection()
	return conn != nil && conn.has(nestingAllowed)
}

// cannotRunInGuest reports whether the resource is of a kind that cannot run on a guest node.
func (r *rsc) cannotRunInGuest() bool {
	return r.Any(status.FenceDevice|status.IsConnection) || r.guestConnection() != nil && !r.allowsNesting()
}

// isUnrelatedToGuest reports whether n is a guest whose fencing cannot affect the resource.
func (r *rsc) isUnrelatedToGuest(n *node) bool {
	if !n.IsGuest() || r.Resource == n.Connection || r.Resource == n.Connection.Launcher {
		return false
	}
	return r.cannotRunInGuest() && r.s.hasQuorateHistory()
}

// awaitUnknownGuests delays the start of a resource that might already be running in a
// guest node. The resource might be running there if the guest has no operation history
// for it. No such delay is needed if the cluster can connect to the guest, because it can
// then probe the resource there.
func (s *scheduler) awaitUnknownGuests() {
	for _, n := range s.nodes {
		if !n.IsGuest() || n.Connection.Launcher.Is(status.ReplicaContainer) || !s.hasQuorateHistory() {
			continue
		}
		if n.RemoteFenced {
			continue
		}
		proofs := s.actionsProvingGuestDown(n)
		if len(proofs) == 0 {
			continue
		}
		starts := startsOfUnprobedResources(s.rscs, n, nil)
		if len(starts) == 0 {
			continue
		}
		// Use one pseudo action per guest as a barrier, so that the number of graph inputs
		// grows only linearly.
		barrier := s.pseudoAction("probed-" + n.Name + "-host")
		for _, proof := range proofs {
			order(proof, barrier, relFirstImpliesThen|relUnrunnableFirstBlocks)
		}
		for _, start := range starts {
			order(barrier, start, relOrdered|relUnrunnableFirstBlocks)
		}
	}
}

// actionsProvingGuestDown returns the actions that must succeed to prove that a guest node is
// down.
func (s *scheduler) actionsProvingGuestDown(n *node) []*action {
	for _, op := range []string{"off", "reboot"} {
		if f := s.singletons["stonith-"+n.Name+"-"+op]; f != nil && n.RemoteReset {
			return []*action{f}
		}
	}
	l := s.of[n.Connection.Launcher]
	proofs, _ := l.actionsProvingStopped()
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

// startsOfUnprobedResources finds resources that appear inactive but might be running in the
// guest node. It appends their start actions to the starts slice.
func startsOfUnprobedResources(list []*rsc, guest *node, starts []*action) []*action {
	for _, r := range list {
		if len(r.children) > 0 {
			starts = startsOfUnprobedResources(r.children, guest, starts)
			continue
		}
		if len(r.ActiveOn) > 0 || r.knownOn(guest) || r.cannotRunInGuest() || r.InBundle() {
			continue
		}
		if a := r.allowed.get(guest); a != nil && a.probe != status.ProbeNever {
			starts = append(starts, r.findTask(taskStart, nil, false)...)
		}
	}
	return starts
}

// reconnectsAllNodes reports whether the graph starts the connection of every node marked
// [status.Node.Reconnecting]. For a guest node, the graph must also leave the container
// running.
func (s *scheduler) reconnectsAllNodes() bool {
	for _, n := range s.nodes {
		if !n.Reconnecting {
			continue
		}
		conn := s.of[n.Connection]
		if start := conn.latestAction("", taskStart, nil); start == nil || !start.is(inGraph) {
			return false
		}
		if conn.launcher == nil {
			continue
		}
		if stop := conn.launcher.latestAction("", taskStop, nil); stop != nil && !stop.is(optional) {
			return false
		}
	}
	return true
}
