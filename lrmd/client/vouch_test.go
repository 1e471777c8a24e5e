// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/server"
)

// relaySlowly accepts one connection and forwards it to a Unix socket. It delays each chunk of data on the way to the
// socket. The last argument holds the length of the delay, which can change while the relay is running.
func relaySlowly(from net.Listener, to string, delay *atomic.Int64) {
	in, err := from.Accept()
	if err != nil {
		return
	}
	defer in.Close()
	out, err := net.Dial("unix", to)
	if err != nil {
		return
	}
	defer out.Close()
	forward := func(dst, src net.Conn, delay *atomic.Int64) {
		buf := make([]byte, 1<<16)
		for n, err := src.Read(buf); err == nil; n, err = src.Read(buf) {
			<-time.After(time.Duration(delay.Load()))
			_, _ = dst.Write(buf[:n]) // If this write fails, the next read fails too.
		}
	}
	go forward(in, out, new(atomic.Int64))
	forward(out, in, delay)
}

// This test checks that the executor does not accept a late health report as proof that the node is healthy. After a
// stall, the executor can read an expired report before gRPC signals that the call was canceled. If the executor
// trusted the late report, a node that has lost its SBD disks would keep feeding its watchdog. The sender of a poison
// pill would then consider the node fenced while the node is still running.
func TestLateHealthReportIsNotTrusted(t *testing.T) {
	dir, reports := t.TempDir(), make(chan lrmd.Standing, 1)
	direct, slow := filepath.Join(dir, "direct"), filepath.Join(dir, "slow")
	lis, err := ipc.Listen(direct)
	if err != nil {
		t.Fatal(err)
	}
	srv := server.New(metadataExecutor{}, server.Power{Vouch: func(s lrmd.Standing) (string, error) {
		reports <- s
		return "lrmd", nil
	}}, slog.New(slog.DiscardHandler))
	served := make(chan error, 1)
	go func() { served <- ipc.Serve(t.Context(), srv, lis) }()
	defer func() { srv.Stop(); <-served }()
	relay, err := net.Listen("unix", slow)
	if err != nil {
		t.Fatal(err)
	}
	defer relay.Close()
	var delay atomic.Int64
	go relaySlowly(relay, direct, &delay)
	c, err := Dial(slow)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	for _, tt := range []struct{ delay, limit time.Duration }{{0, time.Minute}, {500 * time.Millisecond, 300 * time.Millisecond}} {
		delay.Store(int64(tt.delay))
		ctx, cancel := context.WithTimeout(t.Context(), tt.limit)
		_, err := c.Vouch(ctx, lrmd.Standing{Sound: true, Slot: "one", Detached: true})
		cancel()
		select {
		case got := <-reports:
			if got.Slot != "one" || !got.Detached {
				t.Errorf("the report arrived as %+v", got)
			}
			if got.Sound != (tt.delay == 0) {
				t.Errorf("a report with a delay of %v vouches for the node: %t; error: %v", tt.delay, got.Sound, err)
			}
		case <-time.After(3 * time.Second):
			if tt.delay == 0 {
				t.Errorf("the report did not arrive: %v", err)
			}
		}
	}
}
