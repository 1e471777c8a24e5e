// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"sync"
	"sync/atomic"
	"time"
)

// sampleInterval is the sampling rate for timing measurements: one call out of this many is timed. Timing every call
// would be too expensive, because reading the clock costs about as much as encrypting a small packet.
const sampleInterval = 64

// A timing accumulates the durations of calls. It is safe for concurrent use.
type timing struct {
	calls atomic.Uint64

	mu              sync.Mutex
	count           uint64        // guarded by mu
	sum, least, max time.Duration // guarded by mu
}

// shouldSample counts a call and reports whether to time it. The first call is always timed.
func (t *timing) shouldSample() bool { return t.calls.Add(1)%sampleInterval == 1 }

func (t *timing) note(d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.count == 0 || d < t.least {
		t.least = d
	}
	t.max = max(t.max, d)
	t.sum += d
	t.count++
}

func (t *timing) clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count, t.sum, t.least, t.max = 0, 0, 0, 0
}

// statistics returns the average, maximum and minimum duration in nanoseconds. The three
// statistics are named key+"ave", key+"max" and key+"min".
func (t *timing) statistics(key string) []statistic {
	t.mu.Lock()
	defer t.mu.Unlock()
	ave, least := uint64(0), uint64(noSamples)
	if t.count > 0 {
		ave, least = uint64(t.sum)/t.count, uint64(t.least)
	}
	return []statistic{
		{key: key + "ave", bits: 64, value: ave},
		{key: key + "max", bits: 64, value: uint64(t.max)},
		{key: key + "min", bits: 64, value: least},
	}
}
