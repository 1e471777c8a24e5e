// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

func TestSessionWaitsBrieflyForItsReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Session{bus: &Bus{e: &Engine{cfg: Config{Clock: clock.Runtime()}}}, queue: newEventQueue()}
		fill := func(n int) {
			for range n {
				s.queue.push(&messaging.Message{Body: make([]byte, paceBytes/2+1)})
			}
		}
		read := func() {
			if _, err := s.queue.nextBatch(t.Context(), 1, 0); err != nil {
				t.Error(err)
			}
		}
		check := func(situation string, want time.Duration) {
			t.Helper()
			began := time.Now()
			s.pace()
			if got := time.Since(began); got != want {
				t.Errorf("%s: the sender waited %v, want %v", situation, got, want)
			}
		}
		fill(1)
		check("the queue is short", 0)

		fill(2)
		time.AfterFunc(paceTimeout/4, read)
		time.AfterFunc(paceTimeout/2, read)
		check("the reader catches up in two batches", paceTimeout/2)

		fill(2)
		check("the reader has stopped", paceTimeout)
		check("the reader is known to have stopped", 0)
		read()
		check("the reader has taken one more batch", paceTimeout)
	})
}
