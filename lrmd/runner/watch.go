// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"context"
	"sync"

	"github.com/quorate/quorate/lrmd"
)

// A watch is the bounded queue of results for one watcher.
type watch struct {
	e       *Executor
	snap    lrmd.Snapshot
	results chan lrmd.Result
	once    sync.Once
	err     error // why the watch ended; set before results is closed
}

// Snapshot implements [lrmd.Watch].
func (w *watch) Snapshot() lrmd.Snapshot { return w.snap }

// Next implements [lrmd.Watch].
func (w *watch) Next(ctx context.Context) (lrmd.Result, error) {
	select {
	case r, ok := <-w.results:
		if !ok {
			return lrmd.Result{}, w.err
		}
		return r, nil
	case <-ctx.Done():
		return lrmd.Result{}, ctx.Err()
	}
}

// Close implements [lrmd.Watch].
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

// offer queues a result, or ends the watch and returns false if the queue is full. It
// must be called on the event loop.
func (w *watch) offer(r lrmd.Result) bool {
	select {
	case w.results <- r:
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
		close(w.results)
	})
}
