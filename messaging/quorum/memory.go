// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// An electorate is the set of members whose votes count after the expected votes have been
// lowered. It consists of the members that have been in a quorate view since the lowering.
// The zero value includes all members.
type electorate struct {
	base     uint64
	expected uint32
	votes    uint32 // votes of the electorate's members in this partition
	full     bool   // all configured nodes are present
	outside  uint32 // votes of the other members of this partition
}

// hasMajority reports whether this partition has enough of the votes that still count after
// the expected votes were lowered: a majority, or exactly half plus the tie breaker.
//
// Counting the votes of all members instead could cause a split brain. For example, in a
// four-node cluster, nodes 1, 2 and 3 lower the expected votes to three
// (last_man_standing). Then node 3 is separated from nodes 1 and 2, and joins node 4. Each
// side would have two of three votes.
func (e electorate) hasMajority(tieHere bool) bool {
	return e.base == 0 || e.full || 2*e.votes > e.expected || 2*e.votes == e.expected && tieHere
}

// adoptLatestView finds the most recent quorate view among all members. From that view it
// copies the tie breaker, the expected votes, and whether wait_for_all has been satisfied.
// All members reach the same result.
//
// Older views are not trusted, because a node that was paused still considers itself
// quorate after the others have moved on.
func (c *Core) adoptLatestView() {
	latest := c.latestQuorateInfo()
	c.tie = latest.Tie
	c.inside = electorate{base: latest.Base, expected: latest.Expected}
	waits, expected := true, latest.Expected
	for _, id := range c.members {
		in := c.nodes[id].info
		if in.Epoch == 0 {
			c.tie = 0
		}
		if in.Epoch >= latest.Base {
			c.inside.votes += in.Votes
		} else {
			c.inside.outside += in.Votes
		}
		if latest.Epoch == 0 || c.cfg.Tracking && !c.cfg.AllowDownscale {
			expected = max(expected, in.Expected)
		}
		waits = waits && (in.Epoch != latest.Epoch || in.Flags&FlagWaitForAll != 0)
	}
	votes, _ := c.nodeVotes()
	c.inside.full = votes >= c.full
	// Only members of the most recent quorate view can show that wait_for_all has been
	// satisfied.
	c.wfa = c.cfg.WaitForAll && waits
	c.setAllExpected(expected)
}

// latestQuorateInfo returns the Info of the member that was quorate most recently. If
// several members qualify, it prefers a member that is still quorate, and then the member
// with the highest expected votes.
func (c *Core) latestQuorateInfo() (out Info) {
	for _, id := range c.members {
		in := c.nodes[id].info
		now, best := in.Flags&FlagQuorate, out.Flags&FlagQuorate
		switch {
		case in.Epoch < out.Epoch || in.Epoch == 0:
		case in.Epoch > out.Epoch || now > best || now == best && in.Expected > out.Expected:
			out = in
		}
	}
	return out
}

// admitAllMembers makes the votes of all current members count again after the expected
// votes have been lowered. It is called when the partition is quorate.
func (c *Core) admitAllMembers() {
	c.base = c.inside.base
	if c.base == 0 || c.inside.outside == 0 {
		return
	}
	total, _ := c.nodeVotes()
	// Use only values that all members share, not this node's own expected votes.
	grown := max(min(c.inside.expected+c.inside.outside, max(c.full, c.inside.expected)), total)
	c.setAllExpected(max(c.nodes[c.cfg.Self].info.Expected, grown))
	c.inside.votes += c.inside.outside
	c.inside.expected, c.inside.outside = grown, 0
	if !c.isPair() {
		c.quorum = max(c.quorum, (grown+2)/2)
	}
}

// rebaseIfLowered checks whether a quorate partition has lowered its expected votes.
// The first argument is their previous value. If they are lower now, only the current
// members' votes count from here on. The method returns the given actions unchanged.
func (c *Core) rebaseIfLowered(before uint32, out []Action) []Action {
	now := c.nodes[c.cfg.Self].info.Expected
	if !c.quorate || c.cfg.Off || now >= before {
		return out
	}
	votes, _ := c.nodeVotes()
	c.base = c.epoch
	c.inside = electorate{base: c.base, expected: now, votes: votes}
	return out
}

// hasTieBreaker reports whether the tie breaker node is a member of this partition. The tie
// breaker is taken from the most recent quorate view that any member remembers.
//
// At most one half of a split cluster can win a tie. If both halves contain a member of
// that view, they agree on the tie breaker. If one half contains no member of that view,
// it cannot contain the view's tie breaker. A member that has restarted remembers no view,
// so a partition with such a member never wins a tie.
//
// In corosync, each node uses its own memory, and half of an odd number, rounded down,
// counts as half. Both can make two partitions quorate at once. For example, nodes 2, 3
// and 4 of four continue without node 1, so node 2 becomes the tie breaker. Then node 4
// is separated from 2 and 3 and joins node 1, which still considers itself the tie
// breaker.
func (c *Core) hasTieBreaker() bool {
	return c.cfg.AutoTieBreaker && c.tie != 0 && slices.Contains(c.members, c.tie)
}

// winsTie reports whether this partition has exactly half of the votes and the tie
// breaker.
func (c *Core) winsTie(total uint32) bool {
	return c.hasTieBreaker() && 2*total == c.nodes[c.cfg.Self].info.Expected
}

// tieBreaker chooses the tie breaker among the members: the first listed node that is
// present, or the lowest or highest node if there is no list.
func (c *Core) tieBreaker() messaging.NodeID {
	for _, id := range c.cfg.TieBreakers {
		if slices.Contains(c.members, id) {
			return id
		}
	}
	switch {
	case len(c.cfg.TieBreakers) > 0:
		return 0
	case c.cfg.TieHighest:
		return slices.Max(c.members)
	}
	return slices.Min(c.members)
}
