// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import (
	"slices"

	"github.com/quorate/quorate/messaging/qnet"
)

// receive handles one message from the server.
func (c *Core) receive(ev *Received) {
	m := ev.Message
	if c.phase == idle || c.phase == dialing {
		return
	}
	switch {
	case ev.Malformed:
		c.hangUp("the server sent a malformed " + m.Type.String())
	case m.Type == qnet.ServerError:
		c.hangUp("the server refuses: " + m.Error.Value.String())
	case m.Type == qnet.PreinitReply && c.phase == waitPreinit:
		c.onPreinitReply(m)
	case m.Type == qnet.InitReply && c.phase == waitInit:
		c.onInitReply(m)
	case c.phase != connected:
		c.hangUp("the server sent a " + m.Type.String() + " too early")
	default:
		c.receiveConnected(m)
	}
}

func (c *Core) receiveConnected(m *qnet.Message) {
	switch m.Type {
	case qnet.EchoReply:
		if sent, ok := c.echoes[m.Seq.Value]; ok {
			delete(c.echoes, m.Seq.Value)
			c.leased, c.reply = max(c.leased, sent), c.now
		}
	case qnet.VoteInfo:
		// Apply the vote before replying. If the server has withdrawn the vote, it takes the reply
		// as proof that this node no longer uses it.
		c.applyServerVote(m)
		c.emit(&Send{&qnet.Message{Type: qnet.VoteInfoReply, Seq: m.Seq}})
	case qnet.NodeListReply, qnet.AskForVoteReply, qnet.HeuristicsChangeReply:
		c.applyServerVote(m)
	case qnet.SetOptionReply:
	default:
		c.hangUp("the server sent an unexpected " + m.Type.String())
	}
}

// applyServerVote applies the vote in a message from the arbitration server. A grant (ACK) takes effect only if it
// refers to the current ring. A withdrawal (NACK) takes effect if it refers to the current ring.
//
// Until the server has voted on the current ring, the node still relies on the quorum of its previous ring. During that
// time, a NACK for an earlier ring therefore takes effect too.
func (c *Core) applyServerVote(m *qnet.Message) {
	isCurrent := c.ringReported && m.Ring.Value == c.ring
	switch {
	case !m.Ring.Set:
	case isCurrent && (m.Vote == qnet.Ack || m.Vote == qnet.Nack):
		c.setVote(m.Vote == qnet.Ack)
	case m.Vote == qnet.Nack && !c.decided:
		c.emit(&Vote{m.Ring.Value, false})
	}
}

func (c *Core) onPreinitReply(m *qnet.Message) {
	if !m.TLS.Set {
		c.hangUp("the server did not say whether it supports TLS")
		return
	}
	server := m.TLS.Value
	switch {
	case server == qnet.TLSUnsupported && c.cfg.TLS == qnet.TLSRequired:
		c.hangUp("this node requires TLS, but the server does not support it")
	case server == qnet.TLSRequired && c.cfg.TLS == qnet.TLSUnsupported:
		c.hangUp("the server requires TLS, but it is disabled on this node")
	case server != qnet.TLSUnsupported && c.cfg.TLS != qnet.TLSUnsupported:
		c.phase = waitTLS
		c.send(&qnet.Message{Type: qnet.StartTLS})
		c.emit(&StartTLS{})
	default:
		c.sendInit()
	}
}

func (c *Core) sendInit() {
	c.phase = waitInit
	c.leased = c.now
	c.send(&qnet.Message{
		Type:        qnet.Init,
		Messages:    qnet.SupportedMessages(),
		Options:     qnet.SupportedOptions(),
		NodeID:      c.cfg.Node,
		Algorithm:   qnet.Some(c.cfg.Algorithm),
		HeartbeatMs: uint32(c.cfg.Heartbeat.Milliseconds()), TieBreaker: c.cfg.TieBreaker, Ring: qnet.Some(c.ring),
	})
}

func (c *Core) onInitReply(m *qnet.Message) {
	switch {
	case !m.Error.Set:
		c.hangUp("the server's reply has no error code")
		return
	case m.Error.Value != qnet.NoError:
		c.hangUp("the server refuses this node: " + m.Error.Value.String())
		return
	case !slices.Contains(m.Algorithms, uint16(c.cfg.Algorithm)):
		c.hangUp("the server does not support the algorithm " + c.cfg.Algorithm.String())
		return
	case c.cfg.Checks != Off && !slices.Contains(m.Options, qnet.OptionHeuristics):
		c.hangUp("the server does not support heuristics")
		return
	}
	c.enter(connected)
	c.beat = c.now
	c.next = c.now + c.cfg.Interval
	c.emit(&Notice{Text: "connected to the server"})
	if c.cfg.Algorithm == qnet.FFSplit && slices.Contains(m.Options, qnet.OptionKeepActive) {
		c.send(&qnet.Message{Type: qnet.SetOption, KeepActive: qnet.Some(c.cfg.KeepActive)})
	}
	c.send(&qnet.Message{
		Type:        qnet.NodeList,
		ListType:    qnet.Some(qnet.InitialConfig),
		ConfVersion: c.cfg.Version,
		Nodes:       nodeList(c.cfg.Nodes, 0),
	})
	c.reportMembership()
}
