// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
)

// A gatedWriter is a writer that blocks until its channel is closed. It simulates the log socket when the systemd
// journal has stopped reading.
type gatedWriter chan struct{}

func (w gatedWriter) Write(p []byte) (int, error) {
	<-w
	return len(p), nil
}

// This test checks that the executor's timer resets the machine even if writing to the log blocks. The fake
// watchdog device never fires, so only that timer can reset the machine.
func TestBlockedLogDoesNotPreventReset(t *testing.T) {
	for title, blocks := range map[string]bool{"control": false, "blocked log": true} {
		t.Run(title, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				gate := make(gatedWriter)
				if blocks {
					defer close(gate)
				} else {
					close(gate)
				}
				var wasReset atomic.Bool
				g := &Guard{
					Paths: paths.Tree{Root: t.TempDir()}, Clock: clock.Runtime(), Log: slog.New(slog.NewTextHandler(gate, nil)),
					Watchdog: func(time.Duration) (string, error) { return "fake", nil },
					End:      func(sbd.Message) error { wasReset.Store(true); return nil },
				}
				if _, err := g.Feed(5 * time.Second); err != nil {
					t.Fatal(err)
				}
				if <-time.After(time.Minute); !wasReset.Load() {
					t.Error("the machine still runs a minute after the last feed")
				}
			})
		})
	}
}
