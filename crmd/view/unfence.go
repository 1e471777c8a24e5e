// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
)

// MayUnfence reports whether this partition may unfence nodes on its own initiative. It may not if another
// partition could have fenced those nodes and taken over their resources.
func (c *Cluster) MayUnfence() bool {
	return c.HaveQuorum && (c.Quorum.Quorate || c.ignoresQuorum()) && c.Rival() == ""
}

func (c *Cluster) ignoresQuorum() bool { return c.Options.Text("no-quorum-policy") == "ignore" }

// Rival returns the name of an absent node that may be running resources in another partition although this
// partition is entitled to run them, or "" if there is none. That is possible only with two_node or
// no-quorum-policy=ignore, where fencing decides between the partitions.
func (c *Cluster) Rival() string {
	if !c.ignoresQuorum() && (!c.Quorum.Quorate || !slices.Contains(c.Quorum.Flags, "2Node")) {
		return ""
	}
	listed := document.Section(c.Root, "nodes")
	for _, n := range c.Peers.All() {
		if !n.Online() && document.ChildWith(listed, "node", "id", n.UUID()) != nil && !c.isOutOfAction(n) {
			return n.Name
		}
	}
	return ""
}

// isOutOfAction reports whether an absent node cannot be using the disks. A node that was shut down or switched off
// can start again in another partition, but this partition is then its rival, so it cannot unfence itself.
func (c *Cluster) isOutOfAction(n *peer.Node) bool {
	switch r := c.Record(n); {
	case !r.ExpectedDown():
		return false
	case !r.Is(nodes.Fenced, nodes.CutOff):
		return !r.AwaitsUnfencing
	case !r.Report().CutsOff:
		return true
	default:
		return c.wonRaceAgainst(r)
	}
}

// wonRaceAgainst reports whether this partition has cut a node off in a race that only one side can win.
//
// The device must work with reservations, which a node can revoke only while it holds one itself. Such devices
// unfence on the target. With any other device, two nodes can cut each other off.
//
// All members must also have seen the node leave. Otherwise the node may take one of them to be shut down, and
// consider itself free to unfence.
func (c *Cluster) wonRaceAgainst(r *nodes.Record) bool {
	reserves := func(d fencing.Device) bool { return d.ID == r.Report().Event.Device && d.OnTarget }
	cameLater := func(n *peer.Node) bool { return n.Online() && !c.Record(n).SawLeave(r) }
	return slices.ContainsFunc(c.Devices(""), reserves) && !slices.ContainsFunc(c.Peers.All(), cameLater)
}
