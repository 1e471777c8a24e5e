// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// warnOfLowExpectedVotes prints a warning if a change of the expected votes (option -e) could allow two quorate
// partitions. This risk exists in two cases. In the first, the user lowered the value while some nodes were absent. In
// the second, the new value might have given quorum to a partition that had none. The argument is the quorum state
// before the change.
func (q *quorumtool) warnOfLowExpectedVotes(before messaging.QuorumView) {
	isAbsent := func(n messaging.Node) bool { return !n.Member }
	lowered := q.expected < before.ExpectedVotes
	forced := !before.Quorate && (lowered || q.expected <= before.TotalVotes)
	if forced || lowered && slices.ContainsFunc(before.Nodes, isAbsent) {
		q.io.Errorf("Warning: absent nodes do not know the new expected_votes and can form a second quorate partition. " +
			"Make sure that those nodes are down, and that they can reach this partition when they start.\n")
	}
}

// warnOfChangedVotes prints a warning if setting a node's votes (option -v) could allow two quorate partitions.
// This risk exists if the new number of votes differs from the old number, or if this partition had no quorum. The
// argument is the quorum state before the change.
func (q *quorumtool) warnOfChangedVotes(before messaging.QuorumView) {
	for _, n := range before.Nodes {
		if uint32(n.ID) == q.node && (n.Votes != q.votes || !before.Quorate) {
			q.io.Errorf("Warning: absent nodes do not know the new value of quorum_votes, " +
				"and nodes that restart forget the change. Such nodes can form a second quorate partition. " +
				"To change the votes safely, edit corosync.conf and reload it while all nodes are present.\n")
		}
	}
}
