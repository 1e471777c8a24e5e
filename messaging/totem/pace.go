// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import "time"

// This file limits the size of bursts. A burst consists of the packets that a node sends during one token visit.
// The node forwards the token after the burst, so a long burst delays the token. On a slow link, a burst of
// Config.MaxMessages packets can take longer than the token timeout, which would break the ring. Each node
// therefore starts with small bursts, and adjusts the burst size according to how long the token takes to return.

const (
	// minBurst is the number of packets that a node may send per visit before it has measured a rotation. It equals
	// corosync's default for max_messages.
	minBurst = 17
)

// A pace limits the number of packets that a node sends in one token visit, so that the network can carry them
// well within the token timeout.
type pace struct {
	burst      int           // the limit, or 0 if there is no recent measurement
	measuredAt time.Duration // when burst was set
	shortest   time.Duration // duration of the fastest token rotation after a burst, or 0
}

// limit returns how many packets this node may send in one visit.
func (p *pace) limit(cfg *Config) int { return min(max(p.burst, minBurst), cfg.MaxMessages) }

// measure adjusts the burst limit when the token returns. It takes the number of packets that
// were sent in the previous visit and the duration of the rotation.
//
// The limit grows gradually, to at most twice the size of the previous burst, because a link
// that carried a short burst quickly might not sustain that rate. If the node sends no large
// burst for one token timeout, the limit is reset to its initial value, because the traffic
// might have moved to a slower link since the last measurement.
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
	// Choose the burst size so that a token rotation takes a quarter of the token timeout. If all rotations so far
	// have been slow, allow a rotation to take up to half of the token timeout. Consistently slow rotations might
	// be caused by network latency, and smaller bursts would not reduce that.
	budget := min(max(cfg.Token/4, 2*p.shortest), cfg.Token/2)
	affordable := int64(sent) * int64(budget) / int64(rotation)
	p.burst, p.measuredAt = int(min(affordable, int64(max(2*sent, p.limit(cfg))))), now
}
