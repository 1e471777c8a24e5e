// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// If two nodes use different quorum devices, each node can get the vote of its own device, and two partitions can
// be quorate at once. To prevent that, a node whose device was added, replaced or removed keeps a list of
// "unconfirmed" nodes, which might still use the former device. While an unconfirmed node is absent, this node's
// partition must meet an extra condition for quorum: it must have so many votes that the absent nodes cannot reach
// quorum with the former device.

// DeviceTerms describes the quorum device that a node uses. The zero value means that the device is unknown, for
// example because the node runs an older Quorate release that does not announce its device.
type DeviceTerms struct {
	// ID identifies the arbitration server or quorum disk, together with the configured votes and algorithm. A
	// configuration without a quorum device has an ID too.
	ID uint64
	// Votes is normally the number of votes that the device has. It is MaxVotes if last_man_standing or
	// allow_downscale is enabled, because those options let a single node have quorum. The large value keeps any
	// partition from assuming that it outvotes an absent node that still uses this configuration.
	Votes uint32
}

// An Agreed action reports that the cluster has adopted a quorum device, and asks the caller to save the device's
// [DeviceTerms]. The caller passes the saved value in Config.AgreedDevice at the next start.
type Agreed struct{ Terms DeviceTerms }

// An Unconfirmed action reports that the listed nodes might still use a quorum device that differs from this
// node's device.
type Unconfirmed struct{ Nodes []messaging.NodeID }

func (*Agreed) action()      {}
func (*Unconfirmed) action() {}

// A deviceChange tracks whether the other nodes have switched to the quorum device that this node uses.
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

// newDeviceChange returns the deviceChange of a node that has just started. If the node's quorum device was
// changed while the node was down, the node cannot know which other nodes have made the same change. All other
// nodes then start out as unconfirmed.
func newDeviceChange(cfg Config) deviceChange {
	d := deviceChange{agreed: cfg.AgreedDevice}
	if d.agreed.ID != 0 && d.agreed.ID != cfg.DeviceID {
		d.formerVotes = d.agreed.Votes
		d.unconfirmed = slices.DeleteFunc(slices.Sorted(maps.Keys(cfg.NodeVotes)), func(id messaging.NodeID) bool { return id == cfg.Self })
	}
	return d
}

// reloadDevice applies the quorum device of a reloaded configuration. If the device has changed, each current
// member must confirm that it uses the new device. No confirmation is needed from absent nodes, because a reload
// counts as the administrator's assertion that the absent nodes are down.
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

// distrust marks another node as unconfirmed, because it has announced a quorum device that differs from this
// node's device.
func (d *deviceChange) distrust(id messaging.NodeID, theirs DeviceTerms) {
	d.formerVotes = max(d.formerVotes, theirs.Votes)
	if !slices.Contains(d.unconfirmed, id) {
		d.unconfirmed = append(d.unconfirmed, id)
	}
}

// usesOtherDevice reports whether the given node is known to use a different quorum device than the local node. A
// node that runs an older Quorate release does not announce its device, and is assumed to use the same device as
// the local node.
func (c *Core) usesOtherDevice(id messaging.NodeID) bool {
	theirs := c.nodes[id].info.Device.ID
	return id != c.cfg.Self && theirs != 0 && c.cfg.DeviceID != 0 && theirs != c.cfg.DeviceID
}

// compareDevices updates the list of unconfirmed nodes after the given members have announced their quorum
// devices.
//
// If a member reports that the whole cluster has adopted the local node's device, the list is cleared. A member
// that uses the same device as the local node is removed from the list. A member that uses a different device is
// normally added to the list. However, once the cluster has adopted the local node's device, such a member is
// added only if it claims that the cluster has adopted the member's device.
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

// confirmAbsentNodes removes all nodes that are outside the ring from the list of unconfirmed nodes. It is called
// when an administrator asserts that those nodes are down.
func (c *Core) confirmAbsentNodes() {
	d := &c.deviceChange
	d.unconfirmed = slices.DeleteFunc(d.unconfirmed, func(id messaging.NodeID) bool { return !slices.Contains(c.members, id) })
}

// saveAgreedDevice appends an [Agreed] action and a [Tell] action once all nodes have confirmed that they use this
// node's quorum device. If this node has never saved a device before, the method also waits until the node has
// quorum or is no longer alone in its ring.
func (c *Core) saveAgreedDevice(out []Action) []Action {
	d, terms := &c.deviceChange, c.cfg.deviceTerms()
	if terms.ID == 0 || d.agreed == terms || len(d.unconfirmed) > 0 || d.agreed.ID == 0 && len(c.members) == 1 && !c.quorate {
		return out
	}
	d.agreed = terms
	return append(out, &Agreed{terms}, &Tell{})
}

// IsDeviceUnconfirmed reports whether some other node might still use a quorum device that differs from this
// node's device.
func (c *Core) IsDeviceUnconfirmed() bool { return len(c.deviceChange.unconfirmed) > 0 }

func (c *Core) isDeviceAgreed() bool {
	return c.deviceChange.agreed.ID == c.cfg.DeviceID && !c.IsDeviceUnconfirmed()
}

// mayLoseToFormerDevice reports whether the nodes that are not among the given members could reach quorum by using
// the quorum device of an earlier configuration.
func (c *Core) mayLoseToFormerDevice(members []messaging.NodeID) bool {
	d := &c.deviceChange
	if !slices.ContainsFunc(d.unconfirmed, func(id messaging.NodeID) bool { return !slices.Contains(members, id) }) {
		return false
	}
	return 2*c.votesOf(members)+c.cfg.Device.Votes <= c.full+d.formerVotes
}
