// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"

	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
)

// mayHaveDeviceRival reports whether a quorum device could give quorum to a partition in which no node has this node's
// latest CIB writes. Such a partition would rely on an old copy of this node's self-fencing record (see selffence.go).
// This node must then stay able to fence itself even after it has retracted the record.
func (l *Node) mayHaveDeviceRival() bool {
	q := &l.Quorum
	if !slices.Contains(q.Flags, "Qdevice") {
		return false
	}
	var unavailable uint32 // the votes that such a partition cannot get
	for _, n := range q.Nodes {
		if !l.mayJoinDeviceRival(n) {
			unavailable += n.Votes
		}
	}
	return q.ExpectedVotes >= q.Quorum+unavailable
}

// mayJoinDeviceRival reports whether a node could miss this node's CIB writes and still be part of a quorum.
//
// The result is true for a fenced node, because it may boot by itself, or may have been idle and never been reset. It
// is also true for a ring member whose CIB daemon may not be running.
//
// The result is false for a node that left cleanly. Otherwise the last node would be reset whenever a cluster is
// stopped in maintenance mode. With wait_for_all, it is also false for a node outside the ring, which cannot regain
// quorum alone. That exception does not cover ring members, because they may keep the quorum that they have.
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
	return l.wasFenced(p) || !l.hasDetached(p) && !l.Record(p).Is(nodes.Stopped)
}

// wasFenced reports whether a node was fenced and has not joined since. It consults the CIB if the node's controller
// left before the local controller started.
func (l *Node) wasFenced(p *peer.Node) bool {
	r := l.Record(p)
	return r.WasFenced() || !l.Nodes.Get(l.uuid).SawLeave(r) && l.ShowsFenced(p)
}
