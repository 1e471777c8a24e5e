// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "github.com/quorate/quorate/messaging"

// Voters returns the votes, expected votes and flags of each node that has been a member. The local node's flags are
// its current device flags.
func (c *Core) Voters() map[messaging.NodeID]Info {
	voters := map[messaging.NodeID]Info{}
	for id, n := range c.nodes {
		voter := Info{Votes: n.info.Votes, Expected: n.info.Expected, Flags: n.info.Flags}
		if id == c.cfg.Self {
			voter.Flags = c.device
		}
		voters[id] = voter
	}
	return voters
}
