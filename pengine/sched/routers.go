// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file chooses a router for each action on a remote node whose connection stops, restarts or moves. The router
// is the cluster node that forwards the action, so it must be connected to the remote node for as long as the action
// runs. Routers are chosen last, because the choice depends on the order of the actions in the finished graph.
//
// Pacemaker chooses the forwarding node from the type of action, such as start or stop. For compatibility, this
// scheduler does the same for a CIB that comes from Pacemaker.

// A handover describes how a transition stops, restarts or moves a remote connection. Any of its fields can be nil.
type handover struct {
	holder    *node   // the node that is connected before the change
	connect   *action // the action that connects the holder, if the holder is not connected yet
	release   *action // the action that ends the old connection
	reconnect *action // the action that makes the new connection
}

// routeActions handles remote nodes whose connection stops, restarts or moves. It orders each action on such a
// node entirely before or entirely after the change to the connection. It then routes the action through the
// cluster node that is connected while the action runs.
//
// A guest node is handled only if its connection can migrate. Any other guest connection simply runs on the same
// node as the guest's container.
func (s *scheduler) routeActions() {
	handovers := map[*node]*handover{}
	for _, n := range s.nodes {
		conn := n.Connection
		if conn == nil || !n.RemoteTracked && !s.c.IsRunByQuorate() {
			continue
		}
		if len(conn.ActiveOn) == 0 && len(n.Running) == 0 || n.IsGuest() && !conn.Is(status.Migratable) {
			continue
		}
		if h := s.of[conn].plannedHandover(); h.connect != nil || h.release != nil || h.reconnect != nil {
			handovers[n] = &h
		}
	}
	if len(handovers) == 0 {
		return
	}
	for _, r := range s.rscs {
		if c, ok := r.v.(clone); ok {
			c.completeActions() // notifications need routers too
		}
	}
	routed := slices.DeleteFunc(slices.Clone(s.actions), func(a *action) bool {
		return handovers[a.node] == nil || !a.needsExecutor() || !a.belongsInGraph()
	})
	for _, a := range routed {
		handovers[a.node].breakCycleWithRelease(a)
	}
	for _, a := range routed {
		handovers[a.node].route(a)
	}
}

// breakCycleWithRelease lets a connection that will be made again end without waiting for an action on its node, if
// that action itself waits for the end of the connection. [handover.route] then runs the action after the reconnection.
// Such a cycle forms if two connections restart with a common prerequisite, only one has stopped so far, and the
// action waits for another action on the disconnected node.
func (h *handover) breakCycleWithRelease(a *action) {
	if h.release == nil || h.reconnect == nil || !h.release.rsc.reconnects() || !a.s.waitsFor(a, h.release, map[*action]bool{}) {
		return
	}
	for _, in := range h.release.before {
		if in.action == a {
			in.rel = 0
		}
	}
}

// skipUndeliverableNotifications removes the notifications for a disconnected remote or guest node from the graph,
// unless they can wait for the connection to start. Such a notification would be refused in every transition, and the
// action that it announces would never run. The instance misses the notification, as it does if the notification fails.
func (s *scheduler) skipUndeliverableNotifications() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	handovers := map[*node]*handover{}
	for _, n := range s.nodes {
		if n.Connection != nil && len(n.Running) > 0 && s.c.ConnectedNode(n.Connection) == nil {
			h := s.of[n.Connection].plannedHandover()
			handovers[n] = &h
		}
	}
	if len(handovers) == 0 {
		return
	}
	s.completeClones()
	for _, a := range s.actions {
		h := handovers[a.node]
		if h == nil || a.task != taskNotify || !a.belongsInGraph() || a.router != nil {
			continue
		}
		if h.route(a); a.router == nil {
			a.set(optional)
		}
	}
}

// needsExecutor reports whether the action is sent to the executor of its node.
func (a *action) needsExecutor() bool {
	return a.rsc != nil && !a.is(pseudo) && a.task != taskClear && a.task != taskLRMDelete
}

// plannedHandover returns the changes that the graph makes to a connection resource.
func (r *rsc) plannedHandover() handover {
	h := handover{holder: r.s.c.ConnectedNode(r.Resource)}
	if r.migrateFrom != nil && r.migrateFrom.belongsInGraph() {
		h.holder, h.connect = r.migrateFrom.node, r.migrateFrom
	}
	for _, a := range r.actions {
		switch {
		case a == h.connect || a.is(pseudo) || !a.belongsInGraph():
		case a.task == taskStart, a.task == taskMigrateFrom:
			h.reconnect = a
		case a.node == h.holder && (a.task == taskMigrateTo || a.task == taskStop && h.release == nil):
			h.release = a
		}
	}
	return h
}

// The route method chooses the cluster node that forwards an action to a remote node. It prefers the connection's
// new host, because the action then runs after the reconnection and cannot delay it. The method uses the old host
// if the connection has no new host, or if the reconnection already waits for the action.
func (h *handover) route(a *action) {
	switch {
	case h.reconnect != nil && requireBefore(h.reconnect, a):
		a.router = h.reconnect.node
	case h.holder != nil:
		a.router = h.holder
		requireBefore(h.connect, a)
		requireBefore(a, h.release)
	}
}

// requireBefore makes one action wait for another. Unlike a plain ordering, this wait also applies to the cleanup stop
// at the end of a migration. It returns false and does nothing if either action is nil, or if the ordering would form a
// cycle.
func requireBefore(first, then *action) bool {
	if first == nil || then == nil || first.s.dependsOn(first, then, map[*action]bool{}) {
		return false
	}
	then.before = slices.DeleteFunc(then.before, func(in *orderingEdge) bool { return in.action == first })
	first.after = slices.DeleteFunc(first.after, func(out *orderingEdge) bool { return out.action == then })
	return order(first, then, relOrdered|relUnrunnableFirstBlocks)
}
