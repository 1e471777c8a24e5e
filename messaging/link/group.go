// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

// Multicast to a peer can fail while unicast still works:
//
//  1. A switch does IGMP snooping, but the network has no IGMP querier.
//  2. The switch learns about each group member when the member joins. A few minutes later, the switch forgets the
//     member.
//  3. From then on, the switch drops all packets to the group. The token is sent by unicast, so it keeps circulating.
//
// Each node therefore sends a heartbeat to the multicast group in every interval. In its unicast heartbeats, the
// node tells each peer whether that peer's multicast packets are arriving. A peer is not considered reachable by
// multicast until the peer has confirmed that it receives this node's multicast packets.

// A SendGroup action asks the caller to send an empty heartbeat to the multicast group of
// a link.
type SendGroup struct{ Link int }

// A GroupChange action reports that multicast to a peer has stopped working on a link, or has started to work again.
// The action is emitted only while the peer receives this node's unicast packets. No action is emitted for a link on
// which multicast has worked ever since the link came up.
type GroupChange struct {
	Peer    messaging.NodeID
	Link    int
	Reaches bool
}

func (*SendGroup) action()   {}
func (*GroupChange) action() {}

// The type reach records whether multicast works between this node and a peer on one link.
type reach struct {
	heard   bool          // the peer's multicast is being received
	silence time.Duration // time since the peer's last multicast packet
	hearsUs bool          // the peer reports that it receives our multicast
	told    bool          // whether our last heartbeat said that we receive the peer's multicast
	barred  bool          // a multicast failure has been reported
	news    time.Duration // how long multicast reachability has differed from the last reported state
}

const (
	// groupIntervals is how many heartbeat intervals may pass without a multicast packet from a peer. After that many
	// intervals, multicast from the peer is considered broken.
	groupIntervals = 3
	// changeIntervals is how many heartbeat intervals a change in multicast reachability
	// must last before it is reported. The delay is needed because several heartbeats in a
	// row can be lost by chance.
	changeIntervals = 12
)

// HeardGroup records an authenticated multicast packet from a peer on a link.
func (c *Core) HeardGroup(peer messaging.NodeID, link int) {
	if p := c.path(peer, link); p != nil && c.cfg.Group[link] {
		p.group.heard, p.group.silence = true, 0
	}
}

// GroupSettled reports whether the caller can skip [Core.HeardGroup] for a link to a peer. Only the
// first call to HeardGroup after each tick has an effect.
func (c *Core) GroupSettled(peer messaging.NodeID, link int) bool {
	p := c.path(peer, link)
	return p == nil || !c.cfg.Group[link] || p.group.heard && p.group.silence == 0
}

// Reached reports whether the peer has confirmed that it receives this node's
// multicast.
func (c *Core) Reached(peer messaging.NodeID) bool {
	ps := c.peers[peer]
	if ps == nil {
		return false
	}
	for _, l := range ps.links {
		if c.cfg.Group[l] && ps.paths[l].group.hearsUs {
			return true
		}
	}
	return false
}

// tickGroups requests the multicast heartbeats that are due.
func (c *Core) tickGroups(step time.Duration, out []Action) []Action {
	c.silent += step
	if c.silent+c.cfg.Tick()/2 < c.cfg.Interval {
		return out
	}
	c.silent = 0
	for l, group := range c.cfg.Group {
		if group {
			out = append(out, &SendGroup{l})
		}
	}
	return out
}

// tickMulticast advances the timers that track whether multicast works on one link to a peer. If multicast has
// stopped working or has recovered, and the change has lasted long enough, the method appends a [GroupChange]
// action.
func (c *Core) tickMulticast(id messaging.NodeID, p *path, step time.Duration, out []Action) []Action {
	g := &p.group
	if !c.cfg.Group[p.link] {
		*g = reach{}
		return out
	}
	g.silence += step
	if g.silence > groupIntervals*c.cfg.Interval+2*c.cfg.Tick() {
		g.heard = false
	}
	if !p.up || !p.hearsUs || g.hearsUs != g.barred {
		g.news = 0
		return out
	}
	g.news += step
	if g.news < changeIntervals*c.cfg.Interval {
		return out
	}
	g.barred, g.news = !g.barred, 0
	return append(out, &GroupChange{Peer: id, Link: p.link, Reaches: !g.barred})
}
