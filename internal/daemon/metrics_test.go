// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/test/bufconn"
)

// This test checks that silent clients cannot use up the daemon's file descriptors. A client beyond the limit is accepted
// only when an earlier connection has timed out.
func TestMetricsListenerLimitsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		lis, done := bufconn.Listen(1024), make(chan error, 1)
		go func() { done <- serveWithLimits(ctx, lis, "", http.NotFoundHandler(), slog.New(slog.DiscardHandler)) }()

		// A dial of this listener returns when the server accepts the connection.
		timeDial := func() time.Duration {
			start := time.Now()
			conn, err := lis.DialContext(ctx)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.Close() })
			return time.Since(start)
		}
		for i := range metricsClients {
			if wait := timeDial(); wait != 0 {
				t.Errorf("client %d waited for %v, want no wait", i+1, wait)
			}
		}
		if wait := timeDial(); wait != metricsTimeout {
			t.Errorf("the client beyond the limit waited for %v, want %v", wait, metricsTimeout)
		}
		cancel()
		if err := <-done; !errors.Is(err, http.ErrServerClosed) {
			t.Errorf("the server ended with %v, want %v", err, http.ErrServerClosed)
		}
	})
}
