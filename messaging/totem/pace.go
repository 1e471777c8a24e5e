// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import "time"

// The token waits behind the packets that a node has sent. On a slow link, Config.MaxMessages packets can take longer than
// the token timeout, so a large message would break the ring. Each node therefore starts with small bursts, and adjusts
// their size to the time that the token takes to return.

const (
	// minBurst is the number of packets that a node may send per visit before it has measured a rotation. It equals
	// corosync's default for max_messages.
	minBurst = 17
)

// A pace limits the packets of one token visit to what the network can carry in time.
type pace struct {
	burst      int           // the limit, or 0 if there is no recent measurement
	measuredAt time.Duration // when burst was set
	shortest   time.Duration // the shortest rotation after a burst, or 0
}

// limit returns how many packets this node may send in one visit.
func (p *pace) limit(cfg *Config) int { return min(max(p.burst, minBurst), cfg.MaxMessages) }

// measure adjusts the limit when the token returns, given the packets of the previous visit and the duration of the
// rotation. The limit at most doubles, because a link can absorb a short burst faster than a long one. It expires after a
// token timeout without a large burst, because the traffic may have moved to a slower link.
func (p *pace) measure(now time.Duration, sent int, rotation time.Duration, cfg *Config) {
	if sent < minBurst {
		if now-p.measuredAt > cfg.Token {
			*p = pace{}
		}
		return
	}
	rotation = max(rotation, time.Microsecond)
	if p.shortest == 0 || rotation < p.shortest {
		p.shortest = rotation
	}
	// A rotation should take a quarter of the token timeout. Allow up to half if even the shortest one is slow, because
	// the cause may be latency, which smaller bursts do not reduce.
	budget := min(max(cfg.Token/4, 2*p.shortest), cfg.Token/2)
	affordable := int64(sent) * int64(budget) / int64(rotation)
	p.burst, p.measuredAt = int(min(affordable, int64(max(2*sent, p.limit(cfg))))), now
}
