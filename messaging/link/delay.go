// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A peer whose packets wait in a long queue is never silent and loses nothing. But no ring can form with it once a round
// trip takes as long as the token timeout, and the watchdogs of the healthy nodes expire while they keep trying. This
// file moves traffic off a slow link, and declares a peer down if all of its links are too slow.

// roundTrips summarizes the recent replies to the probes on one link.
//
// Its periods are measured between the arrivals of replies. After a pause of either node, or a burst of traffic, the
// late replies arrive together and thus count for little.
type roundTrips struct {
	hasReply   bool
	last       time.Duration // the latest round-trip time
	age        time.Duration // the time since the latest reply
	sinceProbe time.Duration
	// lateFor is the period for which all round trips have taken at least Config.MaxDelay.
	lateFor time.Duration
	// slowLeft is the period for which the round trips must be short before the link stops counting as slow.
	slowLeft time.Duration
}

func (c *Config) checksDelay() bool { return c.CheckLoss && c.MaxDelay > 0 }

// slowDelay returns the round-trip time that makes a link slow. It is far below MaxDelay, so that a node whose own port
// delays all packets does not find one peer late and another one prompt.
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
	if p.trips.sinceProbe += step; p.trips.sinceProbe+c.cfg.Tick()/2 < confirmEvery*c.cfg.interval(p.link) {
		return 0
	}
	p.trips.sinceProbe = 0
	return checkProbeSize
}

// isSlow reports whether a link has recently had a long round trip, or has had none at all.
func (c *Core) isSlow(p *path) bool {
	return c.cfg.checksDelay() && (!p.trips.hasReply || p.trips.slowLeft > 0)
}

// fastestLink returns the round trips of the fastest link on which a peer has recently replied.
// The result is zero if there is no such link.
func (c *Core) fastestLink(id messaging.NodeID) (best roundTrips) {
	for _, l := range c.peers[id].links {
		p := c.peers[id].paths[l]
		if r := p.trips; p.up && r.hasReply && r.age < c.cfg.NodeLimit && (!best.hasReply || r.last < best.last) {
			best = r
		}
	}
	return best
}

func (c *Core) isPrompt(id messaging.NodeID) bool {
	r := c.fastestLink(id)
	return r.hasReply && r.slowLeft == 0
}

// tickDelayCheck declares late peers down, and lets those that have recovered come up with their next packet.
//
// A node acts only if it and its prompt peers are a majority of the cluster. Otherwise the fault may be its own, or the
// whole network may be slow, and excluding a peer would not help. Half of the cluster does not split a ring that may
// still work, but it does keep out a peer that has been slow ever since it came up.
func (c *Core) tickDelayCheck(out []Action) []Action {
	prompt, hasLate, hasLateNewcomer := 1, false, false
	for _, id := range c.order {
		switch ps := c.peers[id]; {
		case !c.cfg.checksDelay() || c.isPrompt(id):
			ps.isLate, ps.wasPrompt = false, true
			prompt++
		case !ps.up:
			ps.wasPrompt = false
		case c.fastestLink(id).lateFor >= c.cfg.NodeLimit:
			hasLate, hasLateNewcomer = true, hasLateNewcomer || !ps.wasPrompt
		}
	}
	size := len(c.order) + 1
	if mustAct := hasLate && 2*prompt > size || hasLateNewcomer && 2*prompt == size; !mustAct {
		return out
	}
	// Peers behind the same slow connection are reported together, even if some are just below the limit.
	for _, id := range c.order {
		if ps, took := c.peers[id], c.fastestLink(id).last; ps.up && took >= c.cfg.slowDelay() {
			ps.up, ps.isLate, ps.check = false, true, lossCheck{}
			out = append(out, &PeerDown{id, fmt.Sprintf(
				"answering after %d ms, which is too slow for the token timeout; relieve its network or raise totem.token",
				took.Milliseconds())})
		}
	}
	return out
}
