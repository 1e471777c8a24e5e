// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"time"

	"golang.org/x/sys/unix"
)

// These constants control a [coalescer].
const (
	// coalescePause is how long to let requests accumulate. The client's socket holds the bytes of about 270 requests,
	// which take longer than this to send.
	coalescePause = 100 * time.Microsecond
	// Requests form a stream if they are at most streamGap apart.
	streamGap = time.Millisecond
	// fullBatch is the number of requests that is worth a wakeup.
	fullBatch = 4
	// maxSkipped limits the backoff, in wakeups.
	maxSkipped = 1023
)

// A coalescer decides when to let requests accumulate before they are handled. A daemon with real-time priority
// preempts a client as soon as the client has sent one request, and that switch costs more than the request itself.
//
// A pause only delays a client that waits for the outcome of each request. The coalescer therefore backs off
// exponentially while its pauses collect less than a full batch.
type coalescer struct {
	last    time.Time // when the previous requests arrived
	backoff int       // the number of wakeups that were to be skipped after the last pause
	skip    int       // the number of those wakeups that remain
}

// shouldPause records that n requests have arrived, and reports whether to wait for more.
func (c *coalescer) shouldPause(now time.Time, n int) bool {
	isStream := now.Sub(c.last) <= streamGap
	c.last = now
	if !isStream || n >= fullBatch {
		return false
	}
	if c.skip > 0 {
		c.skip--
		return false
	}
	return true
}

// collected records the number of requests that arrived during a pause.
func (c *coalescer) collected(n int) {
	if n >= fullBatch {
		c.backoff = 0
		return
	}
	c.backoff = min(2*c.backoff+1, maxSkipped)
	c.skip = c.backoff
}

// A doorbellReader reads the bytes that announce a client's requests.
type doorbellReader struct {
	stream    *stream
	coalescer coalescer
	buffer    [len(doorbells)]byte
}

// next waits for announcements, and returns their number, which may be positive even with an error.
func (r *doorbellReader) next() (int, error) {
	n, err := r.stream.read(r.buffer[:])
	if err != nil || !r.coalescer.shouldPause(time.Now(), n) {
		return n, err
	}
	if err := r.stream.pause(coalescePause); err != nil {
		return n, err
	}
	more, _ := r.stream.socket.transfer(unix.SYS_READ, r.buffer[:]) // the next call reports a failure
	r.coalescer.collected(more)
	return n + more, nil
}
