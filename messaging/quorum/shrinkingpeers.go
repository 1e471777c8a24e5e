// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// This file keeps quorum safe while only some nodes have last_man_standing or allow_downscale. Those options are read only
// at startup, so the nodes differ while one is being added or removed. A node without them then has peers that can
// lower the expected votes, and needs the same safeguards as those peers. It keeps the safeguards, across restarts too, until
// it has been in a ring of all nodes in which no member has such an option.
//
// Lowering the expected votes needs the confirmation of a majority, whose members have all seen the option. Any other majority
// contains one of them, which passes the knowledge on.

// stoppedShrinking reports whether the node starts without last_man_standing and allow_downscale, although the cluster
// was last known to use one of them. If the quorum device has changed too, the rules in devicechange.go apply instead.
func (c *Config) stoppedShrinking() bool {
	return c.AgreedDevice == DeviceTerms{ID: c.DeviceID, Votes: MaxVotes} && c.deviceTerms().Votes != MaxVotes
}

// PeersMayShrink reports whether another node may use last_man_standing or allow_downscale, although this node does not.
func (c *Core) PeersMayShrink() bool { return c.peersMayShrink }

// waitsForAll reports whether wait_for_all is in effect.
func (c *Core) waitsForAll() bool { return c.cfg.WaitForAll || c.peersMayShrink }

// ignoresRestartedNodes reports whether the votes of freshly restarted members must not count. Such a member might have
// belonged to another partition before the restart, and might have agreed to lower that partition's expected votes.
// That partition might still be quorate without the member. If the member's votes counted in the local partition,
// both partitions could be quorate.
//
// This precaution applies only with wait_for_all. Without that option, a majority of freshly started nodes must be
// able to reach quorum.
func (c *Core) ignoresRestartedNodes() bool {
	return (c.canShrink() && c.cfg.WaitForAll || c.peersMayShrink) && !c.majorityKnowsNoRule()
}

// majorityKnowsNoRule reports whether no member knows a rule, and the members that have had quorum since they started are
// a majority. No other partition can then have lowered the expected votes, because one of those members would have had to
// confirm that. All members reach the same result, so a node that joins them shares their quorum.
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

// confirmEndOfShrinking drops the safeguards unless a member may still lower the expected votes. The caller must know
// that no node runs outside the ring. An older release does not announce whether it has the options.
func (c *Core) confirmEndOfShrinking() {
	c.peersMayShrink = c.peersMayShrink && slices.ContainsFunc(c.members, func(id messaging.NodeID) bool {
		theirs := c.nodes[id].info.Device
		return id != c.cfg.Self && (theirs.ID == 0 || theirs.Votes == MaxVotes)
	})
}
