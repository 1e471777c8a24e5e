// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// This file decides when a guest node counts as down. One of three conditions must hold:
// the guest's container was stopped, the container's host was fenced, or the container
// runs on none of its possible hosts. An empty operation history does not prove any of
// these conditions.
//
// Pacemaker does not check these conditions. For compatibility, the checks are skipped for a CIB
// that comes from Pacemaker.

// awaitContainer delays the fencing action of a guest node until the guest's container is
// known to be down.
func (s *scheduler) awaitContainer(l *rsc, f *action) {
	if !s.c.IsRunByQuorate() {
		return
	}
	const rel = relOrdered | relUnrunnableFirstBlocks
	for _, stop := range l.findTask(taskStop, nil, false) {
		if !stop.is(pseudo) {
			order(stop, f, rel)
		}
	}
	proofs, possible := l.actionsProvingStopped()
	if slices.ContainsFunc(l.ActiveOn, func(host *node) bool { return len(l.findTask(taskStop, host, true)) == 0 }) {
		// The transition does not stop the container on one of its hosts, so the guest will not go down.
		possible = false
	}
	for _, host := range l.lostHosts() {
		if s.c.CanFence(host) {
			proofs = append(proofs, s.fenceOp(host, "", false, "", false))
		} else if s.c.Options.FencingEnabled {
			possible = false
		}
	}
	for _, proof := range proofs {
		order(proof, f, rel)
	}
	if !possible {
		f.clear(runnable)
	}
}

// endsGuest reports whether n is a guest node whose container stops in the finished graph or has already stopped.
// The unmanaged resources on n go down with the container, although the history of n still shows them as active.
func (s *scheduler) endsGuest(n *node) bool {
	if !n.IsGuest() {
		return false
	}
	container := s.of[n.Connection.Launcher]
	if len(container.ActiveOn) == 0 {
		return len(n.Connection.ActiveOn) == 0
	}
	return slices.ContainsFunc(container.interruptions(), func(stop *action) bool { return stop.is(inGraph) })
}

// guestToReset returns the guest node of the container r, provided that the guest has to be fenced. Otherwise it
// returns nil. A guest node is fenced by stopping its container.
func (r *rsc) guestToReset() *node {
	if conn := r.guestConnection(); conn != nil {
		if guest := r.s.findNode(conn.ID); guest != nil && guest.RemoteReset {
			return guest
		}
	}
	return nil
}

// lostHosts returns the unclean nodes on which a container is active, or to which it may have migrated.
func (r *rsc) lostHosts() []*node {
	hosts := slices.Clone(r.ActiveOn)
	for _, source := range r.ActiveOn {
		ops, start, stop := status.SortedHistory(r.s.c.History(source.Name, r.ID))
		for _, op := range ops[max(start, stop)+1:] {
			if document.Get(op, "operation") == taskMigrateTo {
				hosts = append(hosts, r.s.findNode(document.Get(op, "migrate_target")))
			}
		}
	}
	return slices.DeleteFunc(hosts, func(n *node) bool { return n == nil || !n.Unclean || n.IsGuest() })
}

// actionsProvingStopped returns the probes and fencing actions whose success would prove that a container is stopped.
// It returns no actions if the container is known to be active. The second result is false if the container might be on
// a host that can be neither probed nor fenced.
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
			// Create the fencing action as optional. fenceAndShutDown decides later whether the node is really fenced.
			proofs = append(proofs, s.fenceOp(n, "", true, "", false))
		case s.c.Options.FencingEnabled:
			possible = false
		}
	}
	return proofs, possible
}

// allowsNesting reports whether r is the container of a guest node and may itself run on a remote node.
func (r *rsc) allowsNesting() bool {
	conn := r.guestConnection()
	return conn != nil && conn.has(nestingAllowed)
}

// cannotRunInGuest reports whether the resource is of a kind that cannot run on a guest node.
func (r *rsc) cannotRunInGuest() bool {
	return r.Any(status.FenceDevice|status.IsConnection) || r.guestConnection() != nil && !r.allowsNesting()
}

// isUnrelatedToGuest reports whether the resource is unaffected by the fencing of guest node n. It
// returns false if n is not a guest node.
func (r *rsc) isUnrelatedToGuest(n *node) bool {
	if !n.IsGuest() || r.Resource == n.Connection || r.Resource == n.Connection.Launcher {
		return false
	}
	return r.cannotRunInGuest() && r.s.c.IsRunByQuorate()
}

// awaitUnknownGuests keeps a resource from becoming active twice. If a guest node has no operation
// history for a resource, the resource might already be running in that guest. The resource's start
// or promotion therefore waits until the guest is known to be down. No wait is needed if the
// cluster can connect to the guest and probe the resource there.
func (s *scheduler) awaitUnknownGuests() {
	for _, n := range s.nodes {
		s.blockHiddenResources(n)
		s.blockPromotionsBeside(n)
		if !n.IsGuest() || n.Connection.Launcher.Is(status.ReplicaContainer) || !s.c.IsRunByQuorate() {
			continue
		}
		// An administrator might have started the container by hand on a host where the container has not been probed.
		// In that case, the guest's history and the record of its fencing are out of date. The DC deletes the history
		// and the fencing record if a probe finds the container running. They are also out of date if the
		// container runs twice, as it does after a fence device has falsely reported success.
		probes, _ := s.of[n.Connection.Launcher].actionsProvingStopped()
		mayBeOutdated := slices.ContainsFunc(probes, (*action).isProbe) || len(n.Connection.Launcher.ActiveOn) > 1 && n.RemoteFenced
		if n.RemoteFenced && !mayBeOutdated {
			continue
		}
		proofs := s.actionsProvingGuestDown(n)
		unreachable := s.keepsRunningUnconnected(n)
		if len(proofs) == 0 && !unreachable {
			continue
		}
		waiting := activationsOfUnprobed(s.rscs, n, mayBeOutdated, nil)
		if len(waiting) == 0 {
			continue
		}
		// Put one pseudo action per guest between the two lists of actions. Ordering every
		// waiting action directly after every probe or fencing action would need a quadratic
		// number of graph inputs.
		barrier := s.pseudoAction("probed-" + n.Name + "-host")
		for _, proof := range proofs {
			order(proof, barrier, relFirstImpliesThen|relUnrunnableFirstBlocks)
		}
		for _, a := range waiting {
			order(barrier, a, relOrdered|relUnrunnableFirstBlocks)
		}
		if unreachable {
			barrier.clear(runnable)
			s.warnOfBlock("resources that may be running on guest node " + n.Name +
				" are blocked until it is connected, or until its unmanaged container " + n.Connection.Launcher.ID + " has stopped")
		}
	}
}

