// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

// HasCurrentQuorum reports whether the ring that the controllers' process group last reported is known to have quorum.
// After a ring change, the quorum view can still describe the previous ring.
func (c *Cluster) HasCurrentQuorum() bool { return c.Quorum.Quorate && c.Quorum.Ring.Seq >= c.Ring.Seq }
