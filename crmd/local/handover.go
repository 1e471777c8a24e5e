// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// This file handles an abandoned migration of a remote node's connection resource between
// cluster nodes. During a migration, the source node does not record the remote node as
// disconnected, because the target node is about to take over. If the DC abandons the
// migration, it stops the connection resource on the source node, and the daemon on the remote
// node is then free to shut down. At that point the source node must record the disconnection
// after all. Otherwise the remote node would be fenced as soon as an attempt to reconnect
// failed.

// A handover describes a remote node's connection resource while that resource is migrating away from this node. A
// handover is recorded only if the remote node runs no resources. The handover lasts until a cluster node is told to
// connect to the remote node.
type handover struct {
	remote *remote

	// ring and member are this controller's ring ID and member ID at the start of the handover. As long as both
	// stay the same, this controller has seen every order to connect to the remote node.
	ring   messaging.RingID
	member messaging.MemberID
}

// beginHandover records a handover for a remote node if that node is known to run no resources. Call it before
// detaching from the remote node.
func (l *Node) beginHandover(r *remote) {
	isBusy := len(r.unfinishedOps) > 0 || len(l.unprobedOn(r)) > 0 ||
		slices.ContainsFunc(r.history.Resources(), (*history.Resource).Active)
	if !isBusy && !r.guest && r.live && r.shown && l.keepsRemoteOnline(r.name) {
		l.handovers[r.name] = handover{remote: r, ring: l.Ring, member: l.Member}
	}
}

// noteConnectOrder deletes a remote node from l.handovers and l.released when any cluster node is told to connect
// to the remote node. From then on, resources might start on the remote node. Call it for every action that a DC
// sends to any node.
func (l *Node) noteConnectOrder(a *graph.Action) {
	if a.OfConnection() && isActivating(a.Operation) {
		delete(l.handovers, a.Primitive.ID)
		delete(l.released, a.Primitive.ID)
	}
}

// abandonHandover records a remote node as disconnected and idle after the migration of its connection was abandoned.
// It does nothing if a resource might have reached the remote node since the migration began.
func (l *Node) abandonHandover(name string) {
	h, ok := l.handovers[name]
	delete(l.handovers, name)
	if !ok || h.ring != l.Ring || h.member != l.Member || l.heldElsewhere(name) || l.Runs(name) {
		return
	}
	isIncoming := func(o view.MigrationOrder) bool { return o.Target == name }
	if !l.IsMigrationTarget(name) && !slices.ContainsFunc(l.MigrationOrders, isIncoming) {
		l.writeDisconnected(h.remote, true, true)
	}
}
