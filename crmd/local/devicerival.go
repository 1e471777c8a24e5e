// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/messaging"
)

// mayHaveDeviceRival reports whether nodes that miss this node's CIB writes could get quorum from a quorum device,
// without meeting any node that has those writes. They would then rely on the self-fencing records in their own CIB,
// so a retraction does not release this node from its record.
func (l *Node) mayHaveDeviceRival() bool {
	q := &l.Quorum
	if !slices.Contains(q.Flags, "Qdevice") {
		return false
	}
	var unavailable uint32 // the votes that a rival cannot get
	for _, n := range q.Nodes {
		if !l.mayJoinDeviceRival(n) {
			unavailable += n.Votes
		}
	}
	return q.ExpectedVotes >= q.Quorum+unavailable
}

// mayJoinDeviceRival reports whether a node could miss this node's CIB writes and still be part of a quorum.
//
// A node that was fenced counts, because it may boot by itself, or may have been idle and never been reset. So does a
// ring member whose CIB daemon may not be running. A node that left cleanly is ignored. Otherwise the last node
// would be reset whenever a cluster is stopped in maintenance mode. With wait_for_all, a node outside the ring cannot
// regain quorum alone, but a ring member may never lose it.
func (l *Node) mayJoinDeviceRival(n messaging.Node) bool {
	p := l.Peers.Find(n.ID)
	switch {
	case n.ID == l.Cfg.Self, !n.Member && slices.Contains(l.Quorum.Flags, "WaitForAll"):
		return false
	case p == nil:
		return true
	case n.Member && p.Online():
		return l.Record(p).VitalOutage
	}
	return l.Record(p).WasFenced() || !l.hasDetached(p) && !l.Record(p).Is(nodes.Stopped)
}
