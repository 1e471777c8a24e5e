// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/messaging"
)

// This test checks that a slow reader's queued messages do not keep their packet buffers in memory.
func TestQueuedMessagesDoNotPinPacketBuffers(t *testing.T) {
	q := newEventQueue()
	var batches [][]byte
	for range 3 * longQueue {
		batch := bytes.Repeat([]byte{'.'}, 100)
		batches = append(batches, batch)
		if !q.push(&messaging.Message{Body: batch[40:50]}) {
			t.Fatal("the queue is full")
		}
	}
	for _, b := range batches {
		clear(b) // this would corrupt a body that still points into b
	}
	kept := 0
	evs, err := q.nextBatch(t.Context(), len(batches), 1<<30)
	for _, ev := range evs {
		if m, ok := ev.(*messaging.Message); !ok || m.Body[0] == 0 {
			kept++
		}
	}
	if err != nil || len(evs) != len(batches) || kept > longQueue {
		t.Errorf("%d of %d events still point into their batches, %v", kept, len(evs), err)
	}
}

// This test checks that adding events to a queue does not wake the queue's reader. The engine wakes the reader at
// the end of a processing step, and the reader must then get all events in one batch.
func TestQueueWakesReaderOncePerBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newEventQueue()
		got := make(chan int, 10)
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			for {
				evs, err := q.nextBatch(ctx, 100, 1<<20)
				if err != nil {
					return
				}
				got <- len(evs)
			}
		}()
		synctest.Wait()
		for range 5 {
			q.push(&messaging.Message{Body: []byte("x")})
		}
		synctest.Wait()
		if len(got) != 0 {
			t.Error("the reader got events before it was woken")
		}
		q.wake()
		synctest.Wait()
		if n := <-got; n != 5 {
			t.Errorf("the reader got %d events in one batch", n)
		}
		cancel()
		synctest.Wait()
	})
}
