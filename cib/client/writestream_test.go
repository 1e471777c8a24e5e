// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/server"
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

// serveFake serves a store and returns the path of the socket.
func serveFake(t *testing.T, store *fakeStore) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cibd.sock")
	lis, err := ipc.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = ipc.Serve(t.Context(), server.New(store, slog.New(slog.DiscardHandler)), lis) })
	t.Cleanup(serving.Wait)
	return path
}

func TestDeadlineAndCancellationReachServerOverWriteStream(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	hadDeadline := make(chan bool, 1)
	conn, err := ipc.Dial(serveFake(t, &fakeStore{onReplace: func(ctx context.Context) error {
		cancel()
		<-ctx.Done()
		_, ok := ctx.Deadline()
		hadDeadline <- ok
		return ctx.Err()
	}}))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	stream, err := cibv1.NewWriterClient(conn).Writes(ctx)
	if err != nil {
		t.Fatal(err)
	}
	write := func(op cib.Op) error {
		_ = stream.Send(&cibv1.WritesRequest{Write: &cibv1.DoRequest{Op: string(op)}, Timeout: durationpb.New(time.Hour)})
		_, err := stream.Recv() // also reports why a send has failed
		return err
	}
	if err := write(cib.OpBump); err != nil {
		t.Fatal(err)
	}
	if err := write(cib.OpReplace); status.Code(err) != codes.Canceled {
		t.Fatalf("got %v, want Canceled", err)
	}
	if !<-hadDeadline {
		t.Error("the daemon did not receive the deadline")
	}
}

// The client package of release ad9bb27 falls back to single calls only if its first request on the stream fails.
func TestDirectWriteStreamIsRefused(t *testing.T) {
	store := &fakeStore{}
	c, err := Dial(serveFake(t, store))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	stream, err := cibv1.NewWriterClient(c.conn).Writes(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_ = stream.Send(&cibv1.WritesRequest{Write: &cibv1.DoRequest{Op: string(cib.OpBump)}}) // Recv reports a failure
	if _, err := stream.Recv(); status.Code(err) != codes.Unimplemented || store.calls.Load() != 0 {
		t.Errorf("got %v after %d writes, want Unimplemented and no write", err, store.calls.Load())
	}
}
