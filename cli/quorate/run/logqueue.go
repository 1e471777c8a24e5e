// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package run

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	// maxQueuedLog is the maximum number of bytes of log output that are queued while the
	// supervisor's output is blocked.
	maxQueuedLog = 16 << 20
	// flushTimeout is how long an exiting supervisor waits for the queued log output to be
	// written.
	flushTimeout = 2 * time.Second
)

// A logQueue forwards log lines to a writer without ever blocking the caller. If the queue is full, it drops lines and
// later reports how many it dropped. The queue is needed because the program that reads the supervisor's output might
// hang. The daemons would then stall, and the node would be fenced.
type logQueue struct {
	w io.Writer

	mu      sync.Mutex
	text    []byte        // guarded by mu
	dropped int           // guarded by mu
	done    chan struct{} // guarded by mu; closed when the queue becomes empty, and nil while the queue is empty
}

// Write implements io.Writer.
func (q *logQueue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.text)+len(line) > maxQueuedLog {
		q.dropped++
	} else {
		q.text = append(q.text, line...)
	}
	if q.done == nil {
		q.done = make(chan struct{})
		go func() {
			for text := q.take(); text != nil; text = q.take() {
				_, _ = q.w.Write(text)
			}
		}()
	}
	return len(line), nil
}

// take empties the queue and returns the queued text. If the queue was already empty, take
// returns nil, and the goroutine that called it must exit.
func (q *logQueue) take() []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	text := q.text
	if q.dropped > 0 {
		text = fmt.Appendf(text, "%d log lines were dropped because nothing was reading the output\n", q.dropped)
	}
	q.text, q.dropped = nil, 0
	if text == nil {
		close(q.done)
		q.done = nil
	}
	return text
}

// flush waits until the queue is empty, for at most [flushTimeout].
func (q *logQueue) flush(ctx context.Context) {
	q.mu.Lock()
	done := q.done
	q.mu.Unlock()
	if done == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
