// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// minLossDetection is the minimum time that the ring is given to notice that a machine was switched off.
const minLossDetection = 10 * time.Second

// IsConnected reports whether this controller is in the group and has a view of the ring.
func (c *Cluster) IsConnected() bool { return c.Member != (messaging.MemberID{}) && c.HaveQuorum }

// HasCurrentQuorum reports whether the ring that the controllers' group reported last is known to have quorum. Just after a
// change, the quorum view can still describe the previous ring, and the result is then false.
func (c *Cluster) HasCurrentQuorum() bool { return c.Quorum.Quorate && c.Quorum.Ring.Seq >= c.Ring.Seq }

// MayRunResources reports whether this partition has quorum, or is configured to do without it.
func (c *Cluster) MayRunResources() bool { return c.HasCurrentQuorum() || c.IgnoresQuorum() }

// IgnoresQuorum reports whether no-quorum-policy is "ignore".
func (c *Cluster) IgnoresQuorum() bool { return c.Options.Text("no-quorum-policy") == "ignore" }

// UsesFencing reports whether stonith-enabled is set.
func (c *Cluster) UsesFencing() bool { return c.Options.Bool("stonith-enabled") }

// MayHaveRivals reports whether two partitions can both be entitled to run resources. Fencing then decides which survives.
func (c *Cluster) MayHaveRivals() bool {
	return c.IgnoresQuorum() || slices.Contains(c.Quorum.Flags, "2Node") || slices.Contains(c.Quorum.Flags, "NoProvider")
}

// ExcludesOthers reports whether no partition can have quorum without any of the nodes for which counts is true.
func (c *Cluster) ExcludesOthers(counts func(messaging.NodeID) bool) bool {
	q := &c.Quorum
	var votes uint32
	for _, n := range q.Nodes {
		if counts(n.ID) {
			votes += n.Votes
		}
	}
	return 2*votes > q.ExpectedVotes && q.ExpectedVotes < q.Quorum+votes
}

// LossDetectionLimit returns how long the ring may take to notice that a machine was switched off. That takes a token and a
// consensus timeout, doubled because another failure can make the ring form again, plus the ring's wait for quorum.
func (c *Cluster) LossDetectionLimit() time.Duration {
	t := c.Timeouts
	return max(minLossDetection, 2*(t.Token+t.Consensus)+t.Hold)
}
