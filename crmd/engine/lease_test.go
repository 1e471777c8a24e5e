// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that the stored watchdog lease is not updated after a failed attempt to feed the watchdog. A
// restarted controller uses the stored lease to tell whether the watchdog is armed.
func TestLeaseIsSavedOnlyIfTheWatchdogWasFed(t *testing.T) {
	for _, err := range []error{nil, os.ErrNotExist} {
		synctest.Test(t, func(t *testing.T) {
			stored := false
			e := New(Config{
				Core:      view.DefaultConfig(1, "node1", func() string { return "id" }),
				Exec:      idleExecutor{},
				Clock:     clock.Runtime(),
				Log:       slog.New(slog.DiscardHandler),
				Feed:      func(context.Context, time.Duration) (string, error) { return "", err },
				KeepLease: func(step.Lease) { stored = true },
			})
			if e.feed(step.Feed{Timeout: time.Second, DecidedAt: e.cfg.Clock.Now()}); stored != (err == nil) {
				t.Errorf("the feed returned %v; the lease was stored: %t", err, stored)
			}
		})
	}
}
