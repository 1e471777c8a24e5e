// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// This file keeps quorum safe while the quorum device is being added, replaced or removed. If two nodes use
// different devices, each node can get the vote of its own device, and two partitions can be quorate at once.
//
// To prevent that, a node with a changed device keeps a list of "unconfirmed" nodes, which might still use the former
// device. While an unconfirmed node is absent, the local partition might need more votes than usual. The local
// partition is then quorate only if the absent nodes, together with the former device, have too few votes for quorum.

// DeviceTerms describes the quorum device that a node uses. The zero value means that the device is unknown.
type DeviceTerms struct {
	// ID identifies the quorum device's configuration: the arbitration server or quorum disk, the number of votes
	// and the algorithm. "No quorum device" has its own ID.
	ID uint64
	// Votes is normally the number of votes that the device has. Other nodes use the number to judge whether the node
	// that sent it could be quorate in another partition.
	//
	// A node with last_man_standing or allow_downscale announces MaxVotes instead. Such a node can be quorate even when
	// it is alone, and the high number makes the other nodes take that possibility into account.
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
	agreed      DeviceTerms        // the quorum device that the cluster was last known to use
	formerVotes uint32             // upper bound on the votes of any unconfirmed node's device
	unconfirmed []messaging.NodeID // the nodes that may still use another device
}

func (c *Config) deviceTerms() DeviceTerms {
	if c.LastManStanding || c.AllowDownscale {
		return DeviceTerms{ID: c.DeviceID, Votes: MaxVotes}
	}
	return DeviceTerms{ID: c.DeviceID, Votes: c.Device.Votes}
}

// newDeviceChange returns the initial deviceChange for a node that has just started. The node's quorum device
// might have been changed while the node was down. In that case, the node cannot know which other nodes have
// switched to the new device, so it marks all of them as unconfirmed.
func newDeviceChange(cfg Config) deviceChange {
	d := deviceChange{agreed: cfg.AgreedDevice}
	if d.agreed.ID != 0 && d.agreed.ID != cfg.DeviceID {
		d.formerVotes = d.agreed.Votes
		d.unconfirmed = slices.DeleteFunc(slices.Sorted(maps.Keys(cfg.NodeVotes)), func(id messaging.NodeID) bool { return id == cfg.Self })
	}
	return d
}

// reloadDevice applies the quorum device of a reloaded configuration. If the device has
// changed, each current member must confirm that it uses the new device. Whether the absent
// nodes must confirm too depends on the origin of the reload:
//
//   - A reload by an administrator counts as an assertion that the absent nodes are
//     down, so they need not confirm.
//   - If this node is catching up with a missed reload, the absent nodes must confirm. The exception is when another
//     member reports that the whole cluster has already adopted the new device.
func (c *Core) reloadDevice(cfg Config, by origin) {
	d := &c.deviceChange
	if len(cfg.NodeVotes) > 0 {
		d.unconfirmed = slices.DeleteFunc(d.unconfirmed, func(id messaging.NodeID) bool { _, listed := cfg.NodeVotes[id]; return !listed })
	}
	isReplaced := c.cfg.DeviceID != cfg.DeviceID
	if isReplaced {
		former := DeviceTerms{Votes: max(d.formerVotes, c.cfg.deviceTerms().Votes)}
		c.cfg.DeviceID, d.unconfirmed, d.formerVotes = cfg.DeviceID, nil, 0
		if by == byCatchingUp && !slices.ContainsFunc(c.members, c.announcesAgreement) {
			for _, id := range slices.Sorted(maps.Keys(cfg.NodeVotes)) {
				if !slices.Contains(c.members, id) {
					d.distrust(id, former)
				}
			}
		}
		for _, id := range c.members {
			if c.usesOtherDevice(id) {
				d.distrust(id, c.nodes[id].info.Device)
			}
		}
	}
	if c.cfg.Device != cfg.Device || isReplaced && c.device&FlagDeviceRegistered == 0 {
		c.cfg.Device = cfg.Device
		c.device = initialDeviceFlags(cfg.Device)
	}
}

// distrust marks another node as unconfirmed, because it may use a quorum device that differs from this
// node's device.
func (d *deviceChange) distrust(id messaging.NodeID, theirs DeviceTerms) {
	d.formerVotes = max(d.formerVotes, theirs.Votes)
	if !slices.Contains(d.unconfirmed, id) {
		d.unconfirmed = append(d.unconfirmed, id)
	}
}

