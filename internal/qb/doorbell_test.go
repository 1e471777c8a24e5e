// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"context"
	"testing"
	"time"
)

func TestCoalescerPausesOnlyWhilePausesCollectRequests(t *testing.T) {
	const wakeups = 10_000
	for _, tt := range []struct {
		name               string
		gap                time.Duration
		arrived, collected int
		least, most        int // the number of pauses
	}{
		{name: "stream", gap: coalescePause, arrived: 1, collected: 50, least: wakeups - 1, most: wakeups},
		{name: "client waits for each answer", gap: coalescePause, arrived: 1, least: wakeups / (maxSkipped + 1), most: 20},
		{name: "client sends pairs", gap: coalescePause, arrived: 1, collected: 1, least: wakeups / (maxSkipped + 1), most: 20},
		{name: "occasional requests", gap: 2 * streamGap, arrived: 1, collected: 50},
		{name: "daemon is already behind", gap: coalescePause, arrived: fullBatch, collected: 50},
	} {
		var c coalescer
		now, pauses := time.Unix(1, 0), 0
		for range wakeups {
			now = now.Add(tt.gap)
			if c.shouldPause(now, tt.arrived) {
				c.collected(tt.collected)
				pauses++
			}
		}
		if pauses < tt.least || pauses > tt.most {
			t.Errorf("%s: %d pauses in %d wakeups, want %d to %d", tt.name, pauses, wakeups, tt.least, tt.most)
		}
	}
}

// Each event fills the ring, so a server that relied on its timer would need recheckInterval for each of them.
func TestReadingAnEventWakesTheWaitingSender(t *testing.T) {
	const events = 400
	s, _ := startServer(t, func(s *Server) {
		s.Handle = func(ctx context.Context, c *Conn) error {
			for range events {
				if err := c.Send(ctx, NewMessage(1, testSize, 0)); err != nil {
					return err
				}
			}
			return echo(ctx, c)
		}
	})
	c := dial(t, s)
	began := time.Now()
	for range events {
		if _, err := c.Event(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if took, limit := time.Since(began), events*recheckInterval/2; took > limit {
		t.Errorf("%d events took %v, want at most %v", events, took, limit)
	}
}
