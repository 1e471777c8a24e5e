// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
)

// Voting returns a node's quorum configuration, without the quorum device.
func (c *Config) Voting(self messaging.NodeID) quorum.Config {
	q := c.Quorum
	out := quorum.Config{
		Self:            self,
		Votes:           uint32(q.Votes.Or(1)),
		ExpectedVotes:   c.ExpectedVotes(),
		TwoNode:         q.TwoNode,
		AutoTieBreaker:  q.AutoTieBreaker,
		LastManStanding: q.LastManStanding, Window: q.LastManWindow.Millis(quorum.DefaultWindow), AllowDownscale: q.AllowDownscale,
		WaitForAll: q.TwoNode, Tracking: q.ExpectedTracking,
	}
	if q.WaitForAll.Set {
		out.WaitForAll = q.WaitForAll.Value == 1
	}
	for _, n := range c.Nodes {
		if n.ID == self {
			out.Votes = n.Votes
		}
	}
	switch q.TieBreakerNodes {
	case "", "lowest":
	case "highest":
		out.TieHighest = true
	default:
		for w := range strings.FieldsSeq(q.TieBreakerNodes) {
			var id messaging.NodeID
			if _, err := fmt.Sscan(w, &id); err == nil {
				out.TieBreakers = append(out.TieBreakers, id)
			}
		}
	}
	out.Off = q.Provider == "" && len(c.Nodes) == 0
	return out
}
