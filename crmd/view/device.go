// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import "slices"

// AbsentNodesCanGetQuorum reports whether the nodes outside the ring could have quorum with a quorum device's vote.
func (c *Cluster) AbsentNodesCanGetQuorum() bool {
	q := &c.Quorum
	var present uint32
	for _, n := range q.Nodes {
		if n.Member {
			present += n.Votes
		}
	}
	return slices.Contains(q.Flags, "Qdevice") && q.ExpectedVotes >= q.Quorum+present
}
