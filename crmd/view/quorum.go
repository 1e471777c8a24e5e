// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

// HasCurrentQuorum reports whether the current ring is known to have quorum. The current ring is the one that the
// controllers' process group reported last. Just after a ring change, the quorum information can still describe
// the previous ring, and the result is then false.
func (c *Cluster) HasCurrentQuorum() bool { return c.Quorum.Quorate && c.Quorum.Ring.Seq >= c.Ring.Seq }

// MayRunResources reports whether this partition has quorum, or is configured to do without it.
func (c *Cluster) MayRunResources() bool { return c.HasCurrentQuorum() || c.ignoresQuorum() }
