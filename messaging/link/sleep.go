// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"
	"time"
)

// This file lets a node with healthy links sleep from one heartbeat to the next. Waking up costs an idle process far
// more CPU time than a packet does, so the nodes also send their heartbeats at the same moment. See ADR 46.

// NextTick returns the time by which the caller must call [Core.Tick] again. That is Config.Tick after the last call,
// or later if no tick before then would have anything to do. Any method that changes the state can change the result.
func (c *Core) NextTick() time.Duration { return c.now + c.tickDelay() }

// IsTickDue reports whether Config.Tick has passed since the last call of [Core.Tick]. If so, a caller that relies on
// [Core.NextTick] must call Tick before it passes in anything else. Otherwise the next tick would count the time before
// a packet as silence after it.
func (c *Core) IsTickDue(now time.Duration) bool { return now-c.now >= c.cfg.Tick() }

// tickDelay returns the longest permitted time between the last tick and the next one.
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
