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

// InheritCutOffs marks the nodes that still need unfencing according to the fencing history. This is needed because a
// DC of an earlier release records storage and network fencing only in that history. The marks remain even if the
// history is cleared later.
func (c *Cluster) InheritCutOffs() {
	for _, n := range c.Peers.All() {
		if n.Name != "" && c.ShowsFenced(n) && c.WasLastCutOff(n.Name) {
			c.Record(n).AwaitsUnfencing = true
		}
	}
}

// WasLastCutOff reports whether a node's latest fencing in the history revoked its storage or network access, and the
// node has not been unfenced since.
func (c *Cluster) WasLastCutOff(name string) bool {
	events := c.Fences.Shown(name)
	last := slices.IndexFunc(events, func(e fencing.Event) bool {
		return e.State == fencing.StateSuccess && (e.Action != "on" || c.EndsCutOff(e))
	})
	return last >= 0 && c.HasCutOff(events[last])
}

// EndsCutOff reports whether a fencing result proves that all unfencing devices have restored the target's access.
// A successful "on" action is not proof if a client requested the action for an absent node. Such a request ends
// after the first fencing level that succeeds, and that level might have done nothing but switch on the power.
func (c *Cluster) EndsCutOff(e fencing.Event) bool {
	return e.Action == "on" && e.State == fencing.StateSuccess && !e.Back &&
		(strings.HasPrefix(e.Client, fencing.Controller) || c.CutsOff(e.Device) && c.isPresent(e.Target))
}

// HasCutOff reports whether a successful fencing may have left its target running, and only revoked its storage or
// network access. That is assumed if the fencing level includes any storage or network fencing device. Other devices
// in the level make no difference, because the configuration does not show whether they power off the machine or
// merely check a condition.
func (c *Cluster) HasCutOff(e fencing.Event) bool { return len(c.cuttingLevels(e)) > 0 }

// cuttingLevels returns the fencing levels that may have produced the result e and that include a storage or network
// fencing device. There can be several, because a result names only one device of its level.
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

// Rival returns the name of an absent node whose partition may be running resources at the same
// time as this partition, or "" if there is none. Two partitions can both be entitled to run
// resources only with two_node or no-quorum-policy=ignore. Fencing then decides between them.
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

// isOutOfAction reports whether an absent node is known not to be using the shared disks. A node that was shut
// down or switched off qualifies, even though the node might have booted again and joined another partition. Such
// a node does not unfence itself, because it has to assume that this partition is running resources; see
// [Cluster.Rival].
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

// wonRaceAgainst reports whether this partition has certainly won a storage fencing race: it has cut a node off from
// the disks, and that node cannot have done the same to this partition. Two conditions must hold.
//
// First, the fence device must use disk reservations, because a node that has lost its reservation cannot revoke
// another node's. Any device whose unfencing must run on the target is assumed to use reservations.
//
// Second, all current members must have seen the fenced node leave. If a member started after the fenced node had
// left, the fenced node might believe that the member is still shut down. The fenced node could then conclude that
// it can safely unfence itself.
func (c *Cluster) wonRaceAgainst(r *nodes.Record) bool {
	cameLater := func(n *peer.Node) bool { return n.Online() && !c.Record(n).SawLeave(r) }
	return c.usedReservation(r.Report().Event) && !slices.ContainsFunc(c.Peers.All(), cameLater)
}

// usedReservation reports whether the level that produced a fencing result has revoked a disk reservation.
func (c *Cluster) usedReservation(e fencing.Event) bool {
	levels := c.cuttingLevels(e)
	lacksReservation := func(l []fencing.Device) bool {
		return !slices.ContainsFunc(l, func(d fencing.Device) bool { return d.Unfences && d.OnTarget })
	}
	return len(levels) > 0 && !slices.ContainsFunc(levels, lacksReservation)
}

// MayHaveLostRace reports whether the target of this partition's fencing attempt e might have cut this partition
// off from the disks. That can happen if the quorum rules let two partitions fence each other. It cannot happen if
// the attempt has revoked the target's disk reservation; see [Cluster.wonRaceAgainst].
func (c *Cluster) MayHaveLostRace(e fencing.Event) bool {
	return e.Action != "on" && c.MayHaveRivals() &&
		(e.State == fencing.StateFailed || e.State == fencing.StateSuccess && !c.usedReservation(e))
}
