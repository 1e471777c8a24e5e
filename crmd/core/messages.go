// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// onMessage dispatches a message from the group.
func (c *Core) onMessage(from messaging.MemberID, m *wire.Message) {
	n := c.view.Peers.ByMember(from)
	if n == nil {
		return // The sender has already left the group.
	}
	c.noteSignOfLife(n)
	c.recordSenderInfo(from, n, m)
	if c.view.Speakers.IsIncompatible(from) && !m.IsHandshake() {
		return
	}
	switch {
	case m.Vote != nil:
		c.onVote(from, n, m.Vote)
	case m.NewRound != nil:
		c.beginRound(m.NewRound.Round)
	case m.Force != nil:
		c.onForce(m.Force)
	case m.DCState != nil:
		if from == c.view.DC {
			c.onDCState(*m.DCState)
		}
	case m.FenceEvent != nil:
		// Only the current DC is allowed to begin a fencing operation, because a former DC would never finish the
		// operation.
		if from == c.view.DC || m.FenceEvent.State != fencing.StatePending {
			c.onFenceEvent(from, fencing.Event(*m.FenceEvent))
		}
	case m.FenceConfig != nil:
		c.onFenceConfig(from, m.FenceConfig)
	case m.FenceHistory != nil:
		c.onFenceHistory(from, m.FenceHistory)
	case m.FenceForget != nil:
		c.view.Log(step.Info, "clearing the fencing history", "target", m.FenceForget.Target, "by", n.Name)
		c.view.Fences.Clear(m.FenceForget.Target)
		c.calls.Cleared(m.FenceForget.ID)
		if c.dc != nil {
			c.dc.FenceHistoryCleared()
		}
	case m.FenceManual != nil:
		c.view.Log(step.Warn, "an administrator has confirmed that a node is down",
			"target", m.FenceManual.Target, "client", m.FenceManual.Client)
		c.view.Fences.NoteConfirmation(m.FenceManual.Target)
		if c.dc != nil {
			c.dc.OnFenceManual(m.FenceManual)
		}
	case m.RemoveNode != nil:
		c.onRemoveNode(m.RemoveNode)
		c.calls.RemovalDelivered(m.RemoveNode.Name)
	case m.Ask != nil && m.Ask.To == 0:
		if from == c.view.Member {
			c.node.OnEcho(m.Ask)
			c.node.SyncRecords()
		}
	case m.Ask != nil:
		c.onAsk(m.Ask)
	case m.Answer != nil:
		c.calls.OnAnswer(m.Answer)
		c.node.OnAnswer(from, m.Answer)
		c.node.OnRetractionSeen(from, m.Answer)
	case m.Forgotten != nil:
		c.calls.OnForgotten(m.Forgotten)
		if c.dc != nil {
			c.dc.OnForgotten(m.Forgotten)
		}
	default:
		c.recordDeviceRun(from, n, m)
		c.messageToNode(from, m)
		if c.dc != nil {
			c.messageToDC(from, n, m)
		}
		if m.JoinConfirm != nil {
			r := c.view.Record(n)
			r.Joined(c.view.Now.Mono)
			r.Apply(nodes.JoinConfirmed, c.view.Now.Mono)
			r.AwaitsUnfencing = r.AwaitsUnfencing || m.JoinConfirm.CutOff
			c.noteEvacuationProgress(n, m.JoinConfirm)
		}
	}
}

// onDCState handles the DC's announcement that it has become busy or idle.
func (c *Core) onDCState(state wire.DCState) {
	c.dcState = state
	if state.Idle {
		c.view.ForgetMigrationOrders()
		c.node.DCIdle()
	}
	c.noteMissedJoins()
	c.noteImmovableResources()
}

// recordSenderInfo records the identity and the protocol versions that a member announces.
func (c *Core) recordSenderInfo(from messaging.MemberID, n *peer.Node, m *wire.Message) {
	speakers := &c.view.Speakers
	switch {
	case m.Vote != nil:
		speakers.Heard(from, m.Vote.Speaks)
		c.identify(n, nodes.Introduction{Boot: m.Vote.BootID, Run: m.Vote.Boot, Uptime: m.Vote.Uptime, BootAge: m.Vote.BootAge})
	case m.Offer != nil:
		speakers.Heard(from, m.Offer.Speaks)
	case m.JoinRequest != nil:
		speakers.Heard(from, m.JoinRequest.Speaks)
		c.identify(n, nodes.Introduction{Boot: m.JoinRequest.BootID, Run: m.JoinRequest.Boot})
	case m.JoinAck != nil:
		speakers.Heard(from, m.JoinAck.Speaks)
	}
}

func (c *Core) messageToNode(from messaging.MemberID, m *wire.Message) {
	switch {
	case m.Offer != nil:
		if from == c.view.DC {
			c.view.Settled = c.view.Settled || m.Offer.Settled
		}
		c.node.OnOffer(from, m.Offer)
		c.node.ArmWatchdog()
	case m.JoinAck != nil:
		c.node.OnJoinAck(from, m.JoinAck)
	case m.JoinConfirm != nil:
		c.node.OnMemberJoined()
	case m.Invoke != nil:
		c.noteRemoteContact(&m.Invoke.Action)
		c.noteActivation(m.Invoke)
		c.view.NoteMigrationOrder(m.Invoke)
		c.node.OnInvoke(from, m.Invoke)
	case m.Shutdown != nil:
		if from == c.view.DC {
			c.view.Record(c.view.Peers.Get(m.Shutdown.To)).Apply(nodes.ShutdownOrdered, c.view.Now.Mono)
		}
		c.node.OnShutdown(from, m.Shutdown)
	case m.FenceRun != nil:
		if c.node.AdmitsFenceRun(from, m.FenceRun) {
			c.node.OnFenceRun(from, m.FenceRun)
		}
	case m.FenceRecall != nil:
		c.node.OnFenceRecall(from, m.FenceRecall)
	case m.Management != nil:
		if c.hasCIBOutage() {
			c.node.OnManagement(from, m.Management)
		}
	case m.Forget != nil:
		c.node.OnForget(m.Forget)
	case m.Expired != nil:
		c.node.OnExpired(m.Expired)
	case m.Fail != nil:
		c.node.OnFail(m.Fail)
	}
}

func (c *Core) messageToDC(from messaging.MemberID, n *peer.Node, m *wire.Message) {
	switch {
	case m.JoinRequest != nil:
		c.dc.OnJoinRequest(from, n, m.JoinRequest)
	case m.JoinConfirm != nil:
		c.dc.OnJoinConfirm(from, n, m.JoinConfirm)
	case m.Announce != nil:
		c.dc.OnAnnounce(from, m.Announce)
	case m.Outage != nil:
		c.dc.OnOutage(n, m.Outage)
		if c.view.Record(n).VitalOutage && !c.hasCIBOutage() {
			c.node.ReportManagement(n, m.Outage.Held, c.dc.AwaitsActionOn(n))
		}
	case m.Ack != nil:
		c.dc.OnAck(m.Ack)
	case m.FenceRequest != nil:
		c.dc.OnFenceRequest(m.FenceRequest)
	case m.FenceRan != nil:
		c.dc.OnFenceRan(answerOf(m.FenceRan))
	}
}

func (c *Core) onRemoveNode(removal *wire.RemoveNode) {
	name := removal.Name
	n := c.view.Peers.ByName(name)
	if n != nil && n.Ring {
		return
	}
	c.view.Log(step.Warn, "node removed by an operator", "node", name)
	if n != nil {
		c.forgetNode(n)
	}
	if c.dc != nil {
		c.dc.OnRemoveNode(removal)
	}
}
