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

// This test checks the deadline of a report from the controller to the SBD watcher. The report tells the watcher
// whether the node may keep running without its SBD disks, so an outdated report could prevent a necessary reset. The
// deadline must therefore be based on the time of the controller's decision, not on the time of sending.
func TestDelayedSendingDoesNotExtendTheDeadlineOfAnSBDHealthReport(t *testing.T) {
	for age, want := range map[time.Duration]time.Duration{0: feedLimit, feedLimit / 4: feedLimit * 3 / 4, 2 * feedLimit: 0} {
		synctest.Test(t, func(t *testing.T) {
			var left time.Duration
			e := New(Config{
				Core:  view.DefaultConfig(1, "node1", func() string { return "id" }),
				Exec:  idleExecutor{},
				Clock: clock.Runtime(),
				Log:   slog.New(slog.DiscardHandler),
				Vouch: func(ctx context.Context, _ lrmd.Standing) (string, error) {
					deadline, _ := ctx.Deadline()
					left = time.Until(deadline)
					return "lrmd", nil
				},
			})
			if e.vouch(step.Vouch{DecidedAt: e.cfg.Clock.Now() - age}); left != want {
				t.Errorf("a report that is %v old is valid for %v, want %v", age, left, want)
			}
		})
	}
}
