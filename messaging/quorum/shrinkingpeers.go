// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// This file keeps quorum safe while only some nodes have last_man_standing or allow_downscale,
// the two options that lower ("shrink") the expected votes. Both options are read only at
// startup, so the nodes differ during the rolling restart that adds or removes an option.
//
// A node without the options then needs the same safeguards as its shrinking peers: it uses wait_for_all and quorum
// rules, and ignores the votes of freshly restarted nodes. The node keeps the safeguards, even across restarts, until
// it has seen a ring that contains all nodes and in which no node has either option.
//
// Every majority learns that the safeguards are needed, for the following reason. To lower the expected votes, a
// majority must confirm the change. Every node in that majority has then seen a peer with last_man_standing or
// allow_downscale. Any other majority includes at least one of those nodes, and that node informs the other members.

// stoppedShrinking reports whether last_man_standing or allow_downscale has just been removed.
// That is, the saved state shows that the cluster used one of the options, but this node's
// configuration has neither. The result is false if the quorum device has changed too, because
// devicechange.go handles that case.
func (c *Config) stoppedShrinking() bool {
	return c.AgreedDevice == DeviceTerms{ID: c.DeviceID, Votes: MaxVotes} && c.deviceTerms().Votes != MaxVotes
}

// PeersMayShrink reports whether another node might be using last_man_standing or allow_downscale while this node uses
// neither option.
func (c *Core) PeersMayShrink() bool { return c.peersMayShrink }

// waitsForAll reports whether wait_for_all is in effect.
func (c *Core) waitsForAll() bool { return c.cfg.WaitForAll || c.peersMayShrink }

// ignoresRestartedNodes reports whether the votes of freshly restarted members must not count. Suppose that a member
// belonged to another partition before its restart, and agreed to lower that partition's expected votes. The other
// partition can then stay quorate without the member. If the local partition counted the member's votes, both
// partitions could be quorate.
//
// This precaution applies only with wait_for_all. Without that option, a majority of freshly started nodes must be
// able to reach quorum.
func (c *Core) ignoresRestartedNodes() bool {
	return (c.canShrink() && c.cfg.WaitForAll || c.peersMayShrink) && !c.majorityKnowsNoRule()
}

// majorityKnowsNoRule reports whether the members can prove that no other partition has
// lowered the expected votes. The proof has two conditions:
//
//   - No member knows of a quorum [Rule].
//   - The members that have had quorum since they last started hold a majority of the votes.
//
// To lower the expected votes, a majority must confirm a quorum rule. That majority overlaps with the majority in the
// second condition, so at least one member would know of such a rule. All members compute the same result. A freshly
// started node that joins such a majority therefore becomes quorate too.
func (c *Core) majorityKnowsNoRule() bool {
	witnesses := slices.DeleteFunc(slices.Clone(c.members), func(id messaging.NodeID) bool { return c.nodes[id].info.Epoch == 0 })
	return !c.rule.exists() && 2*c.votesOf(witnesses) > c.nodes[c.cfg.Self].info.Expected
}

// noteShrinkingPeers updates peersMayShrink from the announcements of a new ring's members.
func (c *Core) noteShrinkingPeers() {
	for _, id := range c.members {
		in := c.nodes[id].info
		shrinks := c.cfg.DeviceID != 0 && in.Device == DeviceTerms{ID: c.cfg.DeviceID, Votes: MaxVotes}
		if id != c.cfg.Self && !c.canShrink() && (shrinks || in.Memory != nil && in.Memory.PeersMayShrink) {
			c.peersMayShrink = true
		}
	}
	if votes, _ := c.nodeVotes(); votes+c.cfg.Device.Votes >= c.highestFullVotes() {
		c.confirmEndOfShrinking()
	}
}

// confirmEndOfShrinking clears peersMayShrink unless some other member might still be using last_man_standing or
// allow_downscale. A member whose announcement is missing is assumed to use them.
// The caller must make sure that no node is running outside the ring.
func (c *Core) confirmEndOfShrinking() {
	c.peersMayShrink = c.peersMayShrink && slices.ContainsFunc(c.members, func(id messaging.NodeID) bool {
		theirs := c.nodes[id].info.Device
		return id != c.cfg.Self && (theirs.ID == 0 || theirs.Votes == MaxVotes)
	})
}
