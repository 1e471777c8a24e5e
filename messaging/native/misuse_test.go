// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/engine"
)

// deadConn returns a connection that has ended, so that every event fails with [qb.ErrClosed].
func (c *cluster) deadConn() *qb.Conn {
	c.t.Helper()
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel()
	var conn *qb.Conn
	s := &qb.Server{
		Service: c.prefixes[1] + "dead", Dir: c.t.TempDir(), Log: slog.New(slog.DiscardHandler), Policy: ipc.NewPolicy(),
		MaxMessage: func(int) int { return maxMessage },
		Handle: func(_ context.Context, accepted *qb.Conn) error {
			conn = accepted
			<-conn.Gone()
			cancel()
			return nil
		},
	}
	lis, err := qb.Listen(s.Service)
	if err != nil {
		c.t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { s.Serve(ctx, lis) })
	c.dial(c.t, 1, "dead").Close()
	serving.Wait()
	return conn
}

// The events of a disconnected client are discarded. Its own join can be among them, and messages can follow.
func TestEventsAfterAMissedJoinAreDiscarded(t *testing.T) {
	c := startCluster(t, 1, nil)
	other := c.dial(t, 1, "cpg")
	other.call(joinRequest("g", 10, 0), ok)
	other.expectEvents("members [1/10] left [] joined [1/10:1]")
	session, err := c.Nodes[1].Engine.Bus(20).OpenSession(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	if err := c.Nodes[1].Bus.SetCmap(t.Context(), cmap.Str("runtime.force_gather", "yes")); err != nil {
		t.Fatal(err)
	}
	other.expectEvents("ring [1]")
	if _, err := session.Join("g", 20); err != nil {
		t.Fatal(err)
	}
	other.expectEvents("members [1/10 1/20] left [] joined [1/20:1]")
	for range 2 {
		other.multicast(make([]byte, batchBytes))
		other.event()
	}
	g := &cpgClient{client: &client{Conn: c.deadConn(), server: &server{}, stats: &engine.Connection{}}, session: session}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // the session still returns the events that it has
	if err := g.sendEvents(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got the error %v, want context.Canceled", err)
	}
}

func TestStuckTrackerHoldsLimitedMemory(t *testing.T) {
	set := &trackSet{signal: make(chan struct{}, 1)}
	entry := messaging.CmapEntry{Key: "key", Type: "str", Value: strings.Repeat("x", maxValue)}
	fill := func(bytes int) error {
		for range bytes / maxValue {
			set.queue(messaging.CmapEntry{}, entry)
		}
		_, _, _, err := set.take()
		return err
	}
	for range 4 {
		if err := fill(32 << 20); err != nil {
			t.Fatalf("a client that keeps up got the error %v", err)
		}
	}
	if err := fill(128 << 20); !errors.Is(err, messaging.ErrCutOff) {
		t.Errorf("got the error %v, want ErrCutOff", err)
	}
}
