// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// onMessage dispatches a message from the group.
func (c *Core) onMessage(ev step.Message) {
	from, m := ev.From, ev.Msg
	n := c.view.Peers.ByMember(from)
	if n == nil {
		return // The sender has already left the group.
	}

	c.recordSenderInfo(from, n, m)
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
	case m.Roll != nil:
		// Other members may miss a transitional message. A departure is true whoever hears it.
		if !ev.Transitional || m.Roll.Kind == roll.Leave {
			c.onRoll(n, m.Roll)
		}
	case m.Invoke != nil:
		c.node.OnInvoke(n, m.Invoke, ev.Transitional)
	case m.Terms != nil:
		c.view.Terms.Deliver(strings.ToLower(n.Name), *m.Terms)
	case m.FenceJob != nil:
		c.devices.OnOrder(from, *m.FenceJob)
	case m.FenceRecall != nil:
		c.devices.OnRecall(from, m.FenceRecall)
	case m.FenceStatus != nil:
		c.onFenceStatus(from, *m.FenceStatus)
	case m.FenceEvent != nil:
		c.onFenceEvent(*m.FenceEvent)
	case m.FenceHistory != nil:
		c.onFenceHistory(from, m.FenceHistory)
	case m.FenceForget != nil:
		c.view.Log(step.Info, "clearing the fencing history", "target", m.FenceForget.Target, "by", n.Name)
		c.view.Fences.Clear(m.FenceForget.Target)
		c.calls.Cleared(m.FenceForget.ID)
		if c.dc != nil {
			c.dc.FenceHistoryCleared()
		}

	case m.RemoveNode != nil:
		c.onRemoveNode(m.RemoveNode)
		c.calls.RemovalDelivered(m.RemoveNode.Name)
	case m.Ask != nil && m.Ask.To == 0:
		if from == c.view.Member {
			c.guard.OnEcho(m.Ask)
		}
	case m.Ask != nil:
		c.onAsk(m.Ask)
	case m.Answer != nil:
		c.calls.OnAnswer(m.Answer)
		c.devices.OnAnswer(from, m.Answer)
	case m.Forgotten != nil:
		c.calls.OnForgotten(m.Forgotten)

	default:

		c.messageToNode(from, m)
		if c.dc != nil {
			c.messageToDC(from, n, m)
		}
		if m.JoinConfirm != nil {
			if n.IsAway {
				c.view.Fences.ResetFailures(n.Name)
			}
			n.Join()
		}
	}
}

// onDCState handles the DC's announcement that it has become busy or idle.
func (c *Core) onDCState(state wire.DCState) {
	if c.dcState = state; !state.Idle {
		return
	}
	if c.node.Joined() {
		c.guard.DCIdle(state.Epoch)
	}
	// An idle DC has admitted all members, some of them perhaps while this controller was in another partition.
	for _, n := range c.view.Peers.All() {
		if n.Online() && n.IsAway && c.node.Joined() && n.StartedAt <= c.view.RoundSince && !c.view.IsCrashLooping(n) {
			n.Join()
		}
	}
}

// recordSenderInfo records the identity and the protocol versions that a member announces.
func (c *Core) recordSenderInfo(from messaging.MemberID, n *peer.Node, m *wire.Message) {
	speakers := &c.view.Speakers
	switch {
	case m.Vote != nil:
		speakers.Heard(from, m.Vote.Speaks)
		c.learnOlderNodes(m.Vote.Older)
		n.Identify(m.Vote.BootID, m.Vote.Boot)
	case m.Offer != nil:
		speakers.Heard(from, m.Offer.Speaks)
	case m.JoinRequest != nil:
		speakers.Heard(from, m.JoinRequest.Speaks)
		n.Identify(m.JoinRequest.BootID, m.JoinRequest.Boot)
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

	case m.JoinAck != nil:
		c.node.OnJoinAck(from, m.JoinAck)
	case m.JoinConfirm != nil:
		c.node.OnMemberJoined()

	case m.Shutdown != nil:
		if from == c.view.DC {
			c.view.Peers.Get(m.Shutdown.To).IsStopping = true
		}
		c.node.OnShutdown(from, m.Shutdown)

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

	case m.Ack != nil:
		c.dc.OnAck(m.Ack)
	case m.FenceRequest != nil:
		c.dc.OnFenceRequest(*m.FenceRequest)

	}
}

func (c *Core) onRemoveNode(removal *wire.RemoveNode) {
	name := removal.Name
	n := c.view.Peers.ByName(name)
	if n != nil && (n.Ring || n.Member != messaging.MemberID{}) {
		return // The quorum view can lag behind the group, and the roll call needs every message of a member.
	}
	c.view.Log(step.Warn, "node removed by an operator", "node", name)
	if n != nil {
		c.forgetNode(n)
	}
	if c.dc != nil {
		c.dc.OnRemoveNode(removal)
	}
}
