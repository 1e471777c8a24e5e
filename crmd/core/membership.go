// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// The names of the door's own timers.
const (
	timerElection = "election"
	timerGrace    = "grace"
	timerDoubt    = "doubt"
)

func (c *Core) groupJoined(self messaging.MemberID) {
	c.view.Member = self
	c.view.Input(fsa.InPending, "the group is joined")
	c.node.GroupJoined()
}

// groupLost handles the end of the connection to the group, which is joined
// again.
func (c *Core) groupLost() {
	c.view.WasQuorate = false // a messaging daemon that restarts is alone at first
	const why = "the messaging daemon went away"
	v := c.view
	v.Member, v.Members = messaging.MemberID{}, nil
	c.asked = false
	for _, n := range v.Peers.All() {
		n.Member = messaging.MemberID{}
	}
	v.Election.Begin("", nil)
	c.setDC(messaging.MemberID{}, why)
	v.Input(fsa.InError, why)
	c.node.GroupLost()
}

// configChange takes in who is in the group.
func (c *Core) configChange(cc *messaging.ConfigChange) {
	v := c.view
	if v.Ring != cc.Ring {
		v.RingSince = v.Now.Mono
	}
	v.Ring, v.Members = cc.Ring, slices.Clone(cc.Members)
	v.Speakers.Members(cc.Members)
	for _, l := range cc.Left {
		c.memberLeft(l)
	}
	for _, j := range cc.Joined {
		delete(v.ExpectDown, j.Member.Node)
		delete(v.Left, j.Member.Node)
	}
	for _, m := range cc.Members {
		n := v.Peers.Get(m.Node)
		n.Seen = true
		if n.Member.Client <= m.Client {
			n.Member = m
			delete(v.LostAt, n.ID)
		}
	}
	if len(cc.Joined) > 0 {
		c.beginRound(roundName(cc))
	} else {
		v.Election.Shrink(cc.Members)
	}
	c.decide()
	c.settleDoubts()
	if c.dc != nil {
		c.dc.SyncNodeStates()
	}
}

// memberLeft handles a controller that is gone.
func (c *Core) memberLeft(l messaging.MemberChange) {
	v := c.view
	n := v.Peers.Get(l.Member.Node)
	if n.Member != l.Member {
		return
	}
	n.Member = messaging.MemberID{}
	v.Fences.Lost(n.Name)
	c.calls.NodeGone(n)
	delete(v.LostAt, n.ID)
	if l.Reason == messaging.ReasonNodeDown {
		v.RingLostAt[n.ID] = v.Now.Mono
	}
	n.Doubted = n.Doubted || l.Reason != messaging.ReasonProcDown
	if l.Reason != messaging.ReasonLeave {
		v.LostAt[n.ID] = v.Now.Mono
		v.Emit(step.SetTimer{Name: timerGrace, At: v.Now.Mono + v.Cfg.Grace})
	}
	if l.Member == v.DC {
		c.setDC(messaging.MemberID{}, "DC "+n.Name+" left")
		v.Input(fsa.InElection, "the DC left")
	}
	if l.Reason == messaging.ReasonLeave {
		v.ExpectDown[n.ID], v.Left[n.ID] = true, n.Ring && !v.Runs(n.UUID())
		delete(v.Untold, n.ID)
	}
	if c.dc != nil {
		c.dc.MemberLeft(l.Member, n, l.Reason)
	}
	switch {
	case l.Reason == messaging.ReasonNodeDown:
		c.offRing(n)
	case l.Reason == messaging.ReasonLeave:
		c.isDown(n)
	case v.InDoubt[n.ID].CutsOff:
		c.believe(n)
	}
}

// graceOver gives up waiting for controllers that did not come back.
func (c *Core) graceOver() {
	v := c.view
	for _, id := range slices.Sorted(maps.Keys(v.LostAt)) {
		if v.LostAt[id]+v.Cfg.Grace > v.Now.Mono {
			continue
		}
		delete(v.LostAt, id)
		if n := v.Peers.Find(id); c.dc != nil && n != nil && n.Ring && !n.Online() {
			c.dc.ControllerLost(n)
		}
	}
}

// quorum takes in the ring's view of membership and votes.
func (c *Core) quorum(q messaging.QuorumView) {
	v := c.view
	had := v.Quorum.Quorate
	left, entered := v.Peers.SetView(q)
	v.Quorum, v.HaveQuorum = q, true
	v.WasQuorate = v.WasQuorate || q.Quorate
	if had && !q.Quorate {
		c.node.QuorumLost()
	}
	if n := v.Peers.Get(v.Cfg.Self); n.Name == "" {
		n.Name = v.Cfg.Name
	}
	for _, n := range left {
		v.Log(step.Warn, "node left the ring", "node", n.Name, "id", n.ID)
		v.Tell(alerts.NodeEvent(n.Name, uint32(n.ID), "lost"))
		n.Doubted = true
		delete(v.Left, n.ID)
		delete(v.Untold, n.ID)
		if !v.ExpectDown[n.ID] {
			v.RingLostAt[n.ID] = v.Now.Mono
		}
		if c.dc != nil {
			c.dc.NodeGone(n, messaging.ReasonNodeDown)
		}
		c.offRing(n)
	}
	if q.Quorate && !had {
		// Those who are not here may have had the quorum until now, and be stopping
		// what they run.
		for _, n := range v.Peers.All() {
			if !n.Ring {
				v.RingLostAt[n.ID] = v.Now.Mono
			}
		}
	}
	for _, n := range entered {
		v.Log(step.Info, "node entered the ring", "node", n.Name, "id", n.ID)
		v.Tell(alerts.NodeEvent(n.Name, uint32(n.ID), "member"))
		n.Entered = v.Now.Mono
		delete(v.RingLostAt, n.ID)
	}
	if c.dc != nil {
		c.dc.SyncQuorum()
		c.dc.SyncNodeStates()
	}
	c.warnUnfenced()
}

// warnUnfenced tells once that nothing keeps the halves of a parted cluster of two
// from running the same resources.
func (c *Core) warnUnfenced() {
	v := c.view
	unfenced := v.Root != nil && slices.Contains(v.Quorum.Flags, "2Node") && !v.Options.Bool("stonith-enabled")
	if unfenced && !c.unfenced {
		v.Log(step.Warn, "two_node without fencing: when the nodes lose each other both run the resources; set up fencing, or a quorum device instead of two_node")
	}
	c.unfenced = unfenced
}
