// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"
)

// This file implements the backoff after repeated failures. Without backoff, a resource that fails right after
// each start would be restarted many times a second. A transition with an action that is always refused would be
// repeated just as often. The first few failures are handled at once. After that, the delay doubles with each
// failure. Other events are not delayed. If another event triggers a scheduler run, that run handles the delayed
// failure too.

// Limits of the backoff.
const (
	failuresBeforeBackoff = 3 // consecutive failures that are handled at once
	minBackoff            = 500 * time.Millisecond
	maxBackoff            = 30 * time.Second
	streakTimeout         = time.Minute // a streak ends after this time without a failure
	maxStreaks            = 4096
)

// A backoff holds the current streak of failures for each key.
type backoff map[string]streak

// A streak is a series of consecutive failures of one operation on one node.
type streak struct {
	count int
	last  time.Duration
}

// next counts a failure and returns how long to delay the response to it.
func (b backoff) next(key string, now time.Duration) time.Duration {
	s := b[key]
	if s.count > 0 && now-s.last > streakTimeout {
		s.count = 0
	}
	s.count++
	s.last = now
	if len(b) >= maxStreaks {
		clear(b)
	}
	b[key] = s
	over := s.count - failuresBeforeBackoff
	if over <= 0 {
		return 0
	}
	return min(minBackoff<<min(over-1, 10), maxBackoff)
}

// count returns the length of the current streak of a key.
func (b backoff) count(key string) int { return b[key].count }
