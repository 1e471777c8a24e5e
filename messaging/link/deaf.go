// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file handles a deaf node, which is a node that still sends packets but receives few or
// none. A deaf node reports its condition with a flag in its heartbeats.

// announceDeafness starts a short period in which this node reports that it is deaf. During that period, its heartbeats
// carry the [Beat.Deaf] flag as long as all peers are down. The period covers several heartbeats, because a peer can
// ignore the first ones. A peer does not trust the flag just after it has begun to hear this node again. See
// believesDeafness.
func (c *Core) announceDeafness() { c.deafUntil = c.now + 3*c.unusualSilence() }

// isDeaf reports whether outgoing heartbeats should carry the flag [Beat.Deaf], which makes the recipient declare this
// node down. The result is true only for a short time. Without that time limit, two nodes could keep sending the flag
// to each other, and each would treat the other as down forever.
func (c *Core) isDeaf() bool { return c.now < c.deafUntil && !slices.ContainsFunc(c.order, c.Up) }

// onDeafPeer declares a peer down because its heartbeat has the [Beat.Deaf] flag. The flag
// means that the peer receives too few packets and has left the ring, although its own packets
// still arrive.
//
// Without the flag, the ring would remove the peer only after the token timeout and the consensus timeout. That wait
// comes on top of the time that the peer needs to notice its fault. The total could exceed the watchdog leases of the
// healthy nodes.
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

// longGap returns the threshold for a long interruption. An interruption is a pause of this process or a network
// outage. If it lasts at least this long, a healthy peer might report that it no longer hears this node.
func (c *Core) longGap() time.Duration { return max(c.cfg.NodeLimit/2, c.maxNormalSilence()) }

// tickSteadiness updates, for each peer, how long its packets have been arriving without
// interruption. The time is reset if the peer is silent, or this process is paused, for at
// least longGap.
func (c *Core) tickSteadiness(step time.Duration) {
	for _, id := range c.order {
		ps := c.peers[id]
		ps.steady += step
		if c.late >= c.longGap() || c.peerSilence(id) >= c.longGap() {
			ps.steady = 0
		}
	}
}

// believesDeafness reports whether to trust the [Beat.Deaf] flag in a peer's heartbeat, by
// which the peer reports that it receives nothing. The flag does not always mean that the peer
// is faulty. A healthy peer also sets it after a pause of this node, or after a temporary
// network outage. The flag is therefore trusted in only two cases:
//
//   - This node kept running and kept receiving the peer's packets throughout the peer's outage.
//   - The last interruption ended several heartbeats ago, but the peer still reports
//     that it does not hear this node.
func (c *Core) believesDeafness(now time.Duration, id messaging.NodeID, b Beat) bool {
	steady := c.peers[id].steady
	return now-c.now < c.longGap() && (steady >= c.cfg.NodeLimit || !b.Hears && steady >= c.unusualSilence())
}
