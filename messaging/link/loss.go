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

// This file detects heavy packet loss, and declares the affected peer down. The ring copes
// well with a dead peer, but not with a peer that loses most of its packets. Such a peer is
// rarely silent for long enough to be excluded, so it stalls the ring until the watchdogs of
// the healthy nodes expire. A node that receives few packets can also mistake a healthy peer
// for a silent one, and report that peer as dead.
//
// Packet loss is measured in a "loss check". A check of all peers begins when any peer comes
// up or seems to lose packets. This node then sends probes to each peer that it hears, and
// counts the gaps in the sequence numbers of that peer's heartbeats. A peer that is merely
// slow causes no gaps.
//
// A peer that is down normally counts as up again as soon as a packet from it arrives, because
// any delay would disturb the merging of rings after an outage. In two cases, however, the
// peer must first pass a loss check:
//
//   - The peer has failed an earlier check.
//   - The peer fell silent in the middle of an earlier check.

const (
	// probesPerTick is the number of probes that are sent on each link in each tick of a loss check.
	probesPerTick = 4
	// These constants determine when a link passes the loss check. It passes in either of
	// these cases:
	//
	//   - At most one of the last cleanRun heartbeats was lost.
	//   - At least enoughBeats heartbeats have arrived, and the loss rate is below
	//     stayLossPercent (if the peer is up) or returnLossPercent (if the peer is down).
	//
	// A link fails the check at heavyLossPercent. The limit for passing (stayLossPercent) is far below the limit for
	// failing. Random variation therefore cannot make one link pass while an equally bad link fails.
	cleanRun          = 16
	enoughBeats       = 32
	stayLossPercent   = 40
	returnLossPercent = 50
	// A link fails the loss check if its loss rate is at least heavyLossPercent when the check ends. If no peer at all
	// has passed the check, the higher limit extremeLossPercent applies instead. The reason is that the whole network
	// might be congested, and this node would then gain nothing by leaving the ring.
	heavyLossPercent   = 65
	extremeLossPercent = 85
	// maxSample limits the number of heartbeats in a lossSample. Beyond the limit, the counts are halved, so that
	// old losses weigh less than recent ones.
	maxSample = 512
	// checkProbeSize is the nominal size of the probes in a loss check. The size is too small to need padding or
	// to affect path MTU discovery.
	checkProbeSize = 1
)

// A lossSample counts the received and lost heartbeats from a peer on one link during a loss check.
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

// A lossCheck holds one peer's state in the current loss check.
type lossCheck struct {
	isOpen    bool          // the peer has not passed the check yet
	wasHeard  bool          // a packet has arrived since the check began
	wasSilent bool          // the peer has been silent for half of Config.NodeLimit during the check
	probed    time.Duration // how long this node has been sending probes to the peer
}

// unusualSilence returns how long a peer must be silent before this node suspects a fault.
func (c *Core) unusualSilence() time.Duration { return min(2*c.maxNormalSilence(), c.cfg.NodeLimit) }

// needsCheck reports whether a peer that is up needs a loss check. That is the case if no link to the peer looks
// healthy: every link is down, is unusually silent, or has lost most of its recent heartbeats.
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

// tickLossCheck begins, continues or ends a loss check. The check ends at the same time for all peers. As a
// result, a node whose own network is faulty reports all of its peers as down at once. See
// [Core.shouldDelayPeerDown] for why that matters.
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

// recordSample counts a heartbeat toward a peer's loss check. If the peer passes the check, recordSample marks the
// peer as up.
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

// hasLossyPeer reports whether the packet loss of any peer is at least the given percentage. It ignores peers that have
// already passed the loss check. It also ignores peers whose loss has not been measured for long enough.
func (c *Core) hasLossyPeer(percent int) bool {
	return slices.ContainsFunc(c.order, func(id messaging.NodeID) bool {
		s := c.peers[id].bestSample()
		return c.isBeingChecked(id) && c.peers[id].check.probed >= c.unusualSilence() && s.lost >= cleanRun && s.hasLost(percent)
	})
}

func (c *Core) isSilent(id messaging.NodeID) bool {
	return c.Up(id) && c.peerSilence(id) >= c.cfg.NodeLimit
}

// isBarelyHeard reports whether most or all of a peer's heartbeats were lost during the current loss check. It
// returns false if the peer has been completely silent for Config.NodeLimit.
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
			// Another peer is losing packets, so the silent peer might be a victim of packet loss too.
			out = c.dropLossyPeers(out)
		}
	case !c.hasLossyPeer(limit):
	case !c.isRechecking && (hasGoodPeer || len(c.order)-len(c.Down()) == 1):
		// Repeat the loss check before declaring any peer down. The packet loss might have ended by now, or might have
		// spread to the peers that passed the first check.
		//
		// The check is not repeated if several peers are up and none of them has passed. In that case the fault is
		// probably on the local node, and a second check would keep the ring stalled for all of those peers.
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

// dropLossyPeers declares the peers with heavy packet loss down. It considers only the peers that have not passed the
// loss check. Such a peer is declared down if half of its heartbeats were lost, or if it was silent for half of
// Config.NodeLimit.
//
// These thresholds are deliberately low. If packets from several peers are lost, the fault is probably on the local
// node. The other nodes can identify the local node as faulty only if it reports all affected peers as down. With
// higher thresholds, it would report only a random subset of those peers.
func (c *Core) dropLossyPeers(out []Action) []Action {
	for _, id := range c.order {
		s := c.peers[id].bestSample()
		if !c.isBeingChecked(id) || !c.peers[id].check.wasSilent && !s.hasLost(returnLossPercent) {
			continue
		}
		c.peers[id].up = false
		out = append(out, &PeerDown{id, fmt.Sprintf("losing packets: %d heartbeats arrived and %d did not", s.received, s.lost)})
	}
	c.announceDeafness()
	return out
}
