// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/cpg"
	"github.com/quorate/quorate/messaging/engine"
)

// This test checks that the queue of client requests on a node is bounded while the ring is synchronizing. All
// clients of the node share one limit.
func TestRequestQueueIsBoundedDuringSynchronization(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := conformance.NewLab(t, 1)
		l.Tune = func(c *engine.Config) { c.Name = strings.Repeat("x", cpg.MaxExtra) } // the first synchronization never completes
		l.Start(1)
		defer l.StopAll()
		time.Sleep(time.Second) // simulated time
		bus := l.Nodes[1].Bus
		send := func(size int) error {
			g, err := bus.Join(t.Context(), "g")
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return g.Multicast(ctx, make([]byte, size))
		}
		for i, want := range []error{nil, nil, context.DeadlineExceeded} {
			if err := send(messaging.MaxMessage); !errors.Is(err, want) {
				t.Errorf("message %d of the largest size: %v, want %v", i+1, err, want)
			}
		}
		joins := 3
		for ; joins <= cpg.MaxLocal; joins++ {
			g, err := bus.Join(t.Context(), "g")
			if err != nil {
				break
			}
			if err := g.Leave(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if joins != cpg.MaxLocal {
			t.Errorf("%d joins wait, want %d", joins, cpg.MaxLocal)
		}
	})
}

// This test checks that a member is excluded if its sync message cannot be decoded. The faulty member must not
// delay the other members for longer than a dead member would. The faulty member must lose quorum, and must rejoin
// once it sends a valid sync message.
func TestMemberWithInvalidSyncMessageIsExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var text bytes.Buffer
		l := conformance.NewLab(t, 3)
		l.Log = slog.New(slog.NewTextHandler(&lockedWriter{mu: &mu, w: &text}, nil))
		broken := true
		l.Tune = func(c *engine.Config) {
			if c.Self == 3 && broken {
				c.Name = strings.Repeat("x", cpg.MaxExtra) // its sync message cannot be decoded
			}
		}
		l.Start(1)
		l.Start(2)
		l.Await(1, true, 1, 2)
		g, err := l.Nodes[1].Bus.Join(t.Context(), "g")
		if err != nil {
			t.Fatal(err)
		}
		conformance.Read(t, g, func(ev messaging.Event) bool { return conformance.Members(ev) == 1 })
		l.Start(3)
		defer l.StopAll()
		for range 60 {
			time.Sleep(time.Second) // simulated time
			began := time.Now()
			if err := g.Multicast(t.Context(), []byte("x")); err != nil {
				t.Fatal(err)
			}
			conformance.Read(t, g, func(ev messaging.Event) bool { _, ok := ev.(*messaging.Message); return ok })
			if took := time.Since(began); took > 500*time.Millisecond {
				t.Errorf("a message took %v", took)
			}
		}
		l.Await(1, true, 1, 2)
		w, err := l.Nodes[3].Bus.WatchQuorum(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if v, err := w.Next(t.Context()); err != nil || v.Quorate {
			t.Errorf("node 3 has %+v, %v", v, err)
		}
		mu.Lock()
		if n := strings.Count(text.String(), `msg="rejected a member's sync message`); n < 2 || n > 3 ||
			!strings.Contains(text.String(), "node=3 reason=\"cpg: malformed message") {
			t.Errorf("the log mentions it %d times:\n%s", n, text.String())
		}
		mu.Unlock()
		l.Stop(3)
		broken = false
		l.Start(3)
		t.Logf("back after %v", l.Await(3, true, 1, 2, 3))
	})
}
