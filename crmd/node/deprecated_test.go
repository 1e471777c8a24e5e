// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"log/slog"
	"os"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/daemon"
)

func TestDeprecatedRunListensUntilItIsStopped(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	t.Chdir(t.TempDir()) // A relative root keeps the socket's path short.
	env := &daemon.Env{
		Paths:   daemon.Paths{Root: "node"},
		Log:     slog.New(slog.DiscardHandler),
		Metrics: prometheus.NewRegistry(),
		Clock:   clock.Boottime(),
	}
	listens := false
	env.Ready = func() {
		_, err := os.Stat(env.Paths.Socket("crmd"))
		listens = err == nil
		stop()
	}
	if err := Run(ctx, env); err != nil || !listens {
		t.Errorf("Run returned %v; its socket existed: %v", err, listens)
	}
}
