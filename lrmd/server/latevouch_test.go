// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd/reset"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// This test checks that an expired health report does not make the executor leave the watchdog armed. The
// controller first reports that the node is healthy, and then that the node has left the cluster. Next, the
// executor handles an older health report whose deadline has passed, as can happen if the executor was paused.
// When the executor stops, it must still disarm the watchdog.
func TestWatchdogIsDisarmedOnExitDespiteAnExpiredHealthReport(t *testing.T) {
	for name, hasExpiredReport := range map[string]bool{"control": false, "expired report": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				must := func(err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				tree := paths.Tree{Root: t.TempDir()}
				disk := tree.Abs("/disk")
				must(os.Mkdir(tree.Abs("/run"), 0o700))
				must(os.WriteFile(disk, make([]byte, 1<<20), 0o600))
				must(disks.Create(disk, sbd.DefaultTimeouts(), false))
				var armed time.Duration
				guard := &reset.Guard{
					Paths: tree, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler),
					Watchdog: func(timeout time.Duration) (string, error) {
						armed = timeout
						return "fake", nil
					},
					End: func(sbd.Message) error { return nil },
				}
				stop, err := guard.Watch(t.Context(), sbd.Variables{"SBD_DEVICE": disk, "SBD_OPTS": "-n one"}, func(string) {})
				must(err)
				var s service
				s.power.Vouch = guard.Vouch
				requests := []*lrmdv1.VouchRequest{{Sound: true}, {Left: true, Detached: true}}
				if hasExpiredReport {
					requests = append(requests, &lrmdv1.VouchRequest{Sound: true, Deadline: durationpb.New(time.Nanosecond)})
				}
				for _, req := range requests {
					_, _ = s.Vouch(t.Context(), req) // The executor may refuse the expired report.
				}
				if stop(); armed != 0 {
					t.Errorf("the executor has stopped and left the watchdog armed with %v", armed)
				}
			})
		})
	}
}
