// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
)

// MayUnfence reports whether this partition may unfence nodes on its own initiative. Unfencing is not allowed if
// another partition could have fenced those nodes and taken over their resources.
func (c *Cluster) MayUnfence() bool {
	return c.HaveQuorum && (c.Quorum.Quorate || c.ignoresQuorum()) && c.Rival() == ""
}

// ShowsFenced reports whether the CIB shows a cluster node as fenced, that is, expected to be down and without a
// history.
func (c *Cluster) ShowsFenced(n *peer.Node) bool {
	return document.Get(c.NodeState(n.UUID()), "expected") == "down" && !c.HasHistory(n.UUID())
}

// InheritCutOffs searches the fencing history for nodes that still need unfencing, and sets AwaitsUnfencing in
// their lifecycle records. The search is needed because a DC of release 70c3bf3 recorded storage and network
// fencing only in the fencing history. AwaitsUnfencing stays set even if the history is cleared later.
func (c *Cluster) InheritCutOffs() {
	for _, n := range c.Peers.All() {
		if n.Name != "" && c.ShowsFenced(n) && c.WasLastCutOff(n.Name) {
			c.Record(n).AwaitsUnfencing = true
		}
	}
}

// WasLastCutOff reports whether the fencing history shows that a node still lacks its storage or network access.
// That is the case if the node's most recent fencing revoked the access and no unfencing has followed.
func (c *Cluster) WasLastCutOff(name string) bool {
	events := c.Fences.Shown(name)
	last := slices.IndexFunc(events, func(e fencing.Event) bool {
		return e.State == fencing.StateSuccess && (e.Action != "on" || c.EndsCutOff(e))
	})
	return last >= 0 && c.HasCutOff(events[last])
}

// EndsCutOff reports whether a fencing result proves that the target's access has been restored on all unfencing
// devices. Not every successful "on" action proves this. If a client requests "on" for an absent node, the request
// ends as soon as one fencing level succeeds. That level might only have switched on the power.
func (c *Cluster) EndsCutOff(e fencing.Event) bool {
	return e.Action == "on" && e.State == fencing.StateSuccess && !e.Back &&
		(strings.HasPrefix(e.Client, fencing.Controller) || c.CutsOff(e.Device) && c.isPresent(e.Target))
}

// HasCutOff reports whether a successful fencing might only have revoked the target's storage or network access, and
// left the target running. The result is true if the fencing level includes any storage or network fencing device. This
// holds even if the level has other devices too. The configuration does not show whether those devices power off the
// machine or merely check a condition.
func (c *Cluster) HasCutOff(e fencing.Event) bool { return len(c.cuttingLevels(e)) > 0 }

// cuttingLevels returns the storage or network fencing levels that might have produced the fencing result e. A
// level qualifies if it includes at least one storage or network fencing device. Several levels can match, because
// a result names only one device and does not identify the level.
func (c *Cluster) cuttingLevels(e fencing.Event) [][]fencing.Device {
	if c.Root == nil || e.Action == "on" || e.Device == "" {
		return nil
	}
	devices := c.Devices("")
	levels := fencing.Levels(c.Root, devices, e.Target)
	isNamed := func(l []fencing.Device) bool { return fencing.MayName(l, e.Device) }
	if !slices.ContainsFunc(levels, isNamed) {
		// The topology has changed since the fencing, so treat each device as a level.
		levels = slices.Collect(slices.Chunk(devices, 1))
	}
	return slices.DeleteFunc(levels, func(l []fencing.Device) bool {
		return !isNamed(l) || !slices.ContainsFunc(l, func(d fencing.Device) bool { return d.Unfences })
	})
}

func (c *Cluster) ignoresQuorum() bool { return c.Options.Text("no-quorum-policy") == "ignore" }

// MayHaveRivals reports whether two partitions can both be entitled to run resources; see [Cluster.Rival].
func (c *Cluster) MayHaveRivals() bool {
	return c.ignoresQuorum() || c.Quorum.Quorate && slices.Contains(c.Quorum.Flags, "2Node")
}

// The Rival method returns the name of an absent node that might be running resources in another partition, or ""
// if there is no such node. Two partitions are allowed to run resources at the same time only with two_node or
// no-quorum-policy=ignore. In those configurations, fencing decides which partition survives.
func (c *Cluster) Rival() string {
	if !c.MayHaveRivals() {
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

// isOutOfAction reports whether an absent node is certainly not using the shared disks. The result is true for a node
// that was shut down or switched off. Such a node might have booted again in another partition, but it cannot have
// regained its disk access. The node has to assume that this partition is running resources, so the node does not
// unfence itself; see [Cluster.Rival].
func (c *Cluster) isOutOfAction(n *peer.Node) bool {
	switch r := c.Record(n); {
	case !r.ExpectedDown():
		return false
	case !r.Is(nodes.Fenced, nodes.CutOff):
		return !r.AwaitsUnfencing
	case !r.Report().CutsOff && !r.Report().NeedsUnfencing:
		return true
	default:
		return c.wonRaceAgainst(r)
	}
}

// wonRaceAgainst reports whether this partition has certainly won a storage fencing race against the given node.
// Winning means that this partition has revoked the node's disk access, and that the node cannot have revoked this
// partition's disk access. Three conditions must hold.
//
// First, the fence device must use disk reservations. A node that has lost its reservation cannot revoke the
// reservation of another node. A device is assumed to use reservations if its "on" action has to run on the target
// node.
//
// Second, all current members must have been running when the fenced node left. If a member started later, the fenced
// node might believe that this member is still shut down. The fenced node could then wrongly conclude that it is safe
// to restore its own disk access.
//
// Third, a member must hold a reservation. The fencing of a node without a reservation succeeds even if the sender has
// none either, as happens on both sides of a split just after a cold start.
func (c *Cluster) wonRaceAgainst(r *nodes.Record) bool {
	cameLater := func(n *peer.Node) bool { return n.Online() && !c.Record(n).SawLeave(r) }
	hasAccess := func(n *peer.Node) bool { return n.Online() && c.Record(n).IsUnfenced() }
	all := c.Peers.All()
	return c.usedReservation(r.Report().Event) && !slices.ContainsFunc(all, cameLater) && slices.ContainsFunc(all, hasAccess)
}

// usedReservation reports whether the fencing with the result e has certainly revoked a disk reservation.
func (c *Cluster) usedReservation(e fencing.Event) bool {
	levels := c.cuttingLevels(e)
	lacksReservation := func(l []fencing.Device) bool {
		return !slices.ContainsFunc(l, func(d fencing.Device) bool { return d.Unfences && d.OnTarget })
	}
	return len(levels) > 0 && !slices.ContainsFunc(levels, lacksReservation)
}

// MayHaveLostRace reports whether this node might have lost a storage fencing race. The argument e is this
// partition's attempt to fence another node. If the quorum rules let two partitions fence each other, the other node
// might have revoked this partition's disk access at the same time. This node cannot have lost if it has itself revoked
// the other node's disk reservation; see [Cluster.wonRaceAgainst]. The other members can still have lost theirs.
func (c *Cluster) MayHaveLostRace(e fencing.Event) bool {
	hasWon := func() bool { return strings.EqualFold(e.Delegate, c.Cfg.Name) && c.usedReservation(e) }
	return e.Action != "on" && c.MayHaveRivals() && (e.State == fencing.StateFailed || e.State == fencing.StateSuccess && !hasWon())
}
