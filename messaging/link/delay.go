// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file moves traffic off a slow link, and declares a peer down if all links to the peer are too slow. The
// other checks do not catch such a peer: if its packets wait in a long queue, the peer is never silent and no
// packet is lost. However, once a round trip takes as long as the token timeout, no ring that includes the peer
// can form. The healthy nodes would keep trying to form one until their watchdogs expired.

// roundTrips summarizes the recent replies to the probes on one link.
//
// The periods lateFor and slowLeft are measured from the arrival of one reply to the arrival of the next. After a
// pause of either node, or after a burst of traffic, the delayed replies all arrive at nearly the same time, so
// they add little to lateFor.
type roundTrips struct {
	hasReply   bool
	last       time.Duration // the latest round-trip time
	age        time.Duration // the time since the latest reply
	sinceProbe time.Duration
	// lateFor is how long every round trip has been taking at least Config.MaxDelay.
	lateFor time.Duration
	// slowLeft is how much longer the link counts as slow, provided that the round trips stay short.
	slowLeft time.Duration
}

func (c *Config) checksDelay() bool { return c.CheckLoss && c.MaxDelay > 0 }

// slowDelay returns the round-trip time at which a link counts as slow. The value is far below MaxDelay for the
// sake of a node whose own network port delays all packets. With two thresholds close together, that node could
// find one peer too slow (late) and another peer fast enough (prompt), and would wrongly blame the first peer.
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

func (c *Core) isPrompt(id messaging.NodeID) bool {
	r := c.fastestLink(id)
	return r.hasReply && r.slowLeft == 0
}

// tickDelayCheck declares a peer down if the peer is late, which means that its round trips have exceeded
// Config.MaxDelay for too long. A peer whose round trips are short is called prompt. Once a late peer is prompt
// again, its next packet brings it back up.
//
// This node declares peers down only if the node and its prompt peers together are a majority of the cluster.
// Otherwise, the fault might be on this node, or the whole network might be slow, and excluding a peer would not
// help.
//
// There is one exception. If this node and its prompt peers are exactly half of the cluster, the node acts if a
// late peer has never been prompt since it came up. If the late peers were prompt earlier, the node does nothing,
// so as not to split a ring that might still work.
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
	// Report all slow peers together, even those whose round trips are still below MaxDelay, because they might
	// all be behind the same slow connection.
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
