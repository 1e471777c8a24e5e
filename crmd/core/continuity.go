// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
)

// A "missed quorum" is a period in which the other nodes might have had quorum without this controller. During
// such a period, a node that this controller believes to be down could join the quorate partition and start
// resources. After a missed quorum, the controller must therefore distrust its records of the absent nodes.
//
// A missed quorum can occur even if the controller is never told that it has lost quorum. For example, a machine
// that is paused and later resumed sees one quorate ring followed directly by another. During the pause, the other
// nodes might have formed a quorate ring without that machine.

// keptQuorum reports whether the local node had quorum without interruption while the ring changed. It counts a node's
// vote only if that node has certainly stayed in the local node's ring. This is certain only if the node's controller
// never left the controllers' process group. The vote of a node without a controller is therefore never counted.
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

// hasOldMemberWithoutController reports whether a node without a controller belongs to both the previous ring and
// the current ring. Such a node could have briefly joined another partition between the two rings, without the
// local node noticing. With that node's vote, the other partition could have gained quorum and fenced the local
// node. Nodes that are new in the current ring are ignored, because the local node's earlier quorum did not depend
// on their votes.
func (c *Core) hasOldMemberWithoutController(entered []*peer.Node) bool {
	return slices.ContainsFunc(c.view.Peers.All(), func(n *peer.Node) bool {
		return n.Ring && !n.Online() && !slices.Contains(entered, n)
	})
}

// noteMissedQuorum records that the other nodes might have had quorum without this node. That quorum might have lasted
// until now.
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

// distrustRecords marks this controller's record of each node's state as unverified. If an unverified record and the
// CIB disagree on whether a node is down, the controller believes the CIB. distrustRecords compares the records with
// the CIB immediately, because the controller might already have received the CIB of another partition.
func (c *Core) distrustRecords() {
	c.view.Nodes.Distrust()
	if c.view.Root != nil {
		c.reconcile(false)
	}
}
