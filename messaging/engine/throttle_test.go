// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

// This test checks that a member that sends faster than it reads is throttled instead of being disconnected. If
// the member does not read at all, each call to Multicast must be delayed but must not block forever.
func TestFastSenderIsThrottledInsteadOfDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 1)
		l.StartAll()
		defer l.StopAll()
		l.Await(1, true, 1)
		g, err := l.Nodes[1].Bus.Join(t.Context(), "crowd")
		if err != nil {
			t.Fatal(err)
		}
		const messages = 150_000 // more than a queue can hold
		go func() {
			for range messages {
				if err := g.Multicast(t.Context(), []byte("x")); err != nil {
					t.Error(err)
					return
				}
			}
		}()
		for n := 0; n < messages; {
			ev, err := g.Next(t.Context())
			if err != nil {
				t.Fatalf("after %d messages: %v", n, err)
			}
			if _, ok := ev.(*messaging.Message); ok {
				if n++; n%1000 == 0 {
					time.Sleep(10 * time.Millisecond) // simulated time
				}
			}
		}
		// The member has stopped reading. Once its event queue and the ring's send queue have filled up, each call
		// to Multicast must wait.
		start := time.Now()
		for range 6000 {
			if err := g.Multicast(t.Context(), []byte("x")); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(start); took < 250*time.Second || took > 420*time.Second {
			t.Errorf("6000 messages that nobody read took %v", took)
		}
	})
}
