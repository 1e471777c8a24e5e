// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"sync"

	"github.com/quorate/quorate/lrmd"
)

// A watch is the bounded queue of events for one watcher.
type watch struct {
	e          *Executor
	snap       lrmd.Snapshot
	events     chan lrmd.Event
	wantsHolds bool
	once       sync.Once
	err        error // why the watch ended; set before events is closed
}

// Snapshot implements [lrmd.HoldWatch].
func (w *watch) Snapshot() lrmd.Snapshot { return w.snap }

// Next implements [lrmd.HoldWatch].
func (w *watch) Next(ctx context.Context) (lrmd.Event, error) {
	select {
	case ev, ok := <-w.events:
		if !ok {
			return lrmd.Event{}, w.err
		}
		return ev, nil
	case <-ctx.Done():
		return lrmd.Event{}, ctx.Err()
	}
}

// Close implements [lrmd.HoldWatch].
func (w *watch) Close() error {
	err := w.e.runInLoop(context.Background(), func() {
		delete(w.e.watches, w)
		w.end(lrmd.ErrClosed)
	})
	if err != nil {
		return nil //nolint:nilerr // the watch already ended with the executor
	}
	return nil
}

// offer queues an event, or ends the watch and returns false if the queue is full. It
// must be called on the event loop.
func (w *watch) offer(ev lrmd.Event) bool {
	if ev.Update != nil && !w.wantsHolds {
		return true
	}
	select {
	case w.events <- ev:
		return true
	default:
		w.end(lrmd.ErrCutOff)
		return false
	}
}

// end ends the watch. It must be called on the event loop, which is the only sender on
// the channel.
func (w *watch) end(err error) {
	w.once.Do(func() {
		w.err = err
		close(w.events)
	})
}
