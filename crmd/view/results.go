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

// LossDetectionLimit returns how long the ring might take to notice that a machine was switched off. Noticing the
// loss takes one token timeout and one consensus timeout. That sum is doubled to allow for a second round, in case
// another node fails meanwhile. The result also includes the time for which the new ring might wait for quorum
// before it reports the loss.
func (c *Cluster) LossDetectionLimit() time.Duration {
	t := c.Timeouts
	return max(MinLossDetection, 2*(t.Token+t.Consensus)+t.Hold)
}

// VetFencing turns a successful fencing result into a failure if the result may be out of date. That is the case if
// another partition may have had quorum since the fencing was ordered, because the target could have rejoined that
// partition unnoticed. Likewise, VetFencing rejects a manual confirmation if the target may have returned since. It
// returns any other event unchanged.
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

// holdsDespiteMissedQuorum reports whether a successful fencing result is still safe to accept, although another
// partition may have had quorum since the fencing was ordered. It is never safe if storage fencing is configured,
// because that partition may have unfenced the target. Otherwise it is safe in four cases:
//   - The target was fenced by watchdog. The wait for a watchdog restarts with each new ring, so the result is current.
//   - A poison pill keeps the rebooted target from starting its controller.
//   - This partition is known to lack quorum. Such a partition recovers no resources. When quorum returns, the
//     partition marks its information about other nodes as unverified.
//   - This node had quorum when the fencing was ordered, and watchdog fencing is not configured. Another partition must
//     fence this node before that partition starts any resource. This controller is still running, so this node has
//     not been fenced. This reasoning does not hold with watchdog fencing, because an idle node survives such a fencing.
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

// isHeldByPill reports whether the target of an SBD fencing has rebooted into the ring but has no controller yet. A
// poison pill keeps a booting node in that state; see [nodes.Report.CoversReturn].
//
// The caller must accept such a fencing as successful, although the target's return can look like a merge with a
// partition that had quorum. Rejecting the result and retrying would not help: the new poison pill would keep the
// target in the same state, so the result of the retry would be rejected too.
func (c *Cluster) isHeldByPill(e fencing.Event) bool {
	n := c.Peers.ByName(e.Target)
	orderedAt, ordered := c.Fences.OrderedAt(e.ID)
	return n != nil && n.Ring && !n.Online() && ordered && c.SendsPills(e.Device) && c.Record(n).OnlyReenteredAfter(orderedAt)
}

// IsHearsay reports whether a successful fencing result is too unreliable to prove that its target is down. That is
// the case if all of the following are true: the sender is not the DC, this node never saw the fencing order, and the
// result cannot be checked against a boot ID. After partitions merge, the other partition's former DC may send such a
// result. By then, the target may have rebooted and taken over resources.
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
// Two kinds of result need no verification. A node always accepts the result of its own fencing, because the other
// nodes rely on it to stop its resources. A result with the Back flag says that the target has already rebooted, so
// it does not claim that the target is still down.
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
