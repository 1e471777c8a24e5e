// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

// A node that is evicted repeatedly must wait before it is admitted again. Without this
// backoff, a node with one-way connectivity would join and be evicted forever, and would
// stall the whole ring each time.
//
// While an evicted node is in backoff, the local node sends no merge detect packets. Such a packet would prompt
// the evicted node to send JOIN packets, which the local node would ignore. The evicted node would then consider
// the local node faulty, and would put the local node in backoff. The two nodes could take turns refusing each
// other forever.
const (
	penaltyFree   = 4               // number of evictions within penaltyWindow that cause no backoff
	penaltyWindow = 2 * time.Minute // measured from the first eviction
	penaltyMax    = 20 * time.Second
)

type penalty struct {
	node  messaging.NodeID
	count int
	since time.Duration // time of the first eviction
	last  time.Duration // time of the last eviction, or 0 if that eviction no longer counts
	until time.Duration
}

// penalties tracks the evictions of other nodes. It has at most one entry per node, in
// insertion order.
type penalties []penalty

// recordEviction records that a node was dropped from a ring without having announced its
// departure.
func (p *penalties) recordEviction(n messaging.NodeID, now, unit time.Duration) {
	i := 0
	for i < len(*p) && (*p)[i].node != n {
		i++
	}
	if i == len(*p) {
		*p = append(*p, penalty{node: n, since: now})
	}
	e := &(*p)[i]
	if now-e.since > penaltyWindow && now > e.until {
		*e = penalty{node: n, since: now}
	}
	e.count++
	e.last = now
	if over := e.count - penaltyFree; over > 0 {
		e.until = now + min(unit<<min(over-1, 10), penaltyMax)
	}
}

// cancelEviction stops a recent eviction of node n from counting toward the node's backoff. It is called when the link
// layer reports that the node is down. Backoff is meant for nodes with faulty connections, so a node that has simply
// crashed may rejoin at once.
func (p penalties) cancelEviction(n messaging.NodeID, now, moment time.Duration) {
	for i := range p {
		if e := &p[i]; e.node == n && e.last != 0 && now-e.last <= moment {
			e.count--
			e.last, e.until = 0, 0
		}
	}
}

// isBlocked reports whether node n must still wait before it may rejoin.
func (p penalties) isBlocked(n messaging.NodeID, now time.Duration) bool {
	for i := range p {
		if p[i].node == n {
			return now < p[i].until
		}
	}
	return false
}

// isAnyBlocked reports whether any node is currently refused admission because of backoff.
func (p penalties) isAnyBlocked(now time.Duration) bool {
	for i := range p {
		if now < p[i].until {
			return true
		}
	}
	return false
}
