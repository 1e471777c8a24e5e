// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// Nodes that use different quorum devices can each get a vote, and so can form two quorate partitions. A node whose device
// was added, replaced or removed therefore tracks which other nodes may still use the former one. While any of them is
// absent, its partition also needs a majority under the former configuration, without the vote of any device.

// DeviceTerms describes the quorum device that a node uses. The zero value means that this is unknown, as it is for a node
// of an older release.
type DeviceTerms struct {
	// ID identifies the server or disk. A configuration without a device has an ID too.
	ID    uint64
	Votes uint32
}

// An Agreed action asks the caller to save the terms of the quorum device, because the cluster has adopted them. The caller
// passes them in Config.AgreedDevice at the next start.
type Agreed struct{ Terms DeviceTerms }

// An Unconfirmed action reports that the listed nodes may still use another quorum device than this node.
type Unconfirmed struct{ Nodes []messaging.NodeID }

func (*Agreed) action()      {}
func (*Unconfirmed) action() {}

// A deviceChange tracks the adoption of this node's quorum device by the other nodes.
type deviceChange struct {
	agreed      DeviceTerms        // the terms that the cluster was last known to use
	formerVotes uint32             // the most votes that the device of an unconfirmed node can have
	unconfirmed []messaging.NodeID // the nodes that may still use another device
}

func (c *Config) deviceTerms() DeviceTerms { return DeviceTerms{ID: c.DeviceID, Votes: c.Device.Votes} }

// newDeviceChange returns the state of a node that has just started. If its device has changed while it was down, the node
// cannot know which other nodes have the same change.
func newDeviceChange(cfg Config) deviceChange {
	d := deviceChange{agreed: cfg.AgreedDevice}
	if d.agreed.ID != 0 && d.agreed.ID != cfg.DeviceID {
		d.formerVotes = d.agreed.Votes
		d.unconfirmed = slices.DeleteFunc(slices.Sorted(maps.Keys(cfg.NodeVotes)), func(id messaging.NodeID) bool { return id == cfg.Self })
	}
	return d
}

// reloadDevice applies the device of a new configuration. If it has changed, the present members have to confirm it. The
// absent nodes do not, because an administrator who reloads asserts that they are down.
func (c *Core) reloadDevice(cfg Config) {
	d := &c.deviceChange
	if len(cfg.NodeVotes) > 0 {
		d.unconfirmed = slices.DeleteFunc(d.unconfirmed, func(id messaging.NodeID) bool { _, listed := cfg.NodeVotes[id]; return !listed })
	}
	if c.cfg.DeviceID != cfg.DeviceID {
		c.cfg.DeviceID = cfg.DeviceID
		c.findOtherDevices()
	}
	if c.cfg.Device != cfg.Device {
		c.cfg.Device = cfg.Device
		c.device = initialDeviceFlags(cfg.Device)
	}
}

// findOtherDevices replaces the list of unconfirmed nodes with the members that have announced another device.
func (c *Core) findOtherDevices() {
	d := &c.deviceChange
	d.unconfirmed, d.formerVotes = nil, 0
	for _, id := range c.members {
		if theirs := c.nodes[id].info.Device; id != c.cfg.Self && theirs.ID != 0 && theirs.ID != c.cfg.DeviceID {
			d.unconfirmed, d.formerVotes = append(d.unconfirmed, id), max(d.formerVotes, theirs.Votes)
		}
	}
}

// confirmDevice notes which device another member has announced. A member that knows this node's device to be agreed
// confirms it for all nodes. An older release announces no device, and is assumed to use the same one.
func (c *Core) confirmDevice(from messaging.NodeID, in Info) {
	switch d := &c.deviceChange; {
	case from == c.cfg.Self:
	case in.Device.ID == c.cfg.DeviceID && in.IsDeviceAgreed:
		d.unconfirmed = nil
	case in.Device.ID == c.cfg.DeviceID || in.Device.ID == 0:
		d.unconfirmed = slices.DeleteFunc(d.unconfirmed, func(id messaging.NodeID) bool { return id == from })
	}
}

// confirmDeviceInRing is like confirmDevice for all members of a new ring.
func (c *Core) confirmDeviceInRing(infos map[messaging.NodeID]Info) {
	if d := &c.deviceChange; d.agreed.ID == 0 && len(d.unconfirmed) == 0 {
		c.findOtherDevices() // Without saved terms, only the members can reveal a change.
	}
	for id, in := range infos { // The order does not affect the result.
		c.confirmDevice(id, in)
	}
}

// saveAgreedDevice appends an [Agreed] action if no node is left to confirm a change of the device. A node without saved
// terms first has to meet another node or get quorum.
func (c *Core) saveAgreedDevice(out []Action) []Action {
	d, terms := &c.deviceChange, c.cfg.deviceTerms()
	if terms.ID == 0 || d.agreed == terms || len(d.unconfirmed) > 0 || d.agreed.ID == 0 && len(c.members) == 1 && !c.quorate {
		return out
	}
	d.agreed = terms
	return append(out, &Agreed{terms})
}

func (c *Core) isDeviceAgreed() bool {
	return c.deviceChange.agreed.ID == c.cfg.DeviceID && len(c.deviceChange.unconfirmed) == 0
}

// mayLoseToFormerDevice reports whether nodes outside the given members could get quorum with the former device.
func (c *Core) mayLoseToFormerDevice(members []messaging.NodeID) bool {
	d := &c.deviceChange
	if !slices.ContainsFunc(d.unconfirmed, func(id messaging.NodeID) bool { return !slices.Contains(members, id) }) {
		return false
	}
	return 2*c.votesOf(members)+c.cfg.Device.Votes <= c.full+d.formerVotes
}
