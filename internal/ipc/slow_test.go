// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

func checkHealth(ctx context.Context, t *testing.T, path string, options ...DialOption) error {
	t.Helper()
	conn, err := DialDirect(path, options...)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = healthpb.NewHealthClient(conn).Check(ctx, &healthpb.HealthCheckRequest{})
	return testErrors.FromStatus(err)
}

func TestSlowDaemonIsNotTakenForAMissingOne(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "cibd.sock")
	if err := checkHealth(t.Context(), t, path); !errors.Is(err, ErrUnavailable) {
		t.Errorf("without a daemon: %v", err)
	}
	lis, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	brief, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	for name, err := range map[string]error{
		"the call's deadline": checkHealth(brief, t, path),
		"the client's limit":  checkHealth(t.Context(), t, path, WaitAtMost(50*time.Millisecond)),
	} {
		if !errors.Is(err, ErrSilent) || !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrUnavailable) ||
			!strings.HasPrefix(err.Error(), "cibd is running but does not answer") {
			t.Errorf("at %s: %v", name, err)
		}
	}

	srv := NewServer(MethodTable{healthpb.Health_Check_FullMethodName: AccessRead}, testErrors, slog.New(slog.DiscardHandler))
	healthpb.RegisterHealthServer(srv, &healthServer{})
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error, 1)
	time.AfterFunc(2200*time.Millisecond, func() { served <- Serve(ctx, srv, lis) })
	if err := checkHealth(ctx, t, path); err != nil {
		t.Errorf("a daemon that answers late: %v", err)
	}
	stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
}
