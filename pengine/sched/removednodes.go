// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/status"
)

// A remote or guest node that was removed from the configuration is known only from the history of its
// connection. Likewise, only the history of a removed container shows how to fence its guest. If
// either history were deleted too early, the next transition would ignore the node and start its
// resources elsewhere.
//
// Pacemaker deletes these histories as soon as the connection or container has stopped. For
// compatibility, so does the scheduler for a CIB that comes from Pacemaker.

// keepRemovedNodesKnown delays the deletion of a removed node's connection and container from the
// history until nothing can run on that node.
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

// actionsEmptying returns the actions after which nothing runs on a remote or guest node. The second
// result is false if the graph lacks some of these actions.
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

// isLostRemovedGuest reports whether a guest node that was removed from the configuration cannot be
// reached, and may run resources that its history does not show. Only its fencing can end them.
func (s *scheduler) isLostRemovedGuest(n *node) bool {
	if !n.IsGuest() || n.Online || !n.Connection.Is(status.Removed) || !s.c.WasInUse(n) {
		return false
	}
	container := s.of[n.Connection.Launcher]
	mayRun := len(container.ActiveOn) > 0 || slices.ContainsFunc(s.nodes, container.isReportedBy)
	return mayRun && slices.ContainsFunc(s.rscs, func(r *rsc) bool { return r.mayBeActiveOn(n) })
}

// awaitRemovedReplicas makes the promotions in a bundle wait for the containers of its removed replicas.
// Such a replica is not probed, so its instance may be promoted without a history that says so.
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

// banFutureContainers keeps a container off remote and guest nodes while the name of its guest still belongs
// to a removed node. It would have to leave them as soon as it has its guest.
func (s *scheduler) banFutureContainers() {
	for _, id := range s.c.Postponed {
		if r := s.of[s.c.FindResource(id, status.MatchExact)]; r != nil && r.Variant == status.Primitive {
			r.avoidRemoteNodes()
		}
	}
}

// replanPostponedChanges asks for another plan after each stop or fencing that may let a postponed change
// take effect.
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