// blockPromotionsBeside blocks all promotions in a bundle if one of its replicas might already be promoted. The
// argument n is the guest node of that replica. The replica might be promoted if n has no history for the bundle's
// primitive, and the replica can be neither probed nor stopped.
func (s *scheduler) blockPromotionsBeside(n *node) {
	if !n.IsGuest() || !s.c.WasInUse(n) || n.Connection.Is(status.Removed) {
		return
	}
	container := s.of[n.Connection.Launcher]
	instance := container.containedResource()
	if instance == nil || instance.knownOn(n) || !instance.mayBeActiveOn(n) {
		return
	}
	hides := func(host *node) bool { return s.isUnreachable(host) && container.mayBeActiveOn(host) }
	if !s.keepsRunningUnconnected(n) && (len(container.ActiveOn) > 0 || !slices.ContainsFunc(s.nodes, hides)) {
		return
	}
	for _, r := range instance.top().primitives() {
		for _, a := range r.activations() {
			if a.task == taskPromote {
				a.clear(runnable)
				s.warnOfBlock("promotions in bundle " + container.parent.ID +
					" are blocked until its replica " + n.Name + " is connected or known to be down")
			}
		}
	}
}

// keepsRunningUnconnected reports whether a guest node stays out of reach during the transition.
// Such a guest is running, but the cluster will neither connect to it nor stop it.
func (s *scheduler) keepsRunningUnconnected(n *node) bool {
	l, conn := s.of[n.Connection.Launcher], s.of[n.Connection]
	if len(l.ActiveOn) == 0 || l.Is(status.Managed) {
		return false
	}
	willConnect := conn.Is(status.Managed) && conn.assigned != nil
	return !n.Online || len(conn.ActiveOn) == 0 && !willConnect
}

// actionsProvingGuestDown returns a list of actions. Once all of them have succeeded, the guest node is known to be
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

// activationsOfUnprobed collects the start and promote actions of resources that might already be running in a
// guest node. If mayBeOutdated is true, the guest's history is ignored.
func activationsOfUnprobed(list []*rsc, guest *node, mayBeOutdated bool, actions []*action) []*action {
	for _, r := range list {
		if len(r.children) > 0 {
			actions = activationsOfUnprobed(r.children, guest, mayBeOutdated, actions)
			continue
		}
		if r.InBundle() && !r.mayBeActiveOn(guest) {
			continue
		}
		if r.cannotRunInGuest() || !mayBeOutdated && (r.knownOn(guest) || r.s.c.IsRecordedStopped(r.Resource, guest)) {
			continue
		}
		mayBeReported := r.isReportedBy(guest) || r.s.c.IsUntracked(guest) && r.mayHaveBeenAllowedOn(guest, true)
		if a := r.allowed.get(guest); (a == nil || a.probe == status.ProbeNever) && !mayBeReported {
			continue
		}
		actions = append(actions, r.activations()...)
	}
	return actions
}

// The activations method returns the actions that would start or promote a primitive. It includes the start actions if
// the primitive is inactive, and the promote actions if the primitive is not promoted. For a failed primitive, it
// always includes both kinds. The reason is that a failed probe makes a resource look active, even if the resource has
// never run. The same goes for a primitive with the flag [status.UnconfirmedOnLostNode].
func (r *rsc) activations() (actions []*action) {
	inDoubt := r.Any(status.Failed|status.UnconfirmedOnLostNode) && r.s.c.IsRunByQuorate()
	if len(r.ActiveOn) == 0 || inDoubt {
		actions = r.findTask(taskStart, nil, false)
	}
	if r.Role != status.RolePromoted || inDoubt {
		actions = append(actions, r.findTask(taskPromote, nil, false)...)
	}
	return actions
}

// nodesNotReconnected returns the names of the nodes that were expected to reconnect
// ([status.Node.Reconnecting]) but will not. Either the graph does not start the node's connection, or
// it stops the node's container.
func (s *scheduler) nodesNotReconnected() []string {
	var names []string
	for _, n := range s.nodes {
		if !n.Reconnecting {
			continue
		}
		conn := s.of[n.Connection]
		start := conn.latestAction("", taskStart, nil)
		if start == nil || !start.is(inGraph) || conn.launcher != nil && len(conn.launcher.interruptions()) > 0 {
			names = append(names, n.Name)
		}
	}
	return names
}

// interruptions returns the required stops that actually interrupt the resource. It omits the
// cleanup stop on the source node of a live migration.
func (r *rsc) interruptions() (stops []*action) {
	for _, stop := range r.findTask(taskStop, nil, false) {
		if !stop.is(optional) && !stop.is(migratable) && !stop.is(migrationAbort) {
			stops = append(stops, stop)
		}
	}
	return stops
}
