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
	// ID identifies the server or disk, and its configured votes and algorithm. A configuration without a device has an ID too.
	ID uint64
	// Votes is the number of the device's votes. With last_man_standing or allow_downscale, a single node can have quorum.
	// Votes is then MaxVotes, so that no partition can outvote a node that still uses this configuration.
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

func (c *Config) deviceTerms() DeviceTerms {
	if c.LastManStanding || c.AllowDownscale {
		return DeviceTerms{ID: c.DeviceID, Votes: MaxVotes}
	}
	return DeviceTerms{ID: c.DeviceID, Votes: c.Device.Votes}
}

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
		c.cfg.DeviceID, d.unconfirmed, d.formerVotes = cfg.DeviceID, nil, 0
		for _, id := range c.members {
			if c.usesOtherDevice(id) {
				d.distrust(id, c.nodes[id].info.Device)
			}
		}
	}
	if c.cfg.Device != cfg.Device {
		c.cfg.Device = cfg.Device
		c.device = initialDeviceFlags(cfg.Device)
	}
}

// distrust records that another node has announced a different device.
func (d *deviceChange) distrust(id messaging.NodeID, theirs DeviceTerms) {
	d.formerVotes = max(d.formerVotes, theirs.Votes)
	if !slices.Contains(d.unconfirmed, id) {
		d.unconfirmed = append(d.unconfirmed, id)
	}
}

// usesOtherDevice reports whether another node is known to use a different device. An older release announces no device, and
// is assumed to use the same one.
func (c *Core) usesOtherDevice(id messaging.NodeID) bool {
	theirs := c.nodes[id].info.Device.ID
	return id != c.cfg.Self && theirs != 0 && c.cfg.DeviceID != 0 && theirs != c.cfg.DeviceID
}

// compareDevices updates the list of unconfirmed nodes after the given members have announced their devices. If a member
// reports that the cluster has adopted this node's device, the list is cleared. A member with a different device is added
// to the list, unless the cluster has adopted this node's device and that member does not claim the same for its own.
func (c *Core) compareDevices(announcers []messaging.NodeID) {
	d, isAgreed := &c.deviceChange, c.isDeviceAgreed()
	for _, id := range announcers {
		if in := c.nodes[id].info; id != c.cfg.Self && in.Device.ID == c.cfg.DeviceID && in.IsDeviceAgreed {
			d.unconfirmed, isAgreed = nil, true
		}
	}
	for _, id := range announcers {
		switch in := c.nodes[id].info; {
		case !c.usesOtherDevice(id):
			d.unconfirmed = slices.DeleteFunc(d.unconfirmed, func(other messaging.NodeID) bool { return other == id })
		case !isAgreed || in.IsDeviceAgreed:
			d.distrust(id, in.Device)
		}
	}
}

// confirmAbsentNodes ends the wait for the nodes outside the ring, because an administrator asserts that they are down.
func (c *Core) confirmAbsentNodes() {
	d := &c.deviceChange
	d.unconfirmed = slices.DeleteFunc(d.unconfirmed, func(id messaging.NodeID) bool { return !slices.Contains(c.members, id) })
}

// saveAgreedDevice appends an Agreed and a Tell action once all nodes have confirmed the device. A node that has never
// saved any terms waits until it has quorum or another node has joined its ring.
func (c *Core) saveAgreedDevice(out []Action) []Action {
	d, terms := &c.deviceChange, c.cfg.deviceTerms()
	if terms.ID == 0 || d.agreed == terms || len(d.unconfirmed) > 0 || d.agreed.ID == 0 && len(c.members) == 1 && !c.quorate {
		return out
	}
	d.agreed = terms
	return append(out, &Agreed{terms}, &Tell{})
}

// IsDeviceUnconfirmed reports whether some node may still use another quorum device than this one.
func (c *Core) IsDeviceUnconfirmed() bool { return len(c.deviceChange.unconfirmed) > 0 }

func (c *Core) isDeviceAgreed() bool {
	return c.deviceChange.agreed.ID == c.cfg.DeviceID && !c.IsDeviceUnconfirmed()
}

// mayLoseToFormerDevice reports whether nodes outside the given members could get quorum with the former device.
func (c *Core) mayLoseToFormerDevice(members []messaging.NodeID) bool {
	d := &c.deviceChange
	if !slices.ContainsFunc(d.unconfirmed, func(id messaging.NodeID) bool { return !slices.Contains(members, id) }) {
		return false
	}
	return 2*c.votesOf(members)+c.cfg.Device.Votes <= c.full+d.formerVotes
}
