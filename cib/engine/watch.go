// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/replica"
	"github.com/quorate/quorate/internal/clock"
)

// maxWatchBytes is the maximum total size of the changes queued for one watch.
const maxWatchBytes = 128 << 20

// watchers is the set of active watches.
type watchers struct {
	clk     clock.Clock
	mu      sync.Mutex
	list    map[*watcher]struct{} // guarded by mu
	closed  error                 // guarded by mu
	patches patch.Series          // guarded by mu
	history changeHistory         // guarded by mu
}

// queuedChange holds a change, together with the sequence number of the resulting
// document.
type queuedChange struct {
	cib.Change
	seq    uint64
	aclsOn bool // ACLs are enabled in that document
}

func (q *queuedChange) size() int { return len(q.Patchset) + len(q.Snapshot) }

// A watcher queues the changes that one client has not read yet.
type watcher struct {
	all    *watchers
	mu     sync.Mutex
	queue  []queuedChange // guarded by mu
	bytes  int            // guarded by mu
	broken error          // guarded by mu; returned once the queue is empty
	more   chan struct{}
	pace   rateLimiter // guarded by mu
}

func (ws *watchers) addLocked(first ...queuedChange) *watcher {
	w := &watcher{all: ws, queue: first, more: make(chan struct{}, 1)}
	for _, ch := range first {
		w.bytes += ch.size()
	}
	if ws.list == nil {
		ws.list = map[*watcher]struct{}{}
	}
	w.broken = ws.closed
	ws.list[w] = struct{}{}
	return w
}

func (ws *watchers) count() int {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return len(ws.list)
}

func (ws *watchers) close(err error) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.closed = err
	for w := range ws.list {
		w.stop(err)
	}
}

// publish queues a change for every watch. It never blocks.
func (ws *watchers) publish(p *replica.Publish, seq uint64, limit int) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if !ws.history.isRecording() {
		return
	}
	ch := queuedChange{cib.Change{Version: operation.VersionOf(p.New), Client: p.Client}, seq, acl.Enabled(p.New)}
	if p.Whole {
		ch.Snapshot = document.Format(p.New)
	} else {
		ch.Patchset = ws.patches.Format(p.Old, p.New)
	}
	ch.Line = ws.history.add(ch)
	for w := range ws.list {
		w.put(ch, limit)
	}
}

func (w *watcher) put(ch queuedChange, limit int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.broken != nil:
		return
	case len(w.queue) >= limit || w.bytes > maxWatchBytes:
		w.broken = cib.ErrCutOff
		w.queue, w.bytes = nil, 0
	default:
		w.queue = append(w.queue, ch)
		w.bytes += ch.size()
	}
	w.wake()
}

func (w *watcher) wake() {
	select {
	case w.more <- struct{}{}:
	default:
	}
}

func (w *watcher) stop(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.broken == nil {
		w.broken = err
	}
	w.wake()
}

// Next implements cib.Watch.
func (w *watcher) Next(ctx context.Context) (cib.Change, error) {
	ch, err := w.next(ctx)
	return ch.Change, err
}

func (w *watcher) next(ctx context.Context) (queuedChange, error) {
	for {
		w.mu.Lock()
		if len(w.queue) > 0 {
			ch := w.queue[0]
			w.queue = w.queue[1:]
			w.bytes -= ch.size()
			w.mu.Unlock()
			return ch, nil
		}
		select {
		case <-w.more: // drop a wakeup for changes that were already read
		default:
		}
		err, pause := w.broken, w.pace.reserve(w.all.clk.Now(), paceStep)
		w.mu.Unlock()
		if err != nil {
			return queuedChange{}, err
		}
		sleepOrWake(ctx, w.all.clk, pause, nil)
		select {
		case <-w.more:
		case <-ctx.Done():
			return queuedChange{}, ctx.Err()
		}
	}
}

// Close implements cib.Watch.
func (w *watcher) Close() error {
	w.all.mu.Lock()
	delete(w.all.list, w)
	w.all.mu.Unlock()
	w.stop(cib.ErrClosed)
	return nil
}