// usesOtherDevice reports whether the given node is known to use a different quorum device than the local node.
func (c *Core) usesOtherDevice(id messaging.NodeID) bool {
	theirs := c.nodes[id].info.Device.ID
	return id != c.cfg.Self && theirs != 0 && c.cfg.DeviceID != 0 && theirs != c.cfg.DeviceID
}

// announcesAgreement reports whether another node has announced that the cluster has adopted the local node's device.
func (c *Core) announcesAgreement(id messaging.NodeID) bool {
	in := c.nodes[id].info
	return id != c.cfg.Self && in.Device.ID == c.cfg.DeviceID && in.IsDeviceAgreed
}

// compareDevices updates the list of unconfirmed nodes, which might use a different quorum
// device than the local node. It is called after the given members have announced their
// devices.
//
// A member with the same device is removed from the list, unless it leaves that device out. If a member with the same
// device reports that the whole cluster has adopted the device, the entire list is cleared.
//
// A member with a different device is added to the list in two cases. In the first case, the cluster has not adopted
// the local node's device yet. In the second, the member claims that the cluster has adopted the member's device. In
// all other cases, the member is assumed to be merely out of date.
func (c *Core) compareDevices(announcers []messaging.NodeID) {
	d, isAgreed := &c.deviceChange, c.isDeviceAgreed()
	if slices.ContainsFunc(announcers, c.announcesAgreement) {
		d.unconfirmed, isAgreed = nil, true
	}
	for _, id := range announcers {
		switch in := c.nodes[id].info; {
		case !c.usesOtherDevice(id) && c.leavesOutDevice(id):
			// The member stays unconfirmed until it expects the device's votes again.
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

// saveAgreedDevice records that the cluster has adopted this node's quorum device, once all other nodes are known to
// use that device. It appends an [Agreed] action to save the device and a [Tell] action to announce it. It appends no
// action if this node is alone, is inquorate and has never saved a device.
func (c *Core) saveAgreedDevice(out []Action) []Action {
	d, terms := &c.deviceChange, c.cfg.deviceTerms()
	if c.peersMayShrink {
		// Other nodes might lower the expected votes. This node needs safeguards against such a reduction (see
		// shrinkingpeers.go). Save MaxVotes, so that the safeguards stay on after a restart.
		terms.Votes = MaxVotes
	}
	if terms.ID != 0 && c.mayPeersLeaveOutDevice() {
		// A restart registers the device again, while the other nodes go on without it. Save another ID, so that the
		// restarted node treats that as a change of the device.
		terms = DeviceTerms{ID: ^terms.ID}
	}
	if terms.ID == 0 || d.agreed == terms || len(d.unconfirmed) > 0 || d.agreed.ID == 0 && len(c.members) == 1 && !c.quorate {
		return out
	}
	d.agreed = terms
	return append(out, &Agreed{terms}, &Tell{})
}

// leavesOutDevice reports whether a member counts votes without the configured quorum device, because an administrator
// has unregistered the device and lowered the expected votes.
func (c *Core) leavesOutDevice(id messaging.NodeID) bool {
	return c.cfg.Device.Name != "" && c.deviceFlags(id)&FlagDeviceRegistered == 0 && c.nodes[id].info.Expected < c.full
}

// mayPeersLeaveOutDevice reports whether other nodes may count votes without the quorum device. Once this node has done
// so, that is possible until all nodes are members and expect the full votes.
func (c *Core) mayPeersLeaveOutDevice() bool {
	wasLeftOut := c.deviceChange.agreed.ID == ^c.cfg.DeviceID && c.device&FlagDeviceRegistered == 0
	return c.leavesOutDevice(c.cfg.Self) || wasLeftOut && len(c.members) < len(c.cfg.NodeVotes)
}

// IsDeviceUnconfirmed reports whether some other node might still use a quorum device that differs from this
// node's device.
func (c *Core) IsDeviceUnconfirmed() bool { return len(c.deviceChange.unconfirmed) > 0 }

func (c *Core) isDeviceAgreed() bool {
	return c.deviceChange.agreed.ID == c.cfg.DeviceID && !c.IsDeviceUnconfirmed()
}

// mayLoseToFormerDevice reports whether a second partition could be quorate with the help of a previously
// configured quorum device. The argument lists the members of the local partition, and the second partition would
// consist of all other nodes.
func (c *Core) mayLoseToFormerDevice(members []messaging.NodeID) bool {
	d := &c.deviceChange
	if !slices.ContainsFunc(d.unconfirmed, func(id messaging.NodeID) bool { return !slices.Contains(members, id) }) {
		return false
	}
	return 2*c.votesOf(members)+c.cfg.Device.Votes <= c.full+d.formerVotes
}
