// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A peer that loses most of its packets is worse than a dead one. It is rarely silent for long enough to be excluded,
// but it stalls the ring until the watchdogs of the healthy nodes expire. A node that receives few packets also
// accuses whichever healthy peer happens to be silent first. This file turns heavy loss into a complete failure, which
// the ring handles well.
//
// When a peer comes up or seems to lose packets, a check begins for all peers. The node probes those that it hears, and
// counts the gaps in the sequence numbers of their heartbeats. A peer that is only slow leaves no gaps.
//
// A peer that has failed a check, or that was heard in one and fell silent again, stays down until it passes. Any other
// peer is up as soon as it is heard, because a delay would disturb the merging of rings after an outage.

const (
	// probesPerTick is the number of probes that a link gets in each tick of a check.
	probesPerTick = 4
	// A link passes as soon as it has lost at most one of cleanRun consecutive heartbeats, or has delivered
	// enoughBeats heartbeats and has lost less than a certain share. For a peer that is up, that share is far below
	// heavyLossPercent, so that one of two equally bad links does not pass while the other fails.
	cleanRun          = 16
	enoughBeats       = 32
	stayLossPercent   = 40
	returnLossPercent = 50
	// A link fails if it has lost heavyLossPercent of its heartbeats when the check ends. If no peer has passed, the
	// limit is extremeLossPercent. The whole network may then be congested, and leaving the ring would not help.
	heavyLossPercent   = 65
	extremeLossPercent = 85
	// maxSample limits the size of a sample, so that old losses lose their weight.
	maxSample = 512
	// checkProbeSize is the nominal size of a probe. It is too small to need padding or to affect the path MTU.
	checkProbeSize = 1
)

// A lossSample counts a peer's heartbeats on one link during a check.
type lossSample struct {
	last           uint32 // the highest sequence number so far, or 0
	seen           uint32 // as in [quality]
	received, lost int
}

func (s *lossSample) record(seq uint32) {
	s.received++
	switch step := int(int32(seq - s.last)); {
	case s.last == 0:
		s.last, s.seen = seq, 1
	case step > 0:
		s.last, s.seen = seq, s.seen<<step|1
		s.lost += min(step-1, maxSample)
	default: // The heartbeat is late, or the peer has restarted.
		s.seen |= 1 << -step
		s.lost = max(s.lost-1, 0)
	}
	if s.received+s.lost > maxSample {
		s.received, s.lost = s.received/2, s.lost/2
	}
}

func (s *lossSample) hasLost(percent int) bool { return 100*s.lost >= percent*(s.lost+s.received) }

func (s *lossSample) passes(isUp bool) bool {
	limit := returnLossPercent
	if isUp {
		limit = stayLossPercent
	}
	return bits.OnesCount32(s.seen&(1<<cleanRun-1)) >= cleanRun-1 || s.received >= enoughBeats && !s.hasLost(limit)
}

// A lossCheck is the state of the check of one peer.
type lossCheck struct {
	isOpen    bool          // the peer has yet to pass
	wasHeard  bool          // a packet has arrived since the check began
	wasSilent bool          // the peer has been silent for half of Config.NodeLimit during the check
	probed    time.Duration // how long the peer has been sent probes
}

// unusualSilence returns the silence after which a peer may have a fault.
func (c *Core) unusualSilence() time.Duration { return min(2*c.maxNormalSilence(), c.cfg.NodeLimit) }

// needsCheck reports whether each link to a peer is unusually silent or has lost most of its recent heartbeats.
func (c *Core) needsCheck(id messaging.NodeID) bool {
	ps := c.peers[id]
	return ps.up && !slices.ContainsFunc(ps.links, func(l int) bool {
		p := ps.paths[l]
		lost := min(p.in.known, 8) - bits.OnesCount32(p.in.seen&recentBeatsMask)
		return p.up && p.silence < c.unusualSilence() && lost <= 4
	})
}

// isBeingChecked reports whether a peer is up and has not passed the current check.
func (c *Core) isBeingChecked(id messaging.NodeID) bool {
	return c.peers[id].up && c.peers[id].check.isOpen
}

func (c *Core) hasPassed(id messaging.NodeID) bool { return c.Up(id) && !c.isBeingChecked(id) }

// beginLossCheck begins a check of all peers that are up.
func (c *Core) beginLossCheck(isRecheck bool) {
	c.isRechecking, c.checkLeft = isRecheck, c.cfg.NodeLimit+c.maxNormalSilence()
	if isRecheck {
		c.checkLeft = 2 * c.unusualSilence()
	}
	for _, id := range c.order {
		if ps := c.peers[id]; ps.up {
			ps.check = lossCheck{isOpen: true}
			for _, l := range ps.links {
				ps.paths[l].sample = lossSample{last: ps.paths[l].in.last}
			}
		}
	}
}

