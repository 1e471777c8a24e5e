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
	"github.com/quorate/quorate/messaging"
)

// A fixedQuorum is a messaging daemon whose quorum never changes.
type fixedQuorum struct {
	messaging.Bus
	quorate bool
}

func (b fixedQuorum) Status(context.Context) (messaging.Status, error) {
	return messaging.Status{View: messaging.QuorumView{Quorate: b.quorate}}, nil
}

func TestIdleNodeWithLockspacesFeedsItsWatchdogOnlyWithQuorum(t *testing.T) {
	for _, c := range []struct{ holdsLocks, quorate, want bool }{{false, false, true}, {true, true, true}, {true, false, false}} {
		synctest.Test(t, func(t *testing.T) {
			fed := false
			e := New(Config{
				Core:       view.DefaultConfig(1, "node1", func() string { return "id" }),
				Bus:        fixedQuorum{quorate: c.quorate},
				Exec:       idleExecutor{},
				Clock:      clock.Runtime(),
				Log:        slog.New(slog.DiscardHandler),
				Feed:       func(context.Context, time.Duration) (string, error) { fed = true; return "", nil },
				HoldsLocks: func() bool { return c.holdsLocks },
			})
			if e.feed(step.Feed{Timeout: time.Second, DecidedAt: e.cfg.Clock.Now()}); fed != c.want {
				t.Errorf("%+v: fed = %t", c, fed)
			}
		})
	}
}
