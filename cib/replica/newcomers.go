// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// This file decides whether a group that lacks a majority of the previous voters can still trust its document. An empty
// disk normally counts as absent, because it may have lost writes. The disk of a newcomer, which is a configured node
// that has never been in a major [term], had none to lose.

// nextNewcomers returns the newcomers of a major term that the present nodes establish with the given node list. The
// record must still describe the previous major term.
func (r *record) nextNewcomers(nodes, present []messaging.NodeID) []messaging.NodeID {
	if slices.Contains(r.Voters, unnamedNode) {
		return nil // any node may have been the unnamed voter
	}
	var newcomers []messaging.NodeID
	for _, n := range nodes {
		if n != unnamedNode && !r.hasSeen(n) && !slices.Contains(present, n) {
			newcomers = append(newcomers, n)
		}
	}
	return newcomers
}

// hasSeen reports whether the node is a voter that has been in a major term.
func (r *record) hasSeen(n messaging.NodeID) bool {
	return slices.Contains(r.Voters, n) && !slices.Contains(r.Newcomers, n)
}

// hasEveryMajorityWrite reports whether this replica can tell that the group has the writes of every major term. That is
// so if at most half of the voters have been in a major term and are now absent or have lost their disks. They alone
// cannot have begun a later term, and a write needs more than half of the voters to have applied it.
//
// The replica must also have been running since it last had all writes. After a restart, it may have lost writes that
// its disk refused. It may also have been fenced by nodes that went on in a minor term with a newcomer, whose disk was
// replaced afterward.
func (c *Core) hasEveryMajorityWrite() bool {
	present := nodesOf(c.members)
	missing := 0
	for _, n := range c.record.Voters {
		isWitness := slices.Contains(present, n) && slices.Contains(c.presentVoters, n)
		if c.record.hasSeen(n) && !isWitness {
			missing++
		}
	}
	return c.wasCurrent && 2*missing <= len(c.record.Voters)
}
