// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
)

// While a controller is outside the quorate partition, a node that it believes to be down can join that partition and
// start resources. The controller must therefore distrust its records of absent nodes whenever the other nodes may
// have had quorum without it. This is called a missed quorum.
//
// A missed quorum can occur even if the controller is never told that it has lost quorum. For example, a paused machine
// goes from one quorate ring straight to the next, although the other nodes may have formed their own ring in between.

// keptQuorum reports whether this node had quorum throughout a change of the ring. It counts only the votes of nodes
// that are known to have stayed in the same ring as this node. That knowledge comes from the controllers' process
// group, so the votes of nodes without a controller are not counted.
func (c *Core) keptQuorum(left []messaging.MemberChange) bool {
	v := c.view
	var doubtful uint32
	for _, m := range v.Quorum.Nodes {
		hasLeft := slices.ContainsFunc(left, func(l messaging.MemberChange) bool { return l.Member.Node == m.ID })
		if m.Member && m.ID != v.Cfg.Self && (hasLeft || !v.Peers.Get(m.ID).Online()) {
			doubtful += m.Votes
		}
	}
	return doubtful == 0 || v.Quorum.TotalVotes >= v.Quorum.Quorum+doubtful
}

// hasOldMemberWithoutController reports whether any node is in both the previous and the current ring but runs no
// controller. Such a node could have joined another ring in between without being noticed, and given that ring the
// quorum to fence the local node. Nodes that have just entered the ring are ignored, because the local node's earlier
// quorum did not depend on their votes.
func (c *Core) hasOldMemberWithoutController(entered []*peer.Node) bool {
	return slices.ContainsFunc(c.view.Peers.All(), func(n *peer.Node) bool {
		return n.Ring && !n.Online() && !slices.Contains(entered, n)
	})
}

// noteMissedQuorum records that a quorum may have existed without this node until now.
func (c *Core) noteMissedQuorum() {
	v := c.view
	c.distrustRecords()
	c.noteMissedOrders()
	v.Fences.NoteMissedQuorum()
	c.node.DoubtAccess()
	// The absent nodes may have had quorum until now, and may still be stopping their resources.
	for _, n := range v.Peers.All() {
		if !n.Ring {
			v.Record(n).Isolated = nodes.MarkAt(v.Now.Mono)
		}
	}
}

// distrustRecords marks this controller's node records as unverified, so that the CIB decides which nodes are down.
// It compares the records with the CIB at once, because another partition's CIB may have arrived already.
func (c *Core) distrustRecords() {
	c.view.Nodes.Distrust()
	if c.view.Root != nil {
		c.reconcile(false)
	}
}
