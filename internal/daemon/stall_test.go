// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"log/slog"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/clock"
)

// A stall that makes one health check time out must not get the daemon killed, because a third of the watchdog interval
// is still left when that check fails.
func TestPingFollowsOneTimedOutHealthCheckInTime(t *testing.T) {
	for _, interval := range []time.Duration{15 * time.Second, 20 * time.Second, 30 * time.Second} {
		t.Run(interval.String(), func(t *testing.T) {
			t.Setenv("NOTIFY_SOCKET", "")
			t.Setenv("WATCHDOG_PID", "")
			t.Setenv("WATCHDOG_USEC", strconv.FormatInt(interval.Microseconds(), 10))
			e := &Env{Paths: Paths{Root: t.TempDir()}, Log: slog.New(slog.DiscardHandler)}
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				e.Clock = clock.Runtime()
				var checks []time.Duration // when each check began
				e.SetHealth(func(check context.Context) error {
					checks = append(checks, e.Clock.Now())
					switch len(checks) {
					case 2:
						<-check.Done()
						return check.Err()
					case 3:
						cancel()
					}
					return nil
				})
				e.pingWatchdog(ctx)
				if gap := checks[2] - checks[0]; gap >= interval {
					t.Errorf("no ping was sent for %v, want less than the watchdog interval of %v", gap, interval)
				}
			})
		})
	}
}
