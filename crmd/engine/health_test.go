// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

func TestHealthTellsBusyLoopFromHungLoop(t *testing.T) {
	const timeout = 3 * time.Second
	for _, c := range []struct {
		name   string
		events int
		each   time.Duration
		want   error
	}{
		{"backlog", 1000, timeout / 100, nil},
		{"hang", 1, 2 * timeout, context.DeadlineExceeded},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newTestCluster(t)
				defer l.close()
				l.waitUntil("cluster", l.idle)
				e := l.nodes[0].eng
				for range c.events {
					e.postLater(func() step.Event {
						<-time.After(c.each)
						return nil
					})
				}
				synctest.Wait()
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				if err := e.Health(ctx); !errors.Is(err, c.want) {
					t.Errorf("Health returned %v, want %v", err, c.want)
				}
			})
		})
	}
}
