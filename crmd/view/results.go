// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/messaging"
)

// MinLossDetection is the minimum time that the ring is given to notice that a machine was switched off.
const MinLossDetection = 10 * time.Second

// LossDetectionLimit returns how long the ring might take to notice that a machine was switched off. Noticing the loss
// takes one token timeout and one consensus timeout. The sum of those timeouts is doubled, because the failure of
// another node can force the ring to form a second time. The result also includes the time that the new ring might
// spend waiting for quorum before it reports the loss.
func (c *Cluster) LossDetectionLimit() time.Duration {
	t := c.Timeouts
	return max(MinLossDetection, 2*(t.Token+t.Consensus)+t.Hold)
}

// VetFencing turns a successful fencing result into a failure if the result might be outdated. It returns all
// other events unchanged.
//
// A fence device's result might be outdated if another partition could have had quorum after the fencing was
// ordered. The target could have joined that partition without this node noticing. An administrator's manual
// confirmation is outdated if the target might have returned after the confirmation.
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
	e.Why = "the fence device reported success, but " + e.Target + " may have rejoined another partition since then"
	return e
}

// holdsDespiteMissedQuorum reports whether a successful fencing result is safe to accept even
// though another partition might have had quorum after the fencing was ordered.
//
// A reboot is safe to accept if its target is back in the ring and has had no controller since it booted, because no
// partition can have used or unfenced it. Apart from that, the result is never safe if storage fencing is configured,
// because the other partition might have unfenced the target. Otherwise it is safe in four cases:
//
//   - The target was fenced by its watchdog. The wait for a watchdog restarts with each new ring, so the result is
//     current.
//   - The target has rebooted, but a poison pill prevents the target from starting its controller.
//   - This partition is known to lack quorum, so it recovers no resources on the basis of the result. When quorum
//     returns, the partition marks its information about other nodes as unverified.
//   - This node had quorum when the fencing was ordered, and watchdog fencing is not configured. Another partition must
//     fence this node before it starts any resource. This controller is still running, so no other partition has fenced
//     this node. That reasoning fails for watchdog fencing, which leaves an idle node running.
func (c *Cluster) holdsDespiteMissedQuorum(e fencing.Event) bool {
	devices := c.Devices("")
	n, after := c.Peers.ByName(e.Target), c.Fences.ActedAfter(e.ID)
	switch {
	case n != nil && e.Action == "reboot" && !c.HasCutOff(e) && c.Record(n).ReturnedUnused(after) && !c.MayGetMigrationAfter(n, after):
		return true
	case slices.ContainsFunc(devices, func(d fencing.Device) bool { return d.Unfences }):
		return false
	case c.IsWatchdog(e.Device), c.isHeldByPill(e), !c.Quorum.Quorate && c.Quorum.Ring.Seq >= c.Ring.Seq && !c.ignoresQuorum():
		return true
	}
	return !c.Fences.OrderedAsOutsider(e) &&
		!slices.ContainsFunc(devices, func(d fencing.Device) bool { return d.Agent == fencing.WatchdogAgent })
}

// isHeldByPill reports whether a node that was fenced through SBD has rebooted and reentered
// the ring, but has not started its controller yet. A poison pill prevents a booting node from
// starting its controller; see [nodes.Report.CoversReturn].
//
// The caller must accept the fencing of such a node as successful. The node's return to the ring can look like a merge
// with a partition that had quorum, which normally invalidates a fencing result. But a retry only writes another poison
// pill and leaves the node in the same state, so no retry could ever succeed.
func (c *Cluster) isHeldByPill(e fencing.Event) bool {
	n := c.Peers.ByName(e.Target)
	orderedAt, ordered := c.Fences.OrderedAt(e.ID)
	return n != nil && n.Ring && !n.Online() && ordered && c.SendsPills(e.Device) && c.Record(n).OnlyReenteredAfter(orderedAt)
}

// IsHearsay reports whether a successful fencing result is too unreliable to prove that the target is down. A
// result is unreliable if it meets three conditions: the sender is not the DC, this node never saw the fencing
// order, and this node cannot check the result against a boot ID.
//
// For example, after two partitions merge, the former DC of the other partition might send an old result. By then,
// the target might have rebooted and taken over resources.
func (c *Cluster) IsHearsay(from messaging.MemberID, e fencing.Event) bool {
	if from == c.DC || e.State != fencing.StateSuccess || e.Action == "on" || e.Manual() || c.canVerify(e) {
		return false
	}
	_, seen := c.Fences.OrderedAt(e.ID)
	return !seen && !strings.EqualFold(e.Target, c.Cfg.Name)
}

// canVerify reports whether this node can verify a successful fencing result, by checking that the target has not
// rebooted in the meantime. The check compares the boot ID in the fencing result with the boot ID that the target's
// current controller reports. A remote node cannot be checked, because it has no boot ID. Storage fencing cannot be
// checked either, because this node cannot tell whether another partition has unfenced the target.
//
// canVerify also returns true for results that need no check:
//
//   - The target is this node. This node must accept the result, because the other nodes expect it to stop its
//     resources.
//   - The result has the Back flag, which already states that the target has rebooted.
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
