// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file moves traffic away from a slow link, and declares a peer down if all links to the peer are too slow.
// The checks for silence and for packet loss do not detect such a peer, because its packets are only delayed in a
// queue.
//
// A slow peer must be excluded, because no ring that includes the peer can form once a round trip takes as long as
// the token timeout. The healthy nodes would keep trying to form that ring until their watchdogs expired.

// roundTrips summarizes the recent replies to the probes on one link.
//
// The timers lateFor and slowLeft advance only when a reply arrives. Each reply advances them by the time since the
// previous reply. A one-time delay, such as a process pause or a burst of traffic, therefore has little effect: the
// delayed replies arrive almost at once, and add little to lateFor.
type roundTrips struct {
	hasReply   bool
	last       time.Duration // the latest round-trip time
	age        time.Duration // the time since the latest reply
	sinceProbe time.Duration
	// lateFor is how long the round-trip time has continuously been at least Config.MaxDelay.
	lateFor time.Duration
	// The field slowLeft is the remaining time for which the link counts as slow. Each long round trip restarts
	// this countdown.
	slowLeft time.Duration
}

func (c *Config) checksDelay() bool { return c.CheckLoss && c.MaxDelay > 0 }

// slowDelay returns the round-trip time at which a link counts as slow. tickDelayCheck treats a peer as healthy only if
// its round trips are shorter than slowDelay.
//
// The value is far below MaxDelay, so that a wide margin separates healthy peers from peers that are too slow. The
// margin matters if this node's own network port causes the delay. All peers then have similar round-trip times, and
// must not fall into different categories. Otherwise this node would wrongly blame the peer that is slightly slower.
func (c *Config) slowDelay() time.Duration { return c.MaxDelay / 2 }

func (c *Core) recordRoundTrip(r *roundTrips, took time.Duration) {
	r.lateFor += r.age
	if min(took, r.last) < c.cfg.MaxDelay {
		r.lateFor = 0
	}
	r.slowLeft = max(r.slowLeft-r.age, 0)
	if max(took, r.last) >= c.cfg.slowDelay() {
		r.slowLeft = c.cfg.NodeLimit
	}
	r.hasReply, r.last, r.age = true, took, 0
}

// dueProbeSize returns the size of the periodic probe that is due on a link, or 0 if none is due.
func (c *Core) dueProbeSize(p *path, step time.Duration) int {
	if c.cfg.MTU != 0 || !c.cfg.checksDelay() || !p.up {
		return c.dueConfirmationSize(p, step)
	}
	if p.trips.sinceProbe += step; p.trips.sinceProbe+c.lead(p, step) < c.probeInterval(p) {
		return 0
	}
	p.trips.sinceProbe = 0
	return checkProbeSize
}

// isSlow reports whether a link counts as slow. That is the case if a recent round trip was long, or if no round
// trip has been measured yet.
func (c *Core) isSlow(p *path) bool {
	return c.cfg.checksDelay() && (!p.trips.hasReply || p.trips.slowLeft > 0)
}

// fastestLink returns the round-trip data of the fastest link to a peer. It considers only links on which the peer
// has replied recently, and returns the zero value if there is no such link.
func (c *Core) fastestLink(id messaging.NodeID) (best roundTrips) {
	for _, l := range c.peers[id].links {
		p := c.peers[id].paths[l]
		if r := p.trips; p.up && r.hasReply && r.age < c.cfg.NodeLimit && (!best.hasReply || r.last < best.last) {
			best = r
		}
	}
	return best
}

// HasAnsweredWithin reports whether a peer has answered a probe within the given time, which shows that packets pass in
// both directions.
func (c *Core) HasAnsweredWithin(id messaging.NodeID, limit time.Duration) bool {
	return c.Up(id) && slices.ContainsFunc(c.peers[id].links, func(l int) bool {
		p := c.peers[id].paths[l]
		return p.up && p.trips.hasReply && p.trips.age < limit
	})
}

func (c *Core) isPrompt(id messaging.NodeID) bool {
	r := c.fastestLink(id)
	return r.hasReply && r.slowLeft == 0
}

// tickDelayCheck declares slow peers down. A peer is "prompt" if its round trips are short, and "late" if they have
// taken at least Config.MaxDelay for too long. If there is a late peer, the method counts this node and the prompt
// peers. The outcome depends on what share of the cluster those nodes make up:
//
//   - More than half: the slow peers are declared down.
//   - Exactly half: the slow peers are declared down only if some late peer has been slow
//     ever since it came up. If all late peers were prompt earlier, the existing ring
//     might still work.
//   - Less than half: no peer is declared down. The fault might be on this node, or the
//     whole network might be slow, so excluding a peer would not help.
//
// Once an excluded peer is prompt again, its next packet marks it as up.
func (c *Core) tickDelayCheck(out []Action) []Action {
	prompt, hasLate, hasLateNewcomer := 1, false, false
	for _, id := range c.order {
		switch ps := c.peers[id]; {
		case !c.cfg.checksDelay() || c.isPrompt(id):
			ps.isLate, ps.wasPrompt = false, true
			prompt++
		case !ps.up:
			ps.wasPrompt = false
		case c.fastestLink(id).lateFor >= c.extraWait():
			hasLate, hasLateNewcomer = true, hasLateNewcomer || !ps.wasPrompt
		}
	}
	size := len(c.order) + 1
	if mustAct := hasLate && 2*prompt > size || hasLateNewcomer && 2*prompt == size; !mustAct {
		return out
	}
	// Report all slow peers together, because they might all be behind the same slow connection. Include the slow peers
	// whose round trips are still below MaxDelay.
	for _, id := range c.order {
		if ps, took := c.peers[id], c.fastestLink(id).last; ps.up && took >= c.cfg.slowDelay() {
			ps.up, ps.isLate, ps.check = false, true, lossCheck{}
			out = append(out, &PeerDown{id, fmt.Sprintf(
				"answering after %d ms, which is too slow for the token timeout; "+
					"reduce the load on that node's network or raise totem.token",
				took.Milliseconds())})
		}
	}
	return out
}
