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
// A missed quorum can occur even if the controller is never told that it has lost quorum. For example, a machine
// that is paused and later resumed sees one quorate ring followed directly by another. During the pause, the other
// nodes might have formed a quorate ring without that machine.

// keptQuorum reports whether this node had quorum throughout a change of the ring. It counts the vote of another
// node only if that node is known to have stayed in the same ring as this node. The only evidence for this is the
// membership of the controllers' process group, so the vote of a node that runs no controller is not counted.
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

// hasOldMemberWithoutController reports whether any node that belongs to both the previous and the current ring
// runs no controller. Between the two rings, such a member could have joined a third ring unnoticed, and its vote
// could have given that third ring the quorum to fence the local node. Nodes that have just entered the ring are
// ignored, because the local node's earlier quorum did not depend on their votes.
func (c *Core) hasOldMemberWithoutController(entered []*peer.Node) bool {
	return slices.ContainsFunc(c.view.Peers.All(), func(n *peer.Node) bool {
		return n.Ring && !n.Online() && !slices.Contains(entered, n)
	})
}

// noteMissedQuorum records that, up to this moment, other nodes might have had quorum in a partition that did not
// include this node.
func (c *Core) noteMissedQuorum() {
	v := c.view
	c.distrustRecords()
	c.noteMissedOrders()
	v.Fences.NoteMissedQuorum()
	c.node.DoubtAccess()
	// The absent nodes might have had quorum until now, and might still be stopping their resources.
	for _, n := range v.Peers.All() {
		if !n.Ring {
			v.Record(n).Isolated = nodes.MarkAt(v.Now.Mono)
		}
	}
}

// distrustRecords marks this controller's node records as unverified, so that the CIB, and not the records,
// determines which nodes count as down. It compares the records with the CIB immediately, because the CIB of
// another partition might have arrived already.
func (c *Core) distrustRecords() {
	c.view.Nodes.Distrust()
	if c.view.Root != nil {
		c.reconcile(false)
	}
}
