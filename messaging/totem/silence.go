// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A silence tracks the nodes that are candidates for the next ring but send no JOIN packets.
//
// A membership negotiation consists of rounds. Each change of the proposed membership begins a
// new round, and restarts the consensus timeout. A candidate's silence must therefore be timed
// across rounds. Otherwise, every node that starts or stops during the negotiation would give
// the silent candidate a fresh timeout. The ring could then stall until the watchdogs reset
// the healthy nodes.
type silence struct {
	roundBegan time.Duration
	// since maps each silent candidate to the beginning of the first round in which it did not answer.
	since map[messaging.NodeID]time.Duration
}

// reset forgets which candidates are silent.
func (s *silence) reset() { clear(s.since) }

// beginRound records the beginning of a round in which the given nodes have to answer.
func (s *silence) beginRound(now time.Duration, others nodeSet) {
	if s.since == nil {
		s.since = map[messaging.NodeID]time.Duration{}
	}
	s.roundBegan = now
	maps.DeleteFunc(s.since, func(n messaging.NodeID, _ time.Duration) bool { return !others.has(n) })
	for _, n := range others {
		if _, isSilent := s.since[n]; !isSilent {
			s.since[n] = now
		}
	}
}

// heard notes that a node has sent a JOIN packet.
func (s *silence) heard(n messaging.NodeID) { delete(s.since, n) }

// overdue returns the candidates for the next ring that have sent no JOIN packet for the given time or longer. It
// returns only candidates whose silence began in an earlier round of the membership negotiation. The consensus timeout
// handles the candidates whose silence began in the current round.
func (s *silence) overdue(now, limit time.Duration, candidates nodeSet) nodeSet {
	return candidates.filter(func(n messaging.NodeID) bool {
		since, isSilent := s.since[n]
		return isSilent && since < s.roundBegan && now-since >= limit
	})
}

func (s *silence) archive(a *archive) {
	num(a, &s.roundBegan)
	silent := nodeSet(slices.Sorted(maps.Keys(s.since)))
	a.nodes(&silent)
	if a.load {
		s.since = map[messaging.NodeID]time.Duration{}
	}
	for _, n := range silent {
		since := s.since[n]
		num(a, &since)
		s.since[n] = since
	}
}
