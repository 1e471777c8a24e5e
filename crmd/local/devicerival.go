// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
)

// mayHaveDeviceRival reports whether the absent nodes could get quorum from a quorum device without meeting any node
// of this ring. They would then rely on the self-fencing records in their own CIB, so a retraction does not release
// this node from its record.
//
// A node that was fenced counts, because it may boot by itself, or may have been idle and never been reset. So does
// a ring member without a controller, whose CIB daemon may not have started either. A node that left cleanly does not
// count. Otherwise the last node would be reset whenever a cluster is stopped in maintenance mode. With wait_for_all,
// a node that has lost quorum cannot regain it alone.
func (l *Node) mayHaveDeviceRival() bool {
	q := &l.Quorum
	if !slices.Contains(q.Flags, "Qdevice") || slices.Contains(q.Flags, "WaitForAll") {
		return false
	}
	var unavailable uint32 // the votes that a rival cannot get
	for _, n := range q.Nodes {
		p := l.Peers.Find(n.ID)
		if n.ID == l.Cfg.Self || p != nil && (n.Member && p.Online() || l.hasDetached(p) || l.Record(p).Is(nodes.Stopped)) {
			unavailable += n.Votes
		}
	}
	return q.ExpectedVotes >= q.Quorum+unavailable
}
