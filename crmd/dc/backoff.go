// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"time"
)

// Without a brake a resource that fails right after each start is restarted many
// times a second, and so is a transition whose action is refused each time. The
// first failures are acted on at once; then each one waits twice as long as the one
// before. Whatever else happens in the cluster is not held up: its computation takes
// the failure along.

// Bounds of the brake.
const (
	freeFailures  = 3 // in a row, acted on at once
	minBackoff    = 500 * time.Millisecond
	maxBackoff    = 30 * time.Second
	streakTimeout = time.Minute // without a failure: the row is over
	maxStreaks    = 4096
)

// A backoff holds the current streak of failures for each key.
type backoff map[string]streak

// A streak is a row of failures of one operation on one node.
type streak struct {
	count int
	last  time.Duration
}

// next counts a failure and returns how long it is to wait for a computation of
// its own.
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
	over := s.count - freeFailures
	if over <= 0 {
		return 0
	}
	return min(minBackoff<<min(over-1, 10), maxBackoff)
}

// count returns the length of the current streak of a key.
func (b backoff) count(key string) int { return b[key].count }
