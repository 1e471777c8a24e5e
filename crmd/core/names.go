// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"maps"
	"strings"

	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file tracks changes in the mapping from node IDs to node names.

// setRingView passes a quorum view to the peer cache. It returns the nodes that have left the ring and the nodes that
// have entered the ring. The view might assign a new name to the ID of an absent node. The ID might then refer to a
// different machine. In that case, setRingView forgets what is known about the ID.
func (c *Core) setRingView(q messaging.QuorumView) (left, entered []*peer.Node) {
	v := c.view
	before := c.nodeNames()
	left, entered = v.Peers.SetView(q)
	after := c.nodeNames()
	for _, n := range v.Peers.All() {
		if was := before[n.ID]; was != "" && was != after[n.ID] && !n.Ring && n.Member == (messaging.MemberID{}) {
			n.Liveness = peer.Liveness{}
			v.Roll.Forget(view.Machine(n))
		}
	}
	if c.dc != nil && !maps.Equal(before, after) {
		c.dc.NamesChanged()
	}
	return left, entered
}

// releaseNamesOfRemotes forgets each removed cluster node whose name now belongs to a remote
// node. If the removed node is still in the ring, the method keeps the node in the peer cache
// and only clears its name. The name is restored if a controller starts on that node.
func (c *Core) releaseNamesOfRemotes() {
	v := c.view
	for _, n := range v.Peers.All() {
		if n.Name == "" || n.ID == v.Cfg.Self || !v.IsReplacedByRemote(n.UUID(), n.Name) {
			continue
		}
		if n.Ring {
			n.Name = ""
		} else {
			c.forgetNode(n)
		}
		if c.dc != nil {
			c.dc.NamesChanged()
		}
	}
}

// forgetNode discards what this controller knows about a cluster node that has been removed.
func (c *Core) forgetNode(n *peer.Node) {
	c.view.Peers.Remove(n.ID)
	c.view.Roll.Forget(view.Machine(n))
}

func (c *Core) nodeNames() map[messaging.NodeID]string {
	names := map[messaging.NodeID]string{}
	for _, n := range c.view.Peers.All() {
		names[n.ID] = strings.ToLower(n.Name)
	}
	return names
}

// isNewcomer reports whether a node has just been added to the nodelist, and cannot hold anything. The map has the earlier names
// of all nodes. A known name with a new ID is the same machine, which may still run what it held under its former ID.
func (c *Core) isNewcomer(n *peer.Node, earlier map[messaging.NodeID]string) bool {
	for id, name := range earlier { // any order
		isNamesake := name != "" && strings.EqualFold(name, n.Name)
		if id == n.ID || isNamesake && !c.view.Roll.IsDown(view.Machine(&peer.Node{ID: id})) {
			return false
		}
	}
	return n.Configured
}

// learnName updates a node's name from the node's election vote. The name in the vote overrides the name in the
// local nodelist, because the nodelist might still contain the name of a machine that has been replaced. If the
// cluster used that outdated name, it would fence the wrong machine.
func (c *Core) learnName(n *peer.Node, vote *wire.Vote) {
	v := c.view
	switch {
	case n.Name == "":
		n.Name = vote.Name
	case vote.Name != "" && n.ID != v.Cfg.Self && v.Peers.ByName(vote.Name) == nil:
		v.Log(step.Warn, "a node reports a different name than this node expected; "+
			"make corosync.conf the same on all nodes and reload it",
			"node", vote.Name, "was", n.Name, "id", n.ID)
		n.Name = vote.Name
		if c.dc != nil {
			c.dc.NamesChanged()
		}
	}
}
