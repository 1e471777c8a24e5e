// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/fsa"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/wire"
)

// Status returns the controller's status.
func (c *Core) Status() crmd.Status {
	v := c.view
	s := crmd.Status{
		Node: v.Cfg.Name, ID: uint32(v.Cfg.Self), State: string(v.State), Quorate: v.Quorum.Quorate,
		Transition: c.dcState.Transition, Idle: c.dcState.Idle && v.State == fsa.NotDC,
		Version: v.Cfg.Version, FeatureSet: history.FeatureSet,
	}
	if n := v.Peers.ByMember(v.DC); n != nil {
		s.DC = n.Name
	}
	if c.dc != nil {
		s.Transition, s.Idle = c.dc.Transition(), c.dc.Idle()
	}
	return s
}

func (c *Core) onAsk(a *wire.Ask) {
	if a.To != c.view.Cfg.Self {
		return
	}
	s := c.Status()
	answer := &wire.Answer{
		ID: a.ID, Node: s.Node, NodeID: s.ID, DC: s.DC, State: s.State, Quorate: s.Quorate, Transition: s.Transition,
		Idle: s.Idle, Version: s.Version, FeatureSet: s.FeatureSet,
	}

	c.view.Send(&wire.Message{Answer: answer})
}

// Peers returns the known cluster nodes.
func (c *Core) Peers() []crmd.Peer {
	var list []crmd.Peer
	for _, n := range c.view.Peers.All() {
		p := crmd.Peer{ID: uint32(n.ID), Name: n.Name, State: "lost", Controller: n.Online()}
		if n.Ring {
			p.State = "member"
		}
		list = append(list, p)
	}
	return list
}

// FenceHistory returns the fencing operations against a node, newest first.
func (c *Core) FenceHistory(node string) []crmd.FenceEvent {
	var list []crmd.FenceEvent
	for _, e := range c.view.Fences.History(node) {
		list = append(list, crmd.FenceEvent{
			ID: e.ID, Target: e.Target, Action: e.Action, Device: e.Device, Client: e.Client, Origin: e.Origin, Dlg: e.Delegate,
			State: e.State, Reason: e.Why, Completed: e.Completed,
		})
	}
	return list
}

// FenceDevices returns the IDs of the devices that can fence a node, or of all devices if node is "".
func (c *Core) FenceDevices(node string) []string {
	if c.view.Root == nil {
		return nil
	}
	var list []string
	for _, d := range fencing.Registered(c.view.Root, c.view.Now.Wall, "") {
		if can, _ := d.Targets(node); node == "" || can && !d.IsBarredFor(node) {
			list = append(list, d.ID)
		}
	}
	return list
}
