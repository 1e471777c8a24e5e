// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/compress"
	"github.com/quorate/quorate/messaging/cpg"
)

// These constants limit a member's queue. A message of the maximum size always fits.
const (
	maxQueuedEvents = 1 << 17
	maxQueuedBytes  = 4 * messaging.MaxMessage
	eventOverhead   = 64 // bytes added to the size of each event's body
)

// These constants limit the memory that is tied up by a slow reader's queue. A message body normally points into a
// large receive buffer, and so keeps the whole buffer from being freed. Once a queue holds longQueue events, each
// further body is therefore copied out of its receive buffer. Bodies that are larger than maxCopiedBody bytes are not
// copied.
const (
	longQueue     = 1024
	maxCopiedBody = 8 << 10
)

// These constants throttle a group member that sends faster than it reads. Each attempt to send a message waits while
// the member has more than throttleEvents unread events, or more than throttleBytes unread bytes. The wait ends after
// throttleTimeout, so a member that never reads is eventually disconnected instead of blocking forever.
const (
	throttleEvents  = 2048
	throttleBytes   = 8 << 20
	throttleTimeout = 100 * time.Millisecond
)

// These constants pace a session's sending by its reading. While it has more than longQueue unread events or paceBytes
// unread bytes, a message waits for at most paceTimeout. A short queue stays in the processor's cache.
const (
	paceBytes   = 1 << 20
	paceTimeout = 5 * time.Millisecond
)

// An eventQueue carries events from the engine to one reader.
type eventQueue struct {
	// isPatient delays throttling until the queue is half full. A C program with one thread often sends many messages
	// before it reads any.
	isPatient bool
	fresh     bool // the reader was not woken since the last push; guarded by the engine's lock
	mu        sync.Mutex
	events    []messaging.Event // guarded by mu
	bytes     int               // guarded by mu
	err       error             // guarded by mu; the reason why the queue was closed
	signal    chan struct{}     // wakes the reader; capacity 1
	drained   chan struct{}     // signals that the queue is back below the throttling limits; capacity 1
	// taken is closed when the reader takes its next batch. It is nil unless a sender has asked for it, and is guarded by mu.
	taken chan struct{}
}

func newEventQueue() *eventQueue {
	return &eventQueue{signal: make(chan struct{}, 1), drained: make(chan struct{}, 1)}
}

func sizeOf(ev messaging.Event) int {
	switch ev := ev.(type) {
	case *messaging.Message:
		return len(ev.Body) + eventOverhead
	case *cpg.Packed: // count the size after decompression
		return compress.Size(ev.Body) + eventOverhead
	case *GroupChange:
		return sizeOf(ev.ConfigChange)
	case *queuedView:
		return eventOverhead * (1 + len(ev.view.Nodes))
	case *messaging.ConfigChange:
		return eventOverhead * (1 + len(ev.Members) + len(ev.Joined) + len(ev.Left))
	}
	return eventOverhead
}

// push adds an event without waking the reader. If the queue overflows, push closes it
// with ErrCutOff and returns false.
func (q *eventQueue) push(ev messaging.Event) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err != nil {
		return true
	}
	size := sizeOf(ev)
	if len(q.events) >= maxQueuedEvents || len(q.events) > 0 && q.bytes+size > maxQueuedBytes {
		q.endLocked(messaging.ErrCutOff)
		return false
	}
	if len(q.events) >= longQueue {
		ev = detachBody(ev)
	}
	q.events = append(q.events, ev)
	q.bytes += size
	return true
}

// detachBody copies a small message, so that its body no longer keeps a larger
// buffer in memory.
func detachBody(ev messaging.Event) messaging.Event {
	switch m := ev.(type) {
	case *messaging.Message:
		if len(m.Body) <= maxCopiedBody {
			return cloneMessage(m)
		}
	case *cpg.Packed:
		if len(m.Body) <= maxCopiedBody {
			return &cpg.Packed{Message: cloneMessage(m.Message)}
		}
	}
	return ev
}

func cloneMessage(m *messaging.Message) *messaging.Message {
	clone := *m
	clone.Body = bytes.Clone(m.Body)
	return &clone
}

// wake signals the reader that events were added.
func (q *eventQueue) wake() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.wakeLocked()
}

func (q *eventQueue) end(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.endLocked(err)
}

func (q *eventQueue) endLocked(err error) {
	if q.err == nil {
		q.err, q.events, q.bytes = err, nil, 0
		q.wakeLocked()
		q.signalDrainedLocked()
	}
}

func (q *eventQueue) wakeLocked() {
	select {
	case q.signal <- struct{}{}:
	default:
	}
}

// nextBatch waits until the queue has an event, and then returns a batch of the oldest events. The
// batch ends once it has count events or has reached size bytes, so its last event may take it past
// that size.
func (q *eventQueue) nextBatch(ctx context.Context, count, size int) ([]messaging.Event, error) {
	for {
		q.mu.Lock()
		if q.err != nil {
			err := q.err
			q.wakeLocked() // so that the next call does not block
			q.mu.Unlock()
			return nil, err
		}
		if len(q.events) > 0 {
			out := q.takeLocked(count, size)
			q.mu.Unlock()
			return out, nil
		}
		q.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-q.signal:
		}
	}
}

func (q *eventQueue) takeLocked(count, size int) []messaging.Event {
	n, bytes := 0, 0
	for n < len(q.events) && n < count && (n == 0 || bytes < size) {
		bytes += sizeOf(q.events[n])
		n++
	}
	out := slices.Clone(q.events[:n])
	clear(q.events[:n])
	crowded := q.isBackloggedLocked()
	q.events = q.events[n:]
	q.bytes -= bytes
	if q.taken != nil {
		close(q.taken)
		q.taken = nil
	}
	if crowded && !q.isBackloggedLocked() {
		q.signalDrainedLocked()
	}
	if len(q.events) == 0 {
		q.events = nil
	} else {
		q.wakeLocked()
	}
	return out
}

// nextRead returns a channel that is closed when the reader takes its next batch. It returns nil if the queue is below
// the pacing limits, or if an earlier call has already returned that channel.
func (q *eventQueue) nextRead() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.taken != nil || len(q.events) <= longQueue && q.bytes <= paceBytes {
		return nil
	}
	q.taken = make(chan struct{})
	return q.taken
}

func (q *eventQueue) isBackloggedLocked() bool {
	if q.isPatient {
		return len(q.events) > maxQueuedEvents/2 || q.bytes > maxQueuedBytes/2
	}
	return len(q.events) > throttleEvents || q.bytes > throttleBytes
}

func (q *eventQueue) signalDrainedLocked() {
	select {
	case q.drained <- struct{}{}:
	default:
	}
}

func (q *eventQueue) isBacklogged() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.isBackloggedLocked()
}

// len returns the number of queued events.
func (q *eventQueue) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.events)
}

// closeReason returns the reason why the queue was closed, or nil if it is open.
func (q *eventQueue) closeReason() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.err
}
