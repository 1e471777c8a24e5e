// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles remote and guest nodes that were removed from the configuration. The only remaining record of
// such a node is the operation history of its connection resource. To fence a removed guest node, the scheduler
// also needs the history of the guest's container. If either history were deleted too early, the next transition
// would ignore the node and would start the node's resources elsewhere.
//
// Pacemaker deletes these histories as soon as the connection or container has stopped. For
// compatibility, the scheduler does the same for a CIB that comes from Pacemaker.

// keepRemovedNodesKnown handles a node that was removed from the configuration. It keeps the operation history of the
// node's connection and container. The deletion of that history is delayed until no resource can still be running on
// the node.
func (s *scheduler) keepRemovedNodesKnown() {
	for _, n := range s.nodes {
		if n.Connection == nil || !n.Connection.Is(status.Removed) || !s.c.IsRunByQuorate() {
			continue
		}
		conn := s.of[n.Connection]
		deletions := conn.findTask(taskDelete, nil, false)
		if l := conn.launcher; l != nil && l.Is(status.Removed) {
			deletions = slices.Concat(deletions, l.findTask(taskDelete, nil, false))
		}
		steps, complete := s.actionsEmptying(n)
		for _, deletion := range deletions {
			if !complete {
				deletion.set(optional)
				continue
			}
			for _, step := range steps {
				order(step, deletion, relOrdered|relGuestAllowed)
			}
		}
	}
}

// actionsEmptying returns the stop and fencing actions that must complete before a remote or guest node is known
// to run no resources. The second result is false if any of these actions is missing from the graph.
func (s *scheduler) actionsEmptying(n *node) (steps []*action, complete bool) {
	for _, r := range n.Running {
		stops := s.of[r].findTask(taskStop, n, true)
		if len(stops) == 0 {
			return nil, false
		}
		steps = append(steps, stops...)
	}
	for _, a := range s.actions {
		stopsContainer := n.IsGuest() && a.task == taskStop && a.rsc == s.of[n.Connection.Launcher]
		if !a.is(optional) && (stopsContainer || a.task == taskFence && a.node == n) {
			steps = append(steps, a)
		}
	}
	return steps, !slices.ContainsFunc(steps, func(a *action) bool { return !a.belongsInGraph() })
}

// warnAboutAbandonedResources warns about each remote or guest node that was removed from the configuration but still
// runs unmanaged resources. Only the status section records those resources. If that section is lost, the cluster
// cannot probe the node, because the connection's parameters are gone too. A separate warning covers nodes whose
// status has already been lost.
func (s *scheduler) warnAboutAbandonedResources() {
	for _, n := range s.nodes {
		if !n.Remote || n.Connection != nil && !n.Connection.Is(status.Removed) || !s.c.IsRunByQuorate() {
			continue
		}
		if n.Unclean && s.c.IsAbandoned(n) && s.fencingOf(n) == nil {
			s.warnOfBlock("node " + n.Name + " has no configured connection, but might still be running resources; " +
				"to avoid fencing the node, either restore the connection, " +
				"or turn the node off and run stonith_admin --confirm " + n.Name)
		}
		consequence := "lose track of those resources and start a second copy of them"
		if n.IsRemote() && s.c.Options.StartupFencing {
			consequence = "make it necessary to fence the node"
		}
		var ids []string
		for _, r := range n.Running {
			if !r.Any(status.Managed | status.Removed) {
				ids = append(ids, r.PrintableID())
			}
		}
		if len(ids) > 0 {
			s.warnOfBlock("node " + n.Name + " has no configured connection, " +
				"but still runs unmanaged resources (" + strings.Join(ids, ", ") + "); " +
				"a restart of the whole cluster would " + consequence +
				", so restore the connection before you restart the cluster or manage the resources again")
		}
	}
}

