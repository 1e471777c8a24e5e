// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
)

// VetFencing marks a successful fencing as withdrawn if the target may have rejoined the cluster unnoticed. That is
// possible if other nodes may have had quorum without this node since the fencing was ordered. It also withdraws
// an administrator's confirmation that has lapsed. Any other event is returned unchanged.
//
// A device's result is checked only if the cluster has a fence device that leaves its targets running, such as
// storage fencing. The other nodes had to fence this node before they could start anything. Without such a device,
// that fencing would have killed this controller.
func (c *Cluster) VetFencing(e fencing.Event) fencing.Event {
	if c.Fences.IsLapsed(e) {
		return e.Lapsed()
	}
	if !c.Fences.PredatesMissedQuorum(e) || c.Root == nil || c.canVerify(e) ||
		!slices.ContainsFunc(c.Devices(""), func(d fencing.Device) bool { return d.Unfences }) {
		return e
	}
	if n := c.Peers.ByName(e.Target); n != nil && c.HasCutOff(e) {
		c.Record(n).AwaitsUnfencing = true
	}
	e.State, e.Cause = fencing.StateFailed, string(fencing.Withdrawn)
	e.Why = "the device succeeded, but " + e.Target + " may have rejoined another partition since then"
	return e
}

// canVerify reports whether this node can tell if a successful fencing still holds. If the target is present, its
// boot ID shows whether it has rebooted. However, nothing shows whether another partition has unfenced it. The target
// itself always believes the result, because the other nodes rely on it to stop its resources. A result with the Back
// flag needs no check, because it does not claim that a present target is down.
func (c *Cluster) canVerify(e fencing.Event) bool {
	return c.isPresent(e.Target) && (e.Back || !c.HasCutOff(e) || strings.EqualFold(e.Target, c.Cfg.Name))
}

// isPresent reports whether a node has a controller in the group, or is a remote node that is connected to a member.
func (c *Cluster) isPresent(name string) bool {
	if n := c.Peers.ByName(name); n != nil {
		return n.Online()
	}
	remote := c.Remote(name)
	return remote != "" && document.Get(c.NodeState(remote), "in_ccm") == "true" && len(c.Holders(remote)) > 0
}
