// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

// HasCurrentQuorum reports whether the ring of the controllers' group is known to have quorum. After a change of
// the ring, the quorum view can still describe the previous one.
func (c *Cluster) HasCurrentQuorum() bool { return c.Quorum.Quorate && c.Quorum.Ring.Seq >= c.Ring.Seq }
