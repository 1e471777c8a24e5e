// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/messaging"
)

// VetFencing marks a successful fencing as withdrawn if the target may have rejoined the cluster unnoticed. That is
// possible if other nodes may have had quorum without this node since the fencing was ordered. VetFencing also
// withdraws an administrator's confirmation if the target may have returned since. Any other event is returned
// unchanged.
func (c *Cluster) VetFencing(e fencing.Event) fencing.Event {
	if c.Fences.IsLapsed(e) {
		return e.Lapsed()
	}
	if !c.Fences.PredatesMissedQuorum(e) || c.Root == nil || c.canVerify(e) || c.holdsDespiteMissedQuorum(e) {
		return e
	}
	if n := c.Peers.ByName(e.Target); n != nil && c.HasCutOff(e) {
		c.Record(n).AwaitsUnfencing = true
	}
	e.State, e.Cause = fencing.StateFailed, string(fencing.Withdrawn)
	e.Why = "the device succeeded, but " + e.Target + " may have rejoined another partition since then"
	return e
}

// holdsDespiteMissedQuorum reports whether a successful fencing may be accepted although other nodes may have had
// quorum without this node since the fencing was ordered. The result is false if storage fencing is configured, because
// another partition may have unfenced the target. Otherwise the fencing is accepted in four cases:
//   - The device waits for the target's watchdog. That wait starts again with each new ring.
//   - A poison pill keeps the rebooted target from starting its controller.
//   - This partition is known to lack quorum. It recovers nothing, and marks its node records as unverified when
//     quorum returns.
//   - This node was in a partition with quorum when the fencing was ordered, and watchdog fencing is not configured.
//     The other nodes would have had to fence this node before starting anything, which would have killed this
//     controller. Watchdog fencing might not have, because an idle node keeps feeding its watchdog.
func (c *Cluster) holdsDespiteMissedQuorum(e fencing.Event) bool {
	devices := c.Devices("")
	switch {
	case slices.ContainsFunc(devices, func(d fencing.Device) bool { return d.Unfences }):
		return false
	case c.IsWatchdog(e.Device), c.isHeldByPill(e), !c.Quorum.Quorate && c.Quorum.Ring.Seq >= c.Ring.Seq && !c.ignoresQuorum():
		return true
	}
	return !c.Fences.OrderedAsOutsider(e) &&
		!slices.ContainsFunc(devices, func(d fencing.Device) bool { return d.Agent == fencing.WatchdogAgent })
}

// isHeldByPill reports whether the target of a poison pill has returned to the ring and has no controller yet; see
// [nodes.Report.CoversReturn]. The target's return can make it look as if other nodes had quorum without this node. The
// fencing must not be repeated, because each new pill would keep the target waiting in the ring, and would therefore
// fail.
func (c *Cluster) isHeldByPill(e fencing.Event) bool {
	n := c.Peers.ByName(e.Target)
	orderedAt, ordered := c.Fences.OrderedAt(e.ID)
	return n != nil && n.Ring && !n.Online() && ordered && c.SendsPills(e.Device) && c.Record(n).OnlyReenteredAfter(orderedAt)
}

// IsHearsay reports whether a device's success must not count as proof that its target is down. That is the case if the
// result comes from a node other than the DC, this node has not seen the command to run the device, and no boot ID can
// verify the result. The DC of another partition may send such a result after a merge, and the target may have rebooted
// and taken over resources since the device acted.
func (c *Cluster) IsHearsay(from messaging.MemberID, e fencing.Event) bool {
	if from == c.DC || e.State != fencing.StateSuccess || e.Action == "on" || e.Manual() || c.canVerify(e) {
		return false
	}
	_, seen := c.Fences.OrderedAt(e.ID)
	return !seen && !strings.EqualFold(e.Target, c.Cfg.Name)
}

// canVerify reports whether this node can tell if a successful fencing still holds. That needs two boot IDs to compare:
// one in the result, and one from the target's present controller. Remote nodes have neither. Storage fencing cannot be
// verified, because nothing shows whether another partition has unfenced the target.
//
// The target itself always believes the result, because the other nodes rely on it to stop its resources. A result
// with the Back flag needs no check, because it does not claim that a present target is down.
func (c *Cluster) canVerify(e fencing.Event) bool {
	n := c.Peers.ByName(e.Target)
	switch {
	case n == nil || !n.Online():
		return false
	case e.Back || strings.EqualFold(e.Target, c.Cfg.Name):
		return true
	}
	r := c.Record(n)
	// A node in the state Unconfirmed already has an accepted fencing result. A second result changes nothing, so it
	// needs no check.
	return r.Is(nodes.Unconfirmed) || r.Working() && e.BootID != "" && r.LastBoot() != "" && !c.HasCutOff(e)
}

// isPresent reports whether a node has a controller in the group, or is a remote node that is connected to a member.
func (c *Cluster) isPresent(name string) bool {
	if n := c.Peers.ByName(name); n != nil {
		return n.Online()
	}
	remote := c.Remote(name)
	return remote != "" && document.Get(c.NodeState(remote), "in_ccm") == "true" && len(c.Holders(remote)) > 0
}
