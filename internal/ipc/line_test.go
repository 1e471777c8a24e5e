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
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const sayMethod = "/test.Parrot/Say"

// parrot serves one method by a function, until the returned one is called.
func parrot(t *testing.T, path string, say func(context.Context, string) (string, error)) (stop func()) {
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

func lineTo(t *testing.T) (*DirectConn, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "x.sock")
	c, err := DialDirect(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c, path
}

func tell(ctx context.Context, c *DirectConn, text string, opts ...grpc.CallOption) (string, error) {
	var out wrapperspb.StringValue
	err := c.Invoke(ctx, sayMethod, wrapperspb.String(text), &out, opts...)
	return out.GetValue(), err
}

func TestALineCarriesMoreThanItsWindows(t *testing.T) {
	c, path := lineTo(t)
	answer := strings.Repeat("x", 3<<20)
	parrot(t, path, func(context.Context, string) (string, error) { return answer, nil })
	const calls = 100
	for range calls {
		if got, err := tell(t.Context(), c, answer[:maxLineRequest-8]); got != answer {
			t.Fatalf("%d bytes: %v", len(got), err)
		}
	}
	if c.conn != nil || c.line.stream != 2*calls+1 {
		t.Error("not all calls went over one line")
	}
}

func TestALineBringsErrorsAndDeadlines(t *testing.T) {
	c, path := lineTo(t)
	parrot(t, path, func(ctx context.Context, text string) (string, error) {
		deadline, _ := ctx.Deadline()
		return "", fmt.Errorf("%s %v: %w", text, time.Until(deadline).Round(time.Hour), errMissing)
	})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
	defer cancel()
	_, err := tell(ctx, c, "100% + é\n")
	if err = testErrors.FromStatus(err); !errors.Is(err, errMissing) || !strings.HasPrefix(err.Error(), "100% + é\n 2h0m0s") || c.line == nil {
		t.Errorf("%q", err)
	}
}

func TestACallThatWasTakenIsNeverMadeAgain(t *testing.T) {
	for how, want := range map[string]codes.Code{"cancel": codes.Canceled, "close": codes.Canceled, "death": codes.Unavailable} {
		c, path := lineTo(t)
		began, ended := make(chan bool, 2), make(chan bool, 2)
		stop := parrot(t, path, func(ctx context.Context, text string) (string, error) {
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
			if _, err := tell(ctx, c, "meanwhile"); err != nil {
				t.Errorf("a second call: %v", err)
			}
			map[string]func(){"cancel": cancel, "close": func() { c.Close() }, "death": stop}[how]()
		}()
		var server peer.Peer
		_, err := tell(ctx, c, "wait", grpc.Peer(&server))
		if <-ended; status.Code(err) != want || server.Addr == nil || len(began) > 0 {
			t.Errorf("%s: %v, by %v", how, err, server.Addr)
		}
		cancel()
	}
}

func TestALineOutlivesItsServer(t *testing.T) {
	c, path := lineTo(t)
	for _, name := range []string{"first", "second"} {
		stop := parrot(t, path, func(context.Context, string) (string, error) { return name, nil })
		if got, err := tell(t.Context(), c, ""); got != name {
			t.Fatalf("%q, want %q: %v", got, name, err)
		}
		stop()
	}
}

func TestACallWithoutAServerHasNoPeer(t *testing.T) {
	c, _ := lineTo(t)
	var server peer.Peer
	if _, err := tell(t.Context(), c, "", grpc.Peer(&server)); status.Code(err) != codes.Unavailable || server.Addr != nil {
		t.Errorf("without a server: %v, by %v", err, server.Addr)
	}
}
