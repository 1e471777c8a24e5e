// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// A silence tracks the candidates that send no JOIN packets while a membership is negotiated.
//
// Each change of the proposed membership begins a new round, and restarts the consensus timeout. A candidate that
// stays silent must not get a new timeout in each round. Otherwise, every node that starts or stops meanwhile would
// prolong the pause of the ring, until the watchdogs reset the healthy nodes.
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

// heard records a JOIN packet from a node.
func (s *silence) heard(n messaging.NodeID) { delete(s.since, n) }

// overdue returns the candidates that have been silent for the given time, beginning in an earlier round. The
// consensus timeout takes care of those that have only been silent in the current round.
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
