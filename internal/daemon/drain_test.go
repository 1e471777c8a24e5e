// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"flag"
	"log/slog"
	"os"
	"testing"

	"github.com/quorate/quorate/internal/clock"
)

func TestDaemonKeepsRunningUntilNodeIsDrained(t *testing.T) {
	waits := make(chan string, 1000)
	env := &Env{
		Paths: Paths{Root: t.TempDir()}, Log: slog.New(slog.DiscardHandler), Clock: clock.Boottime(),
		Stopping: func(why string) { waits <- why },
	}
	if err := os.MkdirAll(env.Paths.RunDir(), 0o755); err != nil {
		t.Fatal(err)
	}
	body := OutlastingDrain(func(*flag.FlagSet) func(context.Context, *Env) error {
		return func(ctx context.Context, _ *Env) error { <-ctx.Done(); return nil }
	})(nil)
	signaled, signal := context.WithCancel(t.Context())
	signal()

	endDrain := env.BeginDrain()
	stopped := make(chan error)
	go func() { stopped <- body(signaled, env) }()
	for range 2 {
		select {
		case <-waits:
		case <-stopped:
			t.Fatal("the daemon has stopped during the drain")
		}
	}
	endDrain()
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}
