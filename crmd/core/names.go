// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"maps"
	"strings"

	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

// This file tracks changes in the mapping from node IDs to node names.

// setRingView passes a quorum view to the peer cache, and returns the nodes that have left and entered the ring. If an
// absent node's ID gets another name, its lifecycle record is dropped, because it may describe another machine.
func (c *Core) setRingView(q messaging.QuorumView) (left, entered []*peer.Node) {
	v := c.view
	before := c.nodeNames()
	left, entered = v.Peers.SetView(q)
	after := c.nodeNames()
	for _, n := range v.Peers.All() {
		if was := before[n.ID]; was != "" && was != after[n.ID] && !n.Ring && n.Member == (messaging.MemberID{}) {
			v.Nodes.Remove(n.UUID())
		}
	}
	if c.dc != nil && !maps.Equal(before, after) {
		c.dc.NamesChanged()
	}
	return left, entered
}

func (c *Core) nodeNames() map[messaging.NodeID]string {
	names := map[messaging.NodeID]string{}
	for _, n := range c.view.Peers.All() {
		names[n.ID] = strings.ToLower(n.Name)
	}
	return names
}

// learnName updates a node's name from its election vote. The vote overrides the local nodelist, which may still name
// a machine that has been replaced. With the outdated name, the cluster would fence the wrong machine.
//
// A vote from an older release is used only if the node has no name yet, because such a release keeps sending its old
// name after a rename.
func (c *Core) learnName(n *peer.Node, vote *wire.Vote) {
	v := c.view
	switch {
	case n.Name == "":
		n.Name = vote.Name
	case vote.Max >= wire.CurrentNameSince && vote.Name != "" && n.ID != v.Cfg.Self && v.Peers.ByName(vote.Name) == nil:
		v.Log(step.Warn, "a node has another name than this node expected; make corosync.conf the same on all nodes and reload it",
			"node", vote.Name, "was", n.Name, "id", n.ID)
		n.Name = vote.Name
		if c.dc != nil {
			c.dc.NamesChanged()
		}
	}
}
