// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const sayMethod = "/test.Parrot/Say"

// serveUnary serves one unary method, with the given function as its handler. It returns a
// function that stops the server.
func serveUnary(t *testing.T, path string, say func(context.Context, string) (string, error)) (stop func()) {
	t.Helper()
	lis, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	srv := NewServer(nil, nil, slog.New(slog.DiscardHandler))
	srv.RegisterService(&grpc.ServiceDesc{ServiceName: "test.Parrot", Methods: []grpc.MethodDesc{{
		MethodName: "Say",
		Handler: func(_ any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			var in wrapperspb.StringValue
			if err := decode(&in); err != nil {
				return nil, err
			}
			out, err := say(ctx, in.GetValue())
			return wrapperspb.String(out), testErrors.ToStatus(err)
		},
	}}}, nil)
	var served sync.WaitGroup
	served.Go(func() { _ = srv.Serve(lis) })
	stop = func() { srv.Stop(); served.Wait() }
	t.Cleanup(stop)
	return stop
}

func dialEcho(t *testing.T) (*DirectConn, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "x.sock")
	c, err := DialDirect(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c, path
}

func callSay(ctx context.Context, c *DirectConn, text string, opts ...grpc.CallOption) (string, error) {
	var out wrapperspb.StringValue
	err := c.Invoke(ctx, sayMethod, wrapperspb.String(text), &out, opts...)
	return out.GetValue(), err
}

func TestUnaryCallCarriesErrorsAndDeadlines(t *testing.T) {
	c, path := dialEcho(t)
	serveUnary(t, path, func(ctx context.Context, text string) (string, error) {
		deadline, _ := ctx.Deadline()
		return "", fmt.Errorf("%s %v: %w", text, time.Until(deadline).Round(time.Hour), errMissing)
	})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
	defer cancel()
	_, err := callSay(ctx, c, "100% + é\n")
	if err = testErrors.FromStatus(err); !errors.Is(err, errMissing) || !strings.HasPrefix(err.Error(), "100% + é\n 2h0m0s") {
		t.Errorf("%q", err)
	}
}

func TestInterruptedCallIsNotRetried(t *testing.T) {
	for how, want := range map[string]codes.Code{"cancel": codes.Canceled, "close": codes.Canceled, "death": codes.Unavailable} {
		c, path := dialEcho(t)
		began, ended := make(chan bool, 2), make(chan bool, 2)
		stop := serveUnary(t, path, func(ctx context.Context, text string) (string, error) {
			if text == "wait" {
				began <- true
				<-ctx.Done()
				ended <- true
			}
			return text, ctx.Err()
		})
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			<-began
			if _, err := callSay(ctx, c, "meanwhile"); err != nil {
				t.Errorf("a second call: %v", err)
			}
			map[string]func(){"cancel": cancel, "close": func() { c.Close() }, "death": stop}[how]()
		}()
		var server peer.Peer
		_, err := callSay(ctx, c, "wait", grpc.Peer(&server))
		if <-ended; status.Code(err) != want || server.Addr == nil || len(began) > 0 {
			t.Errorf("%s: %v, by %v", how, err, server.Addr)
		}
		cancel()
	}
}

func TestClientReconnectsAfterServerRestart(t *testing.T) {
	c, path := dialEcho(t)
	for _, name := range []string{"first", "second"} {
		stop := serveUnary(t, path, func(context.Context, string) (string, error) { return name, nil })
		if got, err := callSay(t.Context(), c, "", grpc.WaitForReady(true)); got != name {
			t.Fatalf("%q, want %q: %v", got, name, err)
		}
		stop()
		c.conn.WaitForStateChange(t.Context(), connectivity.Ready)
	}
}

func TestPeerAddressIsUnsetIfServerIsDown(t *testing.T) {
	c, _ := dialEcho(t)
	var server peer.Peer
	if _, err := callSay(t.Context(), c, "", grpc.Peer(&server)); status.Code(err) != codes.Unavailable || server.Addr != nil {
		t.Errorf("without a server: %v, by %v", err, server.Addr)
	}
}
