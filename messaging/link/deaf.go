// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file handles a node that still sends packets but receives too few. Such a node says so in its heartbeats.

// announceDeafness makes the next few heartbeats carry the flag [Beat.Deaf], provided that no peer is up. The
// flag must last long enough to convince a peer that has only just begun to hear this node again.
func (c *Core) announceDeafness() { c.deafUntil = c.now + 3*c.unusualSilence() }

// isDeaf reports whether outgoing heartbeats should carry the flag [Beat.Deaf], which makes the recipient declare
// this node down. The result is true only for a short time. If two nodes kept sending the flag to each other, each
// would treat its peer as down forever.
func (c *Core) isDeaf() bool { return c.now < c.deafUntil && !slices.ContainsFunc(c.order, c.Up) }

// onDeafPeer declares a peer down after the peer has sent a heartbeat with the flag [Beat.Deaf]. The flag means
// that the peer has left the ring, although its packets still arrive. If this node ignored the flag, the ring
// would have to wait for the token timeout and the consensus timeout. The peer has already taken some time to notice
// the fault, so the total delay could let the watchdog lease of the healthy nodes expire.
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

// longGap returns the shortest interruption that could explain why a peer has stopped hearing this node.
func (c *Core) longGap() time.Duration { return max(c.cfg.NodeLimit/2, c.maxNormalSilence()) }

// tickSteadiness updates how long each peer has been heard without a long gap. A pause of this process is such a gap.
func (c *Core) tickSteadiness(step time.Duration) {
	for _, id := range c.order {
		ps := c.peers[id]
		ps.steady += step
		if c.late >= c.longGap() || c.peerSilence(id) >= c.longGap() {
			ps.steady = 0
		}
	}
}

// believesDeafness reports whether the flag [Beat.Deaf] in a heartbeat shows a fault of the peer that sent it. A
// healthy peer also sets the flag if it has noticed a pause of this node, or a network outage that has since ended.
// The flag is therefore believed in only two cases. In the first, this node has been running and hearing the peer
// for the whole time in which the peer heard nothing. In the second, the peer still does not hear this node,
// although several heartbeats have been exchanged since the last gap.
func (c *Core) believesDeafness(now time.Duration, id messaging.NodeID, b Beat) bool {
	steady := c.peers[id].steady
	return now-c.now < c.longGap() && (steady >= c.cfg.NodeLimit || !b.Hears && steady >= c.unusualSilence())
}
