// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/cib/server/wire"
	"github.com/quorate/quorate/internal/ipc"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// A fakeStore counts its requests. It passes the context of each replace request to a hook.
type fakeStore struct {
	cib.Store
	calls     atomic.Int32
	onReplace func(context.Context) error
}

func (s *fakeStore) As(acl.User) cib.Store { return s }

func (s *fakeStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	s.calls.Add(1)
	if req.Op == cib.OpReplace {
		return cib.Result{}, s.onReplace(ctx)
	}
	return cib.Result{}, nil
}

// dialBusy starts a server and returns a client that has made enough writes to open a stream.
func dialBusy(t *testing.T, srv *ipc.Server) *Client {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cibd.sock")
	serveAt(t, path, srv)
	return dialBusyAt(t, path)
}

// serveAt starts a server, and returns a function that stops it and waits until it has ended.
func serveAt(t *testing.T, path string, srv *ipc.Server) (stop func()) {
	t.Helper()
	lis, err := ipc.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { _ = ipc.Serve(ctx, srv, lis) })
	stop = func() {
		cancel()
		serving.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// dialBusyAt is like dialBusy for a server that is already running.
func dialBusyAt(t *testing.T, path string) *Client {
	t.Helper()
	c, err := Dial(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	for range busyWrites {
		if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpBump}); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

const busyWrites = 3 * callsBeforeStream

func TestWriteIsNotResentAfterStreamFails(t *testing.T) {
	store := &fakeStore{onReplace: func(context.Context) error { return cib.ErrClosed }}
	c := dialBusy(t, server.New(store, slog.New(slog.DiscardHandler)))
	if c.writes.end == nil {
		t.Fatal("the writes use no stream")
	}
	_, err := c.Do(t.Context(), cib.Request{Op: cib.OpReplace})
	if !errors.Is(err, cib.ErrClosed) || cib.OutcomeOf(err) != cib.OutcomeOpen {
		t.Errorf("got %v with outcome %d, want ErrClosed with an unknown outcome", err, cib.OutcomeOf(err))
	}
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpBump}); err != nil {
		t.Errorf("the write after the failure: %v", err)
	}
	if got := store.calls.Load(); got != busyWrites+2 {
		t.Errorf("the daemon executed %d writes, want %d", got, busyWrites+2)
	}
}

func TestDeadlineAndCancellationReachServerOverStream(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	hadDeadline := make(chan bool, 1)
	store := &fakeStore{onReplace: func(ctx context.Context) error {
		cancel()
		<-ctx.Done()
		_, ok := ctx.Deadline()
		hadDeadline <- ok
		return ctx.Err()
	}}
	c := dialBusy(t, server.New(store, slog.New(slog.DiscardHandler)))
	_, err := c.Do(ctx, cib.Request{Op: cib.OpReplace})
	if !errors.Is(err, context.Canceled) || cib.OutcomeOf(err) != cib.OutcomeOpen {
		t.Errorf("got %v with outcome %d, want Canceled with an unknown outcome", err, cib.OutcomeOf(err))
	}
	if !<-hadDeadline {
		t.Error("the daemon did not receive the deadline")
	}
}

// An olderService stands in for a daemon that lacks the Writes method.
type olderService struct {
	cibv1.UnimplementedStoreServer
	calls atomic.Int32
}

func (s *olderService) Do(context.Context, *cibv1.DoRequest) (*cibv1.DoResponse, error) {
	s.calls.Add(1)
	return &cibv1.DoResponse{}, nil
}

// A fake daemon does not offer the write stream, so the client must use ordinary calls.
func TestClientFallsBackToOrdinaryCalls(t *testing.T) {
	methods := server.Methods()
	delete(methods, cibv1.Writer_Writes_FullMethodName)
	srv := ipc.NewServer(methods, wire.Errors(), slog.New(slog.DiscardHandler))
	older := &olderService{}
	cibv1.RegisterStoreServer(srv, older)
	dialBusy(t, srv)
	if got := older.calls.Load(); got != busyWrites {
		t.Errorf("the daemon executed %d writes, want %d", got, busyWrites)
	}
}

// A write must not get an unknown outcome merely because the daemon has restarted since the previous one.
func TestWriteAfterDaemonRestartSucceeds(t *testing.T) {
	store := &fakeStore{}
	path := filepath.Join(t.TempDir(), "cibd.sock")
	stop := serveAt(t, path, server.New(store, slog.New(slog.DiscardHandler)))
	c := dialBusyAt(t, path)
	if c.writes.end == nil {
		t.Fatal("the writes use no stream")
	}
	stop()
	serveAt(t, path, server.New(store, slog.New(slog.DiscardHandler)))
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpBump}); err != nil {
		t.Errorf("the write after the restart: %v", err)
	}
	if got := store.calls.Load(); got != busyWrites+1 {
		t.Errorf("the daemons executed %d writes, want %d", got, busyWrites+1)
	}
}
