// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
)

func TestNodeWithLockspacesEndsItsSelfFencingOnlyWithQuorum(t *testing.T) {
	for _, c := range []struct{ holdsLocks, quorate, want bool }{{false, false, true}, {true, true, true}, {true, false, false}} {
		synctest.Test(t, func(t *testing.T) {
			var isDisarmed, keepsSlot bool
			e := New(Config{
				Core:       view.DefaultConfig(1, "node1", func() string { return "id" }),
				Bus:        fixedQuorum{quorate: c.quorate},
				Exec:       idleExecutor{},
				Clock:      clock.Runtime(),
				Log:        slog.New(slog.DiscardHandler),
				Feed:       func(context.Context, time.Duration) (string, error) { isDisarmed = true; return "", nil },
				Vouch:      func(_ context.Context, s lrmd.Standing) (string, error) { keepsSlot = !s.Detached; return "", nil },
				HoldsLocks: func() bool { return c.holdsLocks },
			})
			if e.feed(step.Feed{DecidedAt: e.cfg.Clock.Now()}); isDisarmed != c.want {
				t.Errorf("%+v: disarmed while running = %t", c, isDisarmed)
			}
			isDisarmed = false
			if e.disarm(); isDisarmed != c.want {
				t.Errorf("%+v: disarmed on exit = %t", c, isDisarmed)
			}
			e.vouching.watched = true
			if e.releaseSBDWatcher(false); keepsSlot != c.want {
				t.Errorf("%+v: keeps the unwatched SBD slot = %t", c, keepsSlot)
			}
		})
	}
}
