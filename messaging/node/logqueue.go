// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

const (
	// maxQueuedLines limits the lines that wait for a slow log file. Further lines are dropped.
	maxQueuedLines = 4096
	// flushTimeout is how long closing a log file waits for the queued lines.
	flushTimeout = time.Second
)

// A logQueue writes lines to a file in the background. The ring's event loop writes to the log, so a hung file system
// would otherwise stall the ring and get the node evicted.
type logQueue struct {
	lines   chan string
	dropped atomic.Int64 // the number of dropped lines that the file does not mention yet
	closed  chan error   // receives the result of closing the file
}

func newLogQueue(file io.WriteCloser) *logQueue {
	q := &logQueue{lines: make(chan string, maxQueuedLines), closed: make(chan error, 1)}
	go func() {
		for line := range q.lines {
			_, _ = io.WriteString(file, line)
			if n := q.dropped.Swap(0); n > 0 {
				_, _ = fmt.Fprintf(file, "%d messages were dropped because writing to this file was too slow\n", n)
			}
		}
		q.closed <- file.Close()
	}()
	return q
}

// add queues a line. It never blocks.
func (q *logQueue) add(line string) {
	select {
	case q.lines <- line:
	default:
		q.dropped.Add(1)
	}
}

// close writes the queued lines and closes the file. The queue may be nil, and must not be used afterward.
func (q *logQueue) close() error {
	if q == nil {
		return nil
	}
	close(q.lines)
	select {
	case err := <-q.closed:
		return err
	case <-time.After(flushTimeout):
		return errors.New("node: the log file does not accept writes; check its file system")
	}
}
