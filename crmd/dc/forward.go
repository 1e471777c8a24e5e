// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition"
)

// Each method in this file passes an event to the one component of the DC that handles it.

// OnFenceRequest queues a fencing that a client has requested.
func (d *Controller) OnFenceRequest(req fencing.Request) {
	d.fencer.onRequest(req)
}

// OnFenceStatus handles a runner's announcement about its job.
func (d *Controller) OnFenceStatus(s fencing.Status) {
	d.fencer.onStatus(s)
}

// OnFenced handles a finished fencing operation.
func (d *Controller) OnFenced(e fencing.Event) {
	d.fencer.onFenced(e)
}

// OfferNewcomers invites the members that have not joined.
func (d *Controller) OfferNewcomers() {
	d.joins.offerNewcomers()
}

// OnAnnounce handles a member's announcement that it has not joined.
func (d *Controller) OnAnnounce(from messaging.MemberID, a *wire.Announce) {
	d.joins.onAnnounce(from, a)
}

// OnJoinConfirm registers a member in the CIB and then admits it.
func (d *Controller) OnJoinConfirm(from messaging.MemberID, n *peer.Node, msg *wire.JoinConfirm) {
	d.joins.onJoinConfirm(from, n, msg)
}

// OnJoinRequest handles a member's answer to the join offer.
func (d *Controller) OnJoinRequest(from messaging.MemberID, n *peer.Node, r *wire.JoinRequest) {
	d.joins.onJoinRequest(from, n, r)
}

// Removed deletes a node's CIB entries after the node was removed from the cluster.
func (d *Controller) Removed(name string) { d.OnRemoveNode(&wire.RemoveNode{Name: name}) }

// OnRemoveNode is like [Controller.Removed], but takes a message from another controller. If m.DeletesEntry is
// set, the sender deletes the node's entry in the nodes section itself. The DC then deletes that entry only if the
// entry is empty.
func (d *Controller) OnRemoveNode(m *wire.RemoveNode) {
	d.states.removeNode(m)
}

// SyncNodeStates updates the node_state attributes that are out of date.
func (d *Controller) SyncNodeStates() {
	d.states.syncNodeStates()
}

// SyncQuorum updates have-quorum in the CIB if it differs from the ring's quorum state. With quorum, the transient
// attributes of absent nodes begin to expire.
func (d *Controller) SyncQuorum() {
	d.states.syncQuorum()
	d.states.resumeExpiry()
}

// SyncWatchdog updates have-watchdog in the CIB if it is out of date.
func (d *Controller) SyncWatchdog() {
	d.states.syncWatchdog()
}

// Computed handles the result of a scheduler run.
func (d *Controller) Computed(ev step.Computed) {
	d.transitions.onComputed(ev)
}

// OnAck handles the result of an action that leaves no record in the CIB.
func (d *Controller) OnAck(a *wire.Ack) {
	d.transitions.onAck(a)
}

// Step handles a progress report from the transition engine, such as a request to run an
// action.
func (d *Controller) Step(s transition.Step) {
	d.transitions.onStep(s)
}

// TransitionLost handles a transition engine that has exited or has refused a graph. The next
// transition takes over the actions in flight.
func (d *Controller) TransitionLost(err error) {
	d.transitions.onEngineLost(err)
}

// WriteDone handles the answer to a [step.Write] or [step.Attr]. Also call it for writes that this node makes
// outside its DC role, so that the scheduler's input includes those writes too.
func (d *Controller) WriteDone(token step.Token, v cib.Version, err error) {
	d.writer.writeDone(token, v, err)
}

// NamesChanged handles a change in the mapping from node IDs to node names.
func (d *Controller) NamesChanged() {
	d.states.markDirty()
}
