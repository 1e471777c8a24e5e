// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// warnOfLowExpectedVotes warns that the -e option may allow a second quorate partition. It warns if
// the option lowered the expected votes while nodes were absent. It also warns if the option can
// make an inquorate partition quorate. The parameter is the quorum view from before the change.
func (q *quorumtool) warnOfLowExpectedVotes(before messaging.QuorumView) {
	isAbsent := func(n messaging.Node) bool { return !n.Member }
	lowered := q.expected < before.ExpectedVotes
	forced := !before.Quorate && (lowered || q.expected <= before.TotalVotes)
	if forced || lowered && slices.ContainsFunc(before.Nodes, isAbsent) {
		q.io.Errorf("Warning: absent nodes do not know the new expected_votes and can form a second quorate partition. " +
			"Make sure that they are down, and let them join this partition when they start.\n")
	}
}

// warnOfChangedVotes warns that the -v option may allow a second quorate partition. It warns if the
// option changed a node's votes or was used in an inquorate partition. The parameter is the quorum
// view from before the change.
func (q *quorumtool) warnOfChangedVotes(before messaging.QuorumView) {
	for _, n := range before.Nodes {
		if uint32(n.ID) == q.node && (n.Votes != q.votes || !before.Quorate) {
			q.io.Errorf("Warning: nodes that are absent or restart do not know the changed quorum_votes and can form a second quorate partition. " +
				"To change the votes safely, edit corosync.conf and reload it while all nodes are present.\n")
		}
	}
}
