// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package conf

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/qnet"
	"github.com/quorate/quorate/messaging/quorum"
)

// Voting returns a node's quorum configuration, without the quorum device.
func (c *Config) Voting(self messaging.NodeID) quorum.Config {
	q := c.Quorum
	out := quorum.Config{
		Self:            self,
		Votes:           uint32(q.Votes.Or(1)),
		ExpectedVotes:   c.ExpectedVotes(),
		TwoNode:         c.isTwoNode(),
		AutoTieBreaker:  q.AutoTieBreaker,
		LastManStanding: c.isLastManStanding(), Window: q.LastManWindow.Millis(quorum.DefaultWindow), AllowDownscale: q.AllowDownscale,
		WaitForAll: c.waitsForAll(), Tracking: q.ExpectedTracking,
		DeviceID: c.deviceID(),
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

// deviceID returns a hash that identifies the quorum device, which is an arbitration server or a quorum disk. The hash
// covers the settings that determine how many votes the device has. It does not cover the nodelist. The result is never
// 0, even if no device is configured.
//
// The hash function must stay the same across releases, because nodes save the result and send
// it to each other.
func (c *Config) deviceID() uint64 {
	h := fnv.New64a()
	switch d := &c.Quorum.Device; d.Model {
	case ModelNet:
		_, _ = fmt.Fprintf(h, "net %s %d %s %d", d.Net.Host, d.Net.Port.Or(qnet.DefaultPort), cmp.Or(d.Net.Algorithm, "ffsplit"), d.Votes.Or(0))
	case ModelDisk:
		_, _ = fmt.Fprintf(h, "disk %s %d", d.Disk.Path, d.Votes.Or(0))
	}
	if d := &c.Quorum.Device; d.Model != "" && d.Votes.Set && d.Votes.Value == 0 {
		_, _ = fmt.Fprint(h, " without votes") // Distinguish "votes: 0" from the default, which is hashed as 0 too.
	}
	return max(h.Sum64(), 1)
}

// isTwoNode reports whether two_node is set and at most two nodes are configured. If there is
// no nodelist, the number of nodes is taken to be the expected votes divided by the votes per
// node.
func (c *Config) isTwoNode() bool {
	if len(c.Nodes) == 0 {
		return c.Quorum.TwoNode && uint64(c.ExpectedVotes()) <= 2*c.Quorum.Votes.Or(1)
	}
	return c.Quorum.TwoNode && len(c.Nodes) <= 2
}

// isLastManStanding reports whether last_man_standing is set and every node has exactly one vote.
func (c *Config) isLastManStanding() bool {
	return c.Quorum.LastManStanding && !slices.ContainsFunc(c.Nodes, func(n NodeConf) bool { return n.Votes != 1 })
}

// waitsForAll reports whether wait_for_all is set or implied by another option.
//
// In Quorate, unlike in corosync, last_man_standing and allow_downscale imply wait_for_all. Both lower the expected
// votes, which lets a small partition stay quorate. A node that restarts does not know that the expected votes were
// lowered. Without wait_for_all, several restarted nodes could reach the original quorum among themselves, while the
// small partition is still quorate.
func (c *Config) waitsForAll() bool {
	if c.Quorum.WaitForAll.Set {
		return c.Quorum.WaitForAll.Value == 1
	}
	return c.isTwoNode() || c.canShrink()
}

// canShrink reports whether the cluster lowers its expected votes by itself.
func (c *Config) canShrink() bool { return c.isLastManStanding() || c.Quorum.AllowDownscale }
