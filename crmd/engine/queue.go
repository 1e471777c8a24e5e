// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"sync"
)

// A queue is a bounded FIFO queue that carries work from the main loop to one worker. It
// never blocks the main loop.
type queue[T any] struct {
	mu   sync.Mutex
	list []T           // guarded by mu
	wake chan struct{} // signaled when an item is added
}

func newQueue[T any]() *queue[T] { return &queue[T]{wake: make(chan struct{}, 1)} }

// push appends an item. It returns false if the queue is full.
func (q *queue[T]) push(x T) bool {
	q.mu.Lock()
	ok := len(q.list) < maxQueued
	if ok {
		q.list = append(q.list, x)
	}
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default:
	}
	return ok
}

// pop removes the first item, waiting for one if necessary. The result ok is false if ctx is done first.
func (q *queue[T]) pop(ctx context.Context) (x T, ok bool) {
	for {
		q.mu.Lock()
		if len(q.list) > 0 {
			x = q.list[0]
			q.list = q.list[1:]
			q.mu.Unlock()
			return x, true
		}
		q.mu.Unlock()
		select {
		case <-ctx.Done():
			return x, false
		case <-q.wake:
		}
	}
}

// edit replaces the queued items with the result of a function, which must not add any.
func (q *queue[T]) edit(change func([]T) []T) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.list = change(q.list)
}

func (q *queue[T]) isEmpty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.list) == 0
}

// clear discards all queued items.
func (q *queue[T]) clear() {
	q.mu.Lock()
	q.list = nil
	q.mu.Unlock()
}

// A keyedRunner runs jobs in the background. Jobs with the same key run in order, and jobs with
// different keys run concurrently.
type keyedRunner struct {
	mu   sync.Mutex
	jobs map[string][]func() // guarded by mu; a key is present while a goroutine runs its jobs
	n    int                 // guarded by mu
}

func newKeyedRunner() *keyedRunner { return &keyedRunner{jobs: map[string][]func(){}} }

func (k *keyedRunner) push(e *Engine, key string, job func()) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.n >= maxQueued {
		return false
	}
	k.n++
	list, served := k.jobs[key]
	k.jobs[key] = append(list, job)
	if !served {
		e.wg.Go(func() { k.serve(key) })
	}
	return true
}

func (k *keyedRunner) serve(key string) {
	for {
		k.mu.Lock()
		list := k.jobs[key]
		if len(list) == 0 {
			delete(k.jobs, key)
			k.mu.Unlock()
			return
		}
		job := list[0]
		k.jobs[key] = list[1:]
		k.n--
		k.mu.Unlock()
		job()
	}
}
