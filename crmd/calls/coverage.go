// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"maps"
	"math"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/nodes"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/messaging"
)

// The cluster accepts a fencing result if the node cannot be running resources. That includes two cases in which the
// machine may still be running, and may hold locks:
//
//   - The node has rebooted and returned while the fencing was in progress. The device may have acted only on the earlier boot.
//   - The node had no controller, so it neither armed its watchdog nor read its poison pills.
//
// This file tracks both cases, to determine which of a lock manager's failures a result covers.

// allRings is the limit of a result that covers every failure.
const allRings = math.MaxUint64

// A presence describes a node's stays in the ring. The zero value describes a node that has not been seen.
type presence struct {
	joined uint64 // the ring in which the node last joined
	// returnedIn holds the first ring in which the node joined during a fencing, keyed by the ID of that fencing.
	returnedIn map[string]uint64
	// unguardedIn is the ring that began the node's first stay without a controller, or 0. A working controller resets it.
	unguardedIn uint64
}

// observePresence updates the presence of a ring member.
func (b *Book) observePresence(n *peer.Node, member messaging.Node) {
	p, r := b.presence[n.ID], b.Record(n)
	if member.JoinedRing != p.joined {
		before := p.returnedIn
		p.joined, p.returnedIn = member.JoinedRing, map[string]uint64{}
		for _, e := range b.Fences.History(n.Name) {
			if e.State == fencing.StatePending {
				p.returnedIn[e.ID] = member.JoinedRing
			}
		}
		maps.DeleteFunc(before, func(id string, _ uint64) bool { return p.returnedIn[id] == 0 })
		maps.Copy(p.returnedIn, before)
	}
	switch {
	case r.Working():
		p.unguardedIn = 0
	case p.unguardedIn == 0 && (r.Is(nodes.Stopped, nodes.Detached, nodes.Booting) || r.ReturnedUnused(0)):
		p.unguardedIn = member.JoinedRing
	}
	b.presence[n.ID] = p
}

// selfFencingLimit returns the first ring whose failures a result does not cover, because the node would not have reset itself.
func (b *Book) selfFencingLimit(id messaging.NodeID, e fencing.Event) uint64 {
	if ring := b.presence[id].unguardedIn; ring > 0 && (b.IsWatchdog(e.Device) || b.SendsPills(e.Device)) {
		return ring
	}
	return allRings
}

// coverageLimit returns the first ring whose failures a result does not cover.
func (b *Book) coverageLimit(id messaging.NodeID, e fencing.Event) uint64 {
	limit := b.selfFencingLimit(id, e)
	if ring := b.presence[id].returnedIn[e.ID]; ring > 0 && !e.Manual() && !b.HasCutOff(e) {
		return min(limit, ring)
	}
	return limit
}
