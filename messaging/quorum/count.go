// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// nodeVotes counts the members and their votes.
func (c *Core) nodeVotes() (votes, nodes uint32) {
	for _, n := range c.nodes {
		if n.member {
			votes += n.info.Votes
			nodes++
		}
	}
	return votes, nodes
}

// totalVotes returns the number of votes and the number of voters in this partition. The quorum
// device is counted in both if it has given this node its vote.
func (c *Core) totalVotes() (votes, nodes uint32) {
	votes, nodes = c.nodeVotes()
	if c.device&FlagDeviceCast != 0 {
		votes += c.cfg.Device.Votes
		nodes++
	}
	return votes, nodes
}

// orderedTotal returns this partition's total votes, calculated so that all members get the
// same result. It uses only what the members have announced, and counts the quorum device if
// the device has voted for any member. In contrast, totalVotes counts the device only if it
// has voted for the local node.
func (c *Core) orderedTotal() uint32 {
	var device uint32
	for id, n := range c.nodes {
		switch {
		case !n.member || n.info.Flags&FlagDeviceCast == 0:
		case c.usesOtherDevice(id): // The device is being changed, and one of the two nodes has restarted already.
			device = max(device, n.info.Device.Votes)
		default:
			device = max(device, c.cfg.Device.Votes)
		}
	}
	votes, _ := c.nodeVotes()
	return votes + device
}

// registeredVotes returns the votes that the members know to exist: their own, and those of the quorum device if it is
// registered on any member. Such a device counts even while it is not voting, and even on a member that has
// unregistered it, because it can give its votes to the other side of a split.
func (c *Core) registeredVotes() uint32 {
	votes, _ := c.nodeVotes()
	for id, n := range c.nodes {
		if n.member && c.deviceFlags(id)&FlagDeviceRegistered != 0 {
			return votes + c.cfg.Device.Votes
		}
	}
	return votes
}

// deviceFlags returns the flags that describe the quorum device on a known node. Those of the local node may not have
// been announced yet.
func (c *Core) deviceFlags(id messaging.NodeID) Flags {
	if id == c.cfg.Self {
		return c.device
	}
	return c.nodes[id].info.Flags
}

func (c *Core) highestExpected() (high uint32) {
	for _, n := range c.nodes {
		if n.member {
			high = max(high, n.info.Expected)
		}
	}
	return high
}

func (c *Core) isTwoNodeActive() bool {
	_, nodes := c.totalVotes()
	return c.cfg.TwoNode && nodes <= 2
}

// setAllExpected sets the expected votes of all members to v.
func (c *Core) setAllExpected(v uint32) {
	for _, n := range c.nodes {
		if n.member {
			n.info.Expected = v
		}
	}
}

// recalculate updates the expected votes, the number of votes needed for quorum, and
// whether the partition is quorate. It never lowers the expected votes.
func (c *Core) recalculate(out []Action) []Action {
	if c.cfg.Off {
		c.quorate = true
		return out
	}
	self := c.nodes[c.cfg.Self]
	high := max(self.info.Expected, c.registeredVotes())
	c.setAllExpected(high)
	self.info.Expected = high // update this node too, even if it is leaving
	if c.cfg.Tracking && high > c.tracked {
		c.tracked = high
		out = append(out, &Track{c.tracked})
	}
	total, nodes := c.totalVotes()
	c.quorum = max((high+2)/2, (total+2)/2)
	if c.cfg.TwoNode && nodes <= 2 {
		c.quorum = 1
	}
	out = c.decide(out, total)
	if c.quorate {
		c.expected = self.info.Expected
	} else {
		c.expected = max(c.expected, self.info.Expected)
	}
	return c.proposeIfNeeded(out)
}

func (c *Core) decide(out []Action, total uint32) []Action {
	self := c.nodes[c.cfg.Self]
	if c.waitsForAll() && c.wfa {
		if total != self.info.Expected {
			c.quorate = false
			return append(out, &Waiting{total, self.info.Expected})
		}
		c.wfa = false
	}
	hasVotes := (c.quorum <= total || c.winsTie(total)) && c.accepted || c.hasMasterVote()
	c.quorate = hasVotes && !c.mayLoseToFormerDevice(c.members)
	if c.quorate {
		c.epoch = max(c.ring, 1)
	}
	return out
}

// hasMasterVote reports whether master_wins is enabled and some member has the quorum device's
// vote.
func (c *Core) hasMasterVote() bool {
	const both = FlagDeviceMasterWins | FlagDeviceCast
	if !c.cfg.Device.MasterWins {
		return false
	}
	for id, n := range c.nodes {
		if n.member && c.deviceFlags(id)&both == both {
			return true
		}
	}
	return false
}

// Result returns the current decision.
func (c *Core) Result() Result {
	total, _ := c.totalVotes()
	r := Result{
		Quorate: c.quorate, ExpectedVotes: c.nodes[c.cfg.Self].info.Expected, Highest: c.highestExpected(), TotalVotes: total,
		Quorum:     c.quorum,
		WaitForAll: c.wfa && c.waitsForAll(),
		Nodes:      map[messaging.NodeID]uint32{},
		Devices:    map[messaging.NodeID]Flags{},
		DeviceCast: c.device&FlagDeviceCast != 0,
	}
	registered := c.device&FlagDeviceRegistered != 0
	if registered {
		r.Device = c.cfg.Device
	}
	for id, n := range c.nodes {
		if n.member {
			r.Nodes[id], r.Devices[id] = n.info.Votes, n.info.Flags
		}
	}
	r.Devices[c.cfg.Self] = c.device
	for _, f := range []struct {
		on   bool
		name string
	}{
		{c.cfg.TwoNode, "2Node"},
		{c.quorate, "Quorate"},
		{c.waitsForAll(), "WaitForAll"},
		{c.cfg.LastManStanding, "LastManStanding"},
		{c.cfg.AutoTieBreaker, "AutoTieBreaker"},
		{c.cfg.AllowDownscale, "AllowDownscale"},
		{registered, "Qdevice"},
		{c.cfg.Off, "NoProvider"},
	} {
		if f.on {
			r.Flags = append(r.Flags, f.name)
		}
	}
	return r
}

// KeepsQuorum reports whether this partition is quorate and would stay quorate if it shrank to the given members.
// The quorum device's votes count if the device has voted for this node in the newest ring. The list of members
// must not include a node that has restarted since the votes were last counted.
func (c *Core) KeepsQuorum(stayed []messaging.NodeID) bool {
	if !c.quorate || !slices.Contains(stayed, c.cfg.Self) {
		return false
	}
	rest := *c
	rest.members, rest.nodes = nil, map[messaging.NodeID]*node{}
	for _, id := range c.members {
		if !slices.Contains(stayed, id) {
			continue
		}
		n := *c.nodes[id]
		if n.info.Memory != nil && c.informed && !c.round.uninformed {
			// Treat the member as informed (see Memory.Informed). If the member had just restarted when the ring
			// formed, it announced itself as uninformed. That announcement is outdated, because all members have since
			// confirmed the current quorum rule.
			memory := *n.info.Memory
			memory.Informed = true
			n.info.Memory = &memory
		}
		rest.members, rest.nodes[id] = append(rest.members, id), &n
	}
	rest.accepted = rest.isAccepted(rest.ignoresRestartedNodes())
	rest.recalculate(nil)
	return rest.quorate
}
