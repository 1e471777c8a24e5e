// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/quorate/quorate/messaging"
)

// queueLen limits the number of events that are waiting for the engine's lock.
const queueLen = 4096

// An engineLock guards the engine's state. If the engine is idle, the goroutine that produces an event takes the lock
// and handles the event itself, which saves a goroutine switch per packet. If the engine is busy, the event is queued
// for the goroutine that runs [Engine.Run]. Either way, events are handled one at a time, and events from the same
// source stay in order.
type engineLock struct {
	free    chan struct{} // a semaphore: receive to lock, send to unlock
	waiting atomic.Int64  // number of events that were enqueued and are not fully handled
	in      chan any
	failed  chan struct{} // wakes Engine.Run after a fatal error in another goroutine
	open    bool          // Run is accepting events; guarded by the engine's lock
}

func newEngineLock() engineLock {
	return engineLock{free: make(chan struct{}, 1), in: make(chan any, queueLen), failed: make(chan struct{}, 1)}
}

// The post method handles an event now, or adds the event to a queue. It blocks while the queue is full, so the caller
// must not hold a lock that the engine needs.
func (e *Engine) post(ev any) {
	if !e.tryHandleInline(ev) {
		_ = e.enqueue(context.Background(), ev)
	}
}

// tryHandleInline handles an event in the caller's goroutine if the engine's lock is free, and
// reports whether it handled the event.
func (e *Engine) tryHandleInline(ev any) bool {
	t := &e.lock
	if t.waiting.Load() > 0 {
		return false
	}
	select {
	case <-t.free:
	default:
		return false
	}
	defer t.release()
	if !t.open {
		return false
	}
	defer e.dumpOnPanic()
	e.handle(ev)
	if e.fatalErr != nil {
		t.open = false
		t.failed <- struct{}{} // cannot block, because the engine fails only once
	}
	return true
}

// The acquire method waits for the engine's lock and takes it.
func (t *engineLock) acquire() { <-t.free }
func (t *engineLock) release() { t.free <- struct{}{} }

// enqueue passes an event to Run's goroutine.
func (e *Engine) enqueue(ctx context.Context, ev any) error {
	e.lock.waiting.Add(1)
	select {
	case e.lock.in <- ev:
		return nil
	case <-e.done:
		e.lock.waiting.Add(-1)
		return messaging.ErrClosed
	case <-ctx.Done():
		e.lock.waiting.Add(-1)
		return ctx.Err()
	}
}

// serve handles events until ctx is canceled or the engine fails. The caller must hold the
// engine's lock, and holds it again when serve returns, so that no event can interfere with
// startup or shutdown. In between, serve releases the lock while it waits for events.
func (e *Engine) serve(ctx context.Context) {
	t := &e.lock
	t.open = true
	t.release()
	for {
		select {
		case <-ctx.Done():
			t.acquire()
			t.open = false
			return
		case <-t.failed:
			t.acquire()
			return
		case ev := <-t.in:
			t.acquire()
			e.handle(ev)
			t.waiting.Add(-1)
			if e.fatalErr != nil {
				t.open = false
				return
			}
			t.release()
		}
	}
}

// The call method runs f while holding the engine's lock, and waits for f to finish.
func (e *Engine) call(ctx context.Context, f func()) error {
	if e.tryHandleInline(f) {
		return nil
	}
	ran := make(chan struct{})
	if err := e.enqueue(ctx, func() { f(); close(ran) }); err != nil {
		return err
	}
	select {
	case <-ran:
		return nil
	case <-e.done:
		return messaging.ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Healthy checks that the engine is responsive. It submits an empty event, and waits until the engine has handled
// that event. The systemd watchdog uses this check.
func (e *Engine) Healthy(ctx context.Context) error {
	return e.call(ctx, func() {})
}

// dumpOnPanic writes a flight recording if an event handler panics in a goroutine other than the one that called Run.
// It then panics again with the same value.
func (e *Engine) dumpOnPanic() {
	if p := recover(); p != nil {
		e.dump(fmt.Sprintf("panic: %v", p), false)
		panic(p)
	}
}