// isLostRemovedGuest reports whether n is an unreachable guest node that was removed from the
// configuration but may still run resources that are missing from its history. Fencing the guest is the
// only way to stop those resources.
func (s *scheduler) isLostRemovedGuest(n *node) bool {
	if !n.IsGuest() || n.Online || !n.Connection.Is(status.Removed) || !s.c.WasInUse(n) {
		return false
	}
	container := s.of[n.Connection.Launcher]
	mayRun := len(container.ActiveOn) > 0 || slices.ContainsFunc(s.nodes, container.isReportedBy)
	return mayRun && slices.ContainsFunc(s.rscs, func(r *rsc) bool { return r.mayBeActiveOn(n) })
}

// awaitRemovedReplicas delays the promotions in a bundle until the containers of its removed replicas
// have stopped. A removed replica is not probed, so its instance could be promoted without the
// scheduler's knowledge.
func (s *scheduler) awaitRemovedReplicas() {
	for _, n := range s.nodes {
		if !n.IsGuest() || !n.Connection.Launcher.Is(status.Removed) || !s.c.WasInUse(n) {
			continue
		}
		owner := s.of[s.c.FindResource(n.Name[:max(strings.LastIndex(n.Name, "-"), 0)], status.MatchExact)]
		if owner == nil || owner.bundle == nil || owner.bundle.child == nil {
			continue
		}
		instances := owner.bundle.child.primitives()
		if slices.ContainsFunc(instances, func(r *rsc) bool { return r.Probed.Has(n) }) {
			continue
		}
		for _, stop := range s.of[n.Connection.Launcher].findTask(taskStop, nil, false) {
			for _, r := range instances {
				for _, promotion := range r.findTask(taskPromote, nil, false) {
					order(stop, promotion, relOrdered)
				}
			}
		}
	}
}

// keepRemovedAddressesForContainers delays the stop of an IP address resource that was removed from a bundle. The
// stop waits until the bundle's containers on the same node have stopped. The cluster connects to a replica
// through this address, and needs the connection to stop the replica's service. A removed address resource is not
// linked to any replica, so the bundle's name is taken from the resource's ID.
func (s *scheduler) keepRemovedAddressesForContainers() {
	for _, address := range s.rscs {
		at := strings.LastIndex(address.ID, "-ip-")
		if at < 0 || !address.Is(status.Removed) || !s.c.IsRunByQuorate() {
			continue
		}
		for _, n := range s.nodes {
			if !n.IsGuest() || !strings.HasPrefix(n.Connection.Launcher.ID, address.ID[:at]+"-") {
				continue
			}
			for _, stop := range s.of[n.Connection.Launcher].findTask(taskStop, nil, false) {
				if stop.node != nil && stop.belongsInGraph() {
					s.holdUntil(stop, address.findTask(taskStop, stop.node, true))
				}
			}
		}
	}
}

// banFutureContainers handles resources, such as virtual machines, that will soon become the container of a guest node.
// It bans these resources from all remote and guest nodes.
//
// The container of a guest node is allowed to run only on a cluster node. However, a resource is not treated as a
// container until its guest node has been created. The creation can be postponed, for example because a removed
// node still has the same name. Without the ban, the resource could start on a remote node in the meantime, and
// would have to move once the guest node was created.
func (s *scheduler) banFutureContainers() {
	for _, id := range s.c.Postponed {
		if r := s.of[s.c.FindResource(id, status.MatchExact)]; r != nil && r.Variant == status.Primitive {
			r.avoidRemoteNodes()
		}
	}
}

// replanPostponedChanges marks all stop and fencing actions so that the scheduler runs again
// after each of them. It does so only if a configuration change is waiting for a remote or
// guest node to go down (see [status.Cluster.Postponed]). Any of these actions may allow that
// change to take effect.
func (s *scheduler) replanPostponedChanges() {
	if len(s.c.Postponed) == 0 {
		return
	}
	for _, a := range s.actions {
		if a.task == taskStop || a.task == taskFence {
			a.meta.set("replan", "true")
		}
	}
}
