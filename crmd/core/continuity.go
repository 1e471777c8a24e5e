// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/messaging"
)

// What a controller knows about absent nodes is valid only as long as it takes part in every
// quorum. Never seeing a loss of quorum does not prove that: a machine that was paused goes from one
// quorate ring straight to the next, although the other nodes formed a quorum in between.

// keptQuorum reports whether the nodes that are known to have stayed with this one during a change of
// the ring have quorum by themselves. Only the process group shows whether a node has been in another
// ring meanwhile, so a node without a controller is ignored.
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

// noteMissedQuorum records that a quorum may have existed without this node until now.
func (c *Core) noteMissedQuorum() {
	v := c.view
	c.distrustRecords()
	c.noteMissedOrders()
	c.node.NoteMissedOrders()
	v.Fences.NoteMissedQuorum()
	// The absent nodes may have had quorum until now, and may still be stopping their resources.
	for _, n := range v.Peers.All() {
		if !n.Ring {
			v.Record(n).Isolated = nodes.MarkAt(v.Now.Mono)
		}
	}
}

// distrustRecords makes the CIB the authority on which nodes are down. The CIB of another partition may
// have arrived already, so the records are compared with it at once.
func (c *Core) distrustRecords() {
	c.view.Nodes.Distrust()
	if c.view.Root != nil {
		c.reconcile(false)
	}
}
