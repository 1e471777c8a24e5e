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

// The methods in this file pass an event to the one part that handles it.

// Down takes in that nothing runs any more on a node that was fenced.
func (d *Controller) Down(n *peer.Node, e fencing.Event) {
	d.fencer.confirmDown(n, e)
}

// OnFenceManual takes an operator's word that a node is down.
func (d *Controller) OnFenceManual(msg *wire.FenceManual) {
	d.fencer.onFenceManual(msg)
}

// OnFenceRan takes in how a run of a device ended.
func (d *Controller) OnFenceRan(a fencing.Answer) {
	d.fencer.onFenceRan(a)
}

// OnFenceRequest fences for somebody else.
func (d *Controller) OnFenceRequest(msg *wire.FenceRequest) {
	d.fencer.onFenceRequest(msg)
}

// OnFenced acts on a finished operation.
func (d *Controller) OnFenced(e fencing.Event) {
	d.fencer.onFenced(e)
}

// OfferNewcomers invites the members that have not joined.
func (d *Controller) OfferNewcomers() {
	d.joins.offerNewcomers()
}

// OnAnnounce takes in that a member has not joined.
func (d *Controller) OnAnnounce(from messaging.MemberID, a *wire.Announce) {
	d.joins.onAnnounce(from, a)
}

// OnJoinConfirm takes a member in, once the CIB has it. A member that is not in the list
// of nodes is none to the policy engine, whatever runs there. Where the CIB refuses it,
// the member is asked again after a while.
func (d *Controller) OnJoinConfirm(from messaging.MemberID, n *peer.Node, msg *wire.JoinConfirm) {
	d.joins.onJoinConfirm(from, n, msg)
}

// OnJoinRequest takes in the answer of a member to the offer.
func (d *Controller) OnJoinRequest(from messaging.MemberID, n *peer.Node, r *wire.JoinRequest) {
	d.joins.onJoinRequest(from, n, r)
}

// Removed drops a node that left for good from the CIB.
func (d *Controller) Removed(name string) {
	d.states.removeNode(name)
}

// SyncNodeStates writes node_state attributes that are not true any more.
func (d *Controller) SyncNodeStates() {
	d.states.syncNodeStates()
}

// SyncQuorum writes the ring's word on quorum where the CIB differs.
func (d *Controller) SyncQuorum() {
	d.states.syncQuorum()
}

// SyncWatchdog writes have-watchdog where the CIB differs.
func (d *Controller) SyncWatchdog() {
	d.states.syncWatchdog()
}

// Computed takes in the policy engine's answer.
func (d *Controller) Computed(ev step.Computed) {
	d.transitions.onComputed(ev)
}

// OnAck takes in the result of an action that leaves no record.
func (d *Controller) OnAck(a *wire.Ack) {
	d.transitions.onAck(a)
}

// Step takes in a step of the transition engine.
func (d *Controller) Step(s transition.Step) {
	d.transitions.onStep(s)
}

// TransitionLost handles a transition engine that went away, or refused. The next
// transition goes on from what is under way.
func (d *Controller) TransitionLost(err error) {
	d.transitions.transitionLost(err)
}

// WriteDone answers a Write or Attr.
//
// It is told of those of this node's own half too: the DC computes from a document
// that shows them.
func (d *Controller) WriteDone(token step.Token, v cib.Version, err error) {
	d.writer.writeDone(token, v, err)
}
