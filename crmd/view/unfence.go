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

// ShowsFenced reports whether the CIB shows a cluster node as a fencing leaves it: down and without a history.
func (c *Cluster) ShowsFenced(n *peer.Node) bool {
	return document.Get(c.NodeState(n.UUID()), "expected") == "down" && !c.HasHistory(n.UUID())
}

// InheritCutOffs marks the nodes that await unfencing according to the fencing history. If a DC of an
// earlier release has cut a node off, the history is the only record of it. InheritCutOffs never
// removes a mark, so clearing the history later loses nothing.
func (c *Cluster) InheritCutOffs() {
	for _, n := range c.Peers.All() {
		if n.Name != "" && c.ShowsFenced(n) && c.WasLastCutOff(n.Name) {
			c.Record(n).AwaitsUnfencing = true
		}
	}
}

// WasLastCutOff reports whether the latest success against a node in the fencing history cut it off.
func (c *Cluster) WasLastCutOff(name string) bool {
	events := c.Fences.Shown(name)
	last := slices.IndexFunc(events, func(e fencing.Event) bool { return e.State == fencing.StateSuccess })
	return last >= 0 && events[last].Action != "on" && c.CutsOff(events[last].Device)
}

func (c *Cluster) ignoresQuorum() bool { return c.Options.Text("no-quorum-policy") == "ignore" }

// Rival returns the name of an absent node whose partition may be running resources at the same
// time as this partition, or "" if there is none. Two partitions can both be entitled to run
// resources only with two_node or no-quorum-policy=ignore. Fencing then decides between them.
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

// isOutOfAction reports whether an absent node is known not to be using the shared disks. This
// includes a node that was shut down or switched off. Such a node may boot into another partition,
// but it cannot unfence itself there, because it sees this partition as a rival; see
// [Cluster.Rival].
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

// wonRaceAgainst reports whether this partition has cut a node off from the disks in such a way
// that the node cannot have done the same in return.
//
// The fence device must use disk reservations, because a node can revoke another node's reservation
// only while it holds one itself. Such devices are recognized by the fact that they unfence on the
// target. With any other device, two nodes can cut each other off.
//
// All current members must also have seen the node leave. Otherwise the node may believe that a
// member is still shut down, and conclude that it is free to unfence itself.
func (c *Cluster) wonRaceAgainst(r *nodes.Record) bool {
	reserves := func(d fencing.Device) bool { return d.ID == r.Report().Event.Device && d.OnTarget }
	cameLater := func(n *peer.Node) bool { return n.Online() && !c.Record(n).SawLeave(r) }
	return slices.ContainsFunc(c.Devices(""), reserves) && !slices.ContainsFunc(c.Peers.All(), cameLater)
}
