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

// The source of a connection's migration leaves the remote node's state for the target to write. If the DC abandons
// the migration, the stop on the source releases the remote daemon, which may then shut down. The source must record
// that disconnection, or the remote node would be fenced when it cannot be connected again.

// A handover is the migration of an idle remote node's connection, before any node has been told to connect.
type handover struct {
	remote *remote

	// This controller has seen every order to connect as long as its ring and its group membership stay the same.
	ring   messaging.RingID
	member messaging.MemberID
}

// beginHandover remembers a remote node if it is known to run nothing. Call it before detaching from the node.
func (l *Node) beginHandover(r *remote) {
	isBusy := len(r.unfinishedOps) > 0 || len(l.unprobedOn(r)) > 0 ||
		slices.ContainsFunc(r.history.Resources(), (*history.Resource).Active)
	if !isBusy && !r.guest && r.live && r.shown && l.keepsRemoteOnline(r.name) {
		l.handovers[r.name] = handover{remote: r, ring: l.Ring, member: l.Member}
	}
}

// noteConnectOrder forgets the handover and the released state of a remote node when any cluster node is told to connect
// to it, because resources may then start on the remote node. Call it for every action that a DC sends to any node.
func (l *Node) noteConnectOrder(a *graph.Action) {
	if a.OfConnection() && isActivating(a.Operation) {
		delete(l.handovers, a.Primitive.ID)
		delete(l.released, a.Primitive.ID)
	}
}

// abandonHandover records a remote node as disconnected and idle, provided that no resource can have reached the node
// since its handover began.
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