// tickLossCheck begins, continues or ends a check. All peers are judged at the same time, so that a node with a fault
// of its own reports them together; see [Core.shouldDelayPeerDown].
func (c *Core) tickLossCheck(step time.Duration, out []Action) []Action {
	if slices.ContainsFunc(c.order, c.isBeingChecked) {
		if c.checkLeft -= step; c.checkLeft <= 0 {
			out = c.endLossCheck(out)
		}
	} else if c.cfg.CheckLoss && slices.ContainsFunc(c.order, c.needsCheck) {
		c.beginLossCheck(false)
	}
	for _, id := range c.order {
		ps := c.peers[id]
		if c.isBeingChecked(id) && c.peerSilence(id) >= c.cfg.NodeLimit/2 {
			ps.check.wasSilent = true
		}
		if ps.check.isOpen && ps.check.wasHeard {
			ps.check.probed += step
			ps.isUnproven = true
			out = c.sendCheckProbes(id, probesPerTick, out)
		}
	}
	return out
}

func (c *Core) sendCheckProbes(id messaging.NodeID, count int, out []Action) []Action {
	for _, l := range c.peers[id].links {
		if p := c.peers[id].paths[l]; p.up {
			for range count {
				out = append(out, c.newHeartbeat(id, p, checkProbeSize))
			}
		}
	}
	return out
}

// recordSample counts a heartbeat for the peer's check. If the peer passes, it is up.
func (c *Core) recordSample(id messaging.NodeID, p *path, b Beat) []Action {
	if b.Deaf && c.cfg.CheckLoss {
		return c.onDeafPeer(id)
	}
	ps := c.peers[id]
	if !ps.check.isOpen {
		return nil
	}
	if p.sample.record(b.Seq); !p.sample.passes(ps.up) {
		return nil
	}
	ps.check, ps.isUnproven = lossCheck{}, false
	if ps.up {
		return nil
	}
	ps.up = true
	return []Action{&PeerUp{id}}
}

// bestSample returns the sample of the link that has delivered the most heartbeats.
func (ps *peerState) bestSample() (best lossSample) {
	for _, l := range ps.links {
		if s := ps.paths[l].sample; s.received > best.received {
			best = s
		}
	}
	return best
}

// hasLossyPeer reports whether a peer that has not passed the check has lost the given share of a sufficient sample.
func (c *Core) hasLossyPeer(percent int) bool {
	return slices.ContainsFunc(c.order, func(id messaging.NodeID) bool {
		s := c.peers[id].bestSample()
		return c.isBeingChecked(id) && c.peers[id].check.probed >= c.unusualSilence() && s.lost >= cleanRun && s.hasLost(percent)
	})
}

func (c *Core) isSilent(id messaging.NodeID) bool {
	return c.Up(id) && c.peerSilence(id) >= c.cfg.NodeLimit
}

// isBarelyHeard reports whether a peer that is not silent has delivered few or no heartbeats in the current check.
func (c *Core) isBarelyHeard(id messaging.NodeID) bool {
	s := c.peers[id].bestSample()
	return c.isBeingChecked(id) && !c.isSilent(id) && s.hasLost(heavyLossPercent)
}

// endLossCheck acts on the result of a check.
func (c *Core) endLossCheck(out []Action) []Action {
	hasGoodPeer, limit := slices.ContainsFunc(c.order, c.hasPassed), extremeLossPercent
	if hasGoodPeer {
		limit = heavyLossPercent
	}
	switch {
	case slices.ContainsFunc(c.order, c.isSilent):
		if slices.ContainsFunc(c.order, c.isBarelyHeard) {
			out = c.dropLossyPeers(out) // The silence may be due to loss too.
		}
	case !c.hasLossyPeer(limit):
	case !c.isRechecking && (hasGoodPeer || len(c.order)-len(c.Down()) == 1):
		// The loss may be over, or may have spread to the peers that passed earlier. A node that barely hears any of
		// several peers does not check again, because it is stalling their ring.
		c.beginLossCheck(true)
		return out
	default:
		out = c.dropLossyPeers(out)
	}
	for _, id := range c.order {
		if c.Up(id) {
			c.peers[id].check = lossCheck{}
		}
	}
	return out
}

// dropLossyPeers declares all peers down that have not passed, and have lost half of their packets or been silent for
// half of the time. If there are several, the fault is probably on this node, and chance must not decide which of
// them it accuses.
func (c *Core) dropLossyPeers(out []Action) []Action {
	for _, id := range c.order {
		s := c.peers[id].bestSample()
		if !c.isBeingChecked(id) || !c.peers[id].check.wasSilent && !s.hasLost(returnLossPercent) {
			continue
		}
		c.peers[id].up = false
		out = append(out, &PeerDown{id, fmt.Sprintf("losing packets: %d heartbeats arrived and %d did not", s.received, s.lost)})
	}
	c.deafUntil = c.now + c.unusualSilence()
	return out
}

// isDeaf returns the value for [Beat.Deaf]. The flag is set only briefly, so that two nodes cannot keep each other down.
func (c *Core) isDeaf() bool { return c.now < c.deafUntil && !slices.ContainsFunc(c.order, c.Up) }

// onDeafPeer declares a peer down that has left the ring but is still heard. The ring would otherwise wait for its token
// and consensus timeouts, which together with the peer's check can outlast the watchdog lease.
func (c *Core) onDeafPeer(id messaging.NodeID) []Action {
	ps := c.peers[id]
	if !ps.up {
		return nil
	}
	ps.up, ps.check = false, lossCheck{isOpen: true, wasHeard: true}
	for _, l := range ps.links {
		ps.paths[l].sample = lossSample{}
	}
	return []Action{&PeerDown{id, "receiving too few packets, according to its heartbeats"}}
}
