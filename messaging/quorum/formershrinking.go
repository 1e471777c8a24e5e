// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// This file keeps quorum safe while last_man_standing or allow_downscale is being removed. Those options are read only
// at startup, so a node that restarts without them has peers that can still lower the expected votes. The node therefore
// keeps the safeguards of the options until it has been in a ring of all nodes in which no member has them.

// stoppedShrinking reports whether the node starts without last_man_standing and allow_downscale, although the cluster
// was last known to use one of them. If the quorum device has changed too, the rules in devicechange.go apply instead.
func (c *Config) stoppedShrinking() bool {
	return c.AgreedDevice == DeviceTerms{ID: c.DeviceID, Votes: MaxVotes} && c.deviceTerms().Votes != MaxVotes
}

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
	return c.canShrink() && c.cfg.WaitForAll || c.peersMayShrink
}

// confirmEndOfShrinking drops the safeguards unless a member may still lower the expected votes. The caller must know
// that no node runs outside the ring. An older release does not announce whether it has the options.
func (c *Core) confirmEndOfShrinking() {
	c.peersMayShrink = c.peersMayShrink && slices.ContainsFunc(c.members, func(id messaging.NodeID) bool {
		theirs := c.nodes[id].info.Device
		return id != c.cfg.Self && (theirs.ID == 0 || theirs.Votes == MaxVotes)
	})
}
