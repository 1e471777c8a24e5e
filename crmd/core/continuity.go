// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
)

// While a controller is outside the quorate partition, an absent node can join that partition and start resources.
// The controller must therefore distrust its records of absent nodes after it has missed a quorum. It can miss a
// quorum without noticing any loss of quorum: a paused machine goes from one quorate ring straight to the next,
// although the other nodes may have formed a quorum in between.

// keptQuorum reports whether this node had quorum throughout a change of the ring. It counts only the votes of nodes
// that are known to have stayed with this node. A node without a controller is ignored, because only the membership of
// the controllers' process group shows whether a node has been in another ring meanwhile.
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

// hasOldMemberWithoutController reports whether a node that was also in the previous ring has no controller. Such a
// node may have been in another ring meanwhile, and its vote may have given that ring the quorum to fence this node.
// The nodes that have just entered the ring are ignored, because this node's earlier quorum did not depend on them.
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
