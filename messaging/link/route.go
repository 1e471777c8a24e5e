// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"math/bits"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A Mode selects how multiple links to a peer are used.
type Mode uint8

// The modes for using multiple links.
const (
	// Passive sends on the good link with the highest priority. Ties go to the lowest
	// link number.
	Passive Mode = iota
	// Active sends each packet on all links. The receiver uses the first copy.
	Active
	// RoundRobin sends on the good links in turn.
	RoundRobin
)

// MaxLinks is the maximum number of links per node. Link numbers are less than
// MaxLinks.
const MaxLinks = 8

// DefaultPriority is the priority of a link that has no configured priority.
const DefaultPriority = 1

// roundRobinBurst is the number of packets that round-robin mode sends on one link before
// it moves to the next. It is more than 1 because sending in batches is cheaper.
const roundRobinBurst = 16

// A rank orders the links to a peer by their suitability for sending.
type rank uint8

const (
	silent rank = iota // nothing is heard
	oneWay             // the link has recently gone quiet, or the peer does not hear this node
	lossy              // works in both directions, but is slow or loses many heartbeats
	good               // works in both directions with almost no loss
)

// These thresholds determine whether a link counts as good, which means that it loses almost no heartbeats. A link
// that has become bad must be nearly free of loss for a while before it counts as good again.
const (
	qualityBeats = 32 // number of recent heartbeats considered
	maxLost      = 4  // a good link stays good with up to this many losses
	maxLostNew   = 1  // a link becomes good with at most this many losses
	minBeats     = 16 // default number of heartbeats needed to become good
)

// MaxBeats is the maximum value of Tuning.Beats.
const MaxBeats = qualityBeats

// The type quality tracks how many of a peer's recent heartbeats were lost on one link.
type quality struct {
	last  uint32 // highest sequence number received
	seen  uint32 // bit n is set if the heartbeat with sequence number (last - n) arrived
	known int    // number of valid bits in the bitmap of received heartbeats
	good  bool
}

// recordHeartbeat records the sequence number of a received heartbeat, and updates the link's quality. The link can
// count as good only after the peer has sent a minimum number of heartbeats, including any lost ones. The last
// parameter sets that minimum.
func (q *quality) recordHeartbeat(seq uint32, least int) {
	step := int32(seq - q.last)
	switch {
	case q.known == 0 || step >= qualityBeats || step <= -qualityBeats: // A restarted peer counts from 1 again.
		*q = quality{last: seq, seen: 1, known: 1}
	case step > 0:
		q.last = seq
		q.seen = q.seen<<step | 1
		q.known = min(q.known+int(step), qualityBeats)
	default:
		q.seen |= 1 << -step
	}
	lost := q.known - bits.OnesCount32(q.seen)
	if q.good {
		q.good = lost <= maxLost
	} else {
		q.good = lost <= maxLostNew && q.known >= least
	}
}

// isRecentlyHeard reports whether a packet has recently arrived on a link. The threshold is much shorter than
// Config.Limit, because traffic should move to another link long before a silent link is declared down.
func (c *Core) isRecentlyHeard(p *path) bool {
	return p.up && p.silence < 2*c.cfg.interval(p.link)+2*c.cfg.Tick()
}

// recentBeatsMask is a bit mask for the last eight heartbeats. A link counts as trouble-free
// only if all eight have arrived; see Core.isTroubleFree.
const recentBeatsMask = 1<<8 - 1

// isTroubleFree reports whether a link is good and shows no sign of trouble: no heartbeat is
// overdue, and none of the recent ones was lost.
func (c *Core) isTroubleFree(p *path) bool {
	return c.rank(p) == good && p.silence < c.cfg.interval(p.link)+2*c.cfg.Tick() && p.in.seen&recentBeatsMask == recentBeatsMask
}

func (c *Core) rank(p *path) rank {
	switch {
	case !p.up:
		return silent
	case !p.hearsUs || !c.isRecentlyHeard(p):
		return oneWay
	case !p.in.good || !p.wellUs || c.isSlow(p):
		return lossy
	}
	return good
}

// reroute recomputes which links are used for a peer.
func (c *Core) reroute(ps *peerState) {
	ps.route, ps.alive = ps.route[:0], ps.alive[:0]
	if len(ps.links) == 1 {
		ps.route = append(ps.route, ps.links[0])
		ps.alive = append(ps.alive, ps.links[0])
		return
	}
	best := silent
	ps.sure = true
	for _, l := range ps.links {
		p := ps.paths[l]
		best = max(best, c.rank(p))
		ps.sure = ps.sure && c.isTroubleFree(p)
		if p.up {
			ps.alive = append(ps.alive, l)
		}
	}
	if len(ps.alive) == 0 {
		ps.alive = append(ps.alive, ps.links...)
	}
	atLeast := best
	if c.cfg.Mode == Active {
		atLeast = min(best, lossy)
	}
	ps.single = best == good && c.cfg.Mode != Active
	for _, l := range ps.links {
		if c.rank(ps.paths[l]) >= atLeast {
			ps.route = append(ps.route, l)
		}
	}
	if c.cfg.Mode != Passive || !ps.single {
		return
	}
	first := ps.route[0]
	for _, l := range ps.route {
		if c.cfg.Priority[l] > c.cfg.Priority[first] {
			first = l
		}
	}
	ps.route = append(ps.route[:0], first)
}

// Route returns the links on which to send a packet to a peer. The slice is valid until
// the next method call.
//
// A link is good if it works in both directions, is not slow and loses almost no heartbeats. In passive mode,
// Route returns the good link with the highest priority. If no link is good, Route ignores the mode and returns
// the first of these sets that is not empty: the links that work in both directions, the links on which packets
// from the peer arrive, or all links.
func (c *Core) Route(peer messaging.NodeID) []int {
	ps := c.peers[peer]
	if ps == nil {
		return nil
	}
	if c.cfg.Mode != RoundRobin || len(ps.route) < 2 || !ps.single {
		return ps.route
	}
	i := ps.turn / roundRobinBurst % len(ps.route)
	ps.turn++
	return ps.route[i : i+1]
}

// Alive returns the links on which to send an important packet to a peer. These are all links on which packets
// from the peer arrive. If there are none, Alive returns every link.
func (c *Core) Alive(peer messaging.NodeID) []int {
	if ps := c.peers[peer]; ps != nil {
		return ps.alive
	}
	return nil
}

// Choose returns the links on which to send a packet to a peer. The slice is valid until the
// next method call.
//
// Most packets use the links from [Core.Route]. Two kinds of packets are sent on all links that are alive (see
// [Core.Alive]). The first kind is any packet for which the argument "vital" is true. The second kind is the token, but
// only while some link shows signs of packet loss. If the token used a single link, it could time out, as in this
// example:
//
//  1. One network starts losing packets for all nodes. After a quarter of the token
//     timeout, node 1 finds that its token was lost and retransmits it on all links.
//  2. Node 2 has not lost anything yet and forwards the token on the bad link, which
//     costs another quarter. By the time nodes 3 and 4 have done the same, the token
//     has timed out.
func (c *Core) Choose(peer messaging.NodeID, token, vital bool) []int {
	if ps := c.peers[peer]; vital || token && ps != nil && !ps.sure {
		return c.Alive(peer)
	}
	return c.Route(peer)
}

// Uses reports whether a link to a peer is up and selected for sending.
func (c *Core) Uses(peer messaging.NodeID, link int) bool {
	p := c.path(peer, link)
	return p != nil && p.up && slices.Contains(c.peers[peer].route, link)
}
