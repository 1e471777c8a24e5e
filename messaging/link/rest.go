// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file lets a node with healthy links sleep from one heartbeat to the next. Waking up costs an idle process far
// more CPU time than a packet does, so the nodes also send their heartbeats at the same moment. See ADR 46.

// NextTick returns the time by which the caller must call [Core.Tick] again. That is Config.Tick after the last call,
// or later if no tick before then would have anything to do. Any method that changes the state can change the result.
func (c *Core) NextTick() time.Duration { return c.now + c.tickDelay() + c.rest() }

// IsTickDue reports whether Config.Tick has passed since the last call of [Core.Tick]. If so, a caller that relies on
// [Core.NextTick] must call Tick before it passes in anything else. Otherwise the next tick would count the time before
// a packet as silence after it.
func (c *Core) IsTickDue(now time.Duration) bool { return now-c.now >= c.cfg.Tick() }

// restLength returns the longest rest of any node, or 0 if nodes do not rest; see [Config.Rests].
func (c *Core) restLength() time.Duration {
	if !c.cfg.Rests || !c.isUniform {
		return 0
	}
	return c.cfg.Interval
}

// rest returns how much longer than tickDelay this node may sleep. Only [path.addSilence] learns of that time, so a rest
// is neither a pause nor a reason for more probes. The next tick sends the overdue heartbeats.
func (c *Core) rest() time.Duration {
	isUnheard := func(id messaging.NodeID) bool { return c.peerSilence(id) > 0 }
	if c.restLength() == 0 || c.tickDelay() < c.cfg.Interval || slices.ContainsFunc(c.order, isUnheard) {
		return 0
	}
	return c.restLength()
}

// addSilence counts the time in which nothing was received. It leaves out the time after the first interval in which the
// peer may have been resting, so that every timeout and margin keeps its meaning.
//
// It does so whether or not this node has rested. Otherwise, an isolated node that has rested would notice the fault
// later than a peer that has not.
func (p *path) addSilence(elapsed, interval time.Duration) {
	rested := min(p.mayRest, max(p.silence+elapsed-interval, 0))
	p.mayRest -= rested
	p.silence += elapsed - rested
}

// tickDelay returns the longest permitted time between the last tick and the next one, apart from a rest.
func (c *Core) tickDelay() time.Duration {
	tick, delay := c.cfg.Tick(), c.cfg.longestInterval()
	if c.stall.length > 0 || c.returned > 0 || slices.Contains(c.cfg.Group[:], true) {
		return tick
	}
	for _, id := range c.order {
		ps := c.peers[id]
		if !ps.up || ps.check.isOpen {
			return tick
		}
		for _, l := range ps.links {
			p, interval := ps.paths[l], c.cfg.interval(l)
			if !c.isCalm(p) {
				return tick
			}
			overdue := interval + 2*tick // the shortest silence that has any effect; see Core.isTroubleFree
			delay = min(delay, interval-p.idle, overdue-p.silence, c.untilProbe(p))
		}
	}
	return max(delay, tick)
}

// isCalm reports whether a link needs nothing but its periodic heartbeats and probes.
func (c *Core) isCalm(p *path) bool {
	isSearching := c.cfg.MTU != 0 && (!p.mtu.settled || p.mtu.rounds > 0)
	isLossFree := p.in.seen&recentBeatsMask == recentBeatsMask
	return p.up && p.told && p.refusals == 0 && isLossFree && !isSearching && !c.isSlow(p)
}

// untilProbe returns the time from the last tick until the next periodic probe on a link that is up.
func (c *Core) untilProbe(p *path) time.Duration {
	if c.cfg.MTU == 0 && !c.cfg.checksDelay() {
		return c.cfg.interval(p.link) // there are no probes
	}
	if c.cfg.MTU == 0 {
		return c.probeInterval(p) - p.trips.sinceProbe
	}
	return c.probeInterval(p) - p.mtu.confirm
}

// lead returns how much too early a heartbeat or probe may be sent by a tick that advances the time by step.
//
// A tick normally sends what is closer to it than to the next tick. A node that has slept for half an interval sends
// everything that is due in the other half. The first heartbeat in a cluster thus makes the other nodes send theirs.
//
// Once the peer is overdue, heartbeats keep their exact interval. [NodeLimit] relies on that, because the first
// heartbeat after an outage must arrive in time.
func (c *Core) lead(p *path, step time.Duration) time.Duration {
	interval, usual := c.cfg.interval(p.link), c.cfg.Tick()/2
	if step >= interval/2 && p.silence <= interval+usual {
		return interval / 2
	}
	return usual
}
