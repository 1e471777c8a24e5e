// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync"
)

// queue passes items between goroutines without blocking the producer. It has no limit of its own; the
// producers limit how much they have in flight.
type queue[T any] struct {
	mu    sync.Mutex
	items []T // guarded by mu
	more  chan struct{}
}

func (q *queue[T]) init() { q.more = make(chan struct{}, 1) }

func (q *queue[T]) put(item T) {
	q.mu.Lock()
	q.items = append(q.items, item)
	q.mu.Unlock()
	select {
	case q.more <- struct{}{}:
	default:
	}
}

// putOrReplaceLast appends an item to the queue. If the queue already has the given maximum length, the
// new item replaces the last one instead.
func (q *queue[T]) putOrReplaceLast(item T, most int) {
	q.mu.Lock()
	q.items = q.items[:min(len(q.items), most-1)]
	q.mu.Unlock()
	q.put(item)
}

// drain empties the queue and returns its items, without waiting.
func (q *queue[T]) drain() []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	items := q.items
	q.items = nil
	return items
}

// take waits until the queue is not empty, then removes and returns all items.
func (q *queue[T]) take(ctx context.Context) ([]T, bool) {
	for {
		if items := q.drain(); len(items) > 0 {
			return items, true
		}
		select {
		case <-q.more:
		case <-ctx.Done():
			return nil, false
		}
	}
}

func (q *queue[T]) clear() {
	q.mu.Lock()
	q.items = nil
	q.mu.Unlock()
}
