// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const echoMethod = "/test.Echo/Echo"

// echo is a service that sends each request back. The request "missing" makes it return
// errMissing instead.
var echo = grpc.ServiceDesc{
	ServiceName: "test.Echo",
	HandlerType: (*any)(nil),
	Streams: []grpc.StreamDesc{{StreamName: "Echo", ClientStreams: true, ServerStreams: true, Handler: func(_ any, s grpc.ServerStream) error {
		if _, ok := PeerCred(s.Context()); !ok {
			return errors.New("caller without credentials")
		}
		for {
			var req healthpb.HealthCheckRequest
			if err := s.RecvMsg(&req); err != nil {
				if err == io.EOF { //nolint:errorlint // gRPC returns io.EOF unwrapped
					return nil
				}
				return err
			}
			if req.GetService() == "missing" {
				return fmt.Errorf("look up: %w", errMissing)
			}
			if err := s.SendMsg(&req); err != nil {
				return err
			}
		}
	}}},
}

func serveEcho(t *testing.T, methods MethodTable, tune ...func(*Server)) (path string, stop func()) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "x.sock")
	lis, err := Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	srv := NewServer(methods, testErrors, slog.New(slog.DiscardHandler))
	for _, f := range tune {
		f(srv)
	}
	srv.RegisterService(&echo, nil)
	healthpb.RegisterHealthServer(srv, &healthServer{})
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- Serve(ctx, srv, lis) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return path, stop
}

func open(t *testing.T, path string) grpc.ClientStream {
	t.Helper()
	conn, err := DialDirect(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	// Pass grpc.StaticMethod, as generated gRPC clients do.
	s, err := conn.NewStream(t.Context(), &echo.Streams[0], echoMethod, grpc.StaticMethod())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func say(text string) *healthpb.HealthCheckRequest {
	return &healthpb.HealthCheckRequest{Service: text}
}

func TestDirectStreamKeepsOrderAndContents(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	s := open(t, path)
	if _, ok := s.(*DirectStream); !ok {
		t.Fatalf("%T is not a direct stream", s)
	}
	var texts []string
	for i := range 2000 {
		texts = append(texts, strings.Repeat(string(rune('a'+i%26)), i*i%70_000))
	}
	texts = append(texts, strings.Repeat("x", 5<<20)) // larger than the socket and read buffers
	go func() {
		for _, x := range texts {
			if err := s.SendMsg(say(x)); err != nil {
				t.Error(err)
			}
		}
		if err := s.CloseSend(); err != nil {
			t.Error(err)
		}
	}()
	var got healthpb.HealthCheckRequest
	for i, x := range texts {
		if err := s.RecvMsg(&got); err != nil || got.GetService() != x {
			t.Fatalf("answer %d: %d bytes, %v; want %d bytes", i, len(got.GetService()), err, len(x))
		}
	}
	if err := s.RecvMsg(&got); err != io.EOF { //nolint:errorlint // must be exactly io.EOF
		t.Fatalf("receiving after the last message returned %v", err)
	}
}

func TestDirectStreamReturnsSameErrorsAsGRPC(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	s := open(t, path)
	if err := s.SendMsg(say("missing")); err != nil {
		t.Fatal(err)
	}
	err := testErrors.FromStatus(s.RecvMsg(say("")))
	if !errors.Is(err, errMissing) {
		t.Errorf("the error does not match the server's sentinel error: %v", err)
	}
	path, _ = serveEcho(t, MethodTable{}) // an empty table denies every method
	err = open(t, path).RecvMsg(say(""))
	if status.Code(err) != codes.PermissionDenied {
		t.Errorf("the call was not denied: %v", err)
	}
}

func TestDirectStreamEndsAfterCancelOrShutdown(t *testing.T) {
	path, stop := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	conn, err := DialDirect(path)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithCancel(t.Context())
	s, err := conn.NewStream(ctx, &echo.Streams[0], echoMethod)
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := s.RecvMsg(say("")); status.Code(err) != codes.Canceled {
		t.Errorf("the canceled stream returned %v", err)
	}
	if n := conn.open.Load(); n != 0 {
		t.Errorf("%d streams are still counted as open", n)
	}
	s = open(t, path)
	if err := s.SendMsg(say("x")); err != nil {
		t.Fatal(err)
	}
	if err := s.RecvMsg(say("")); err != nil {
		t.Fatal(err)
	}
	stop()
	err = testErrors.FromStatus(s.RecvMsg(say("")))
	if !errors.Is(err, ErrUnavailable) && !errors.Is(err, context.Canceled) {
		t.Errorf("the stream returned %v after the server stopped", err)
	}
	if err := s.SendMsg(say("x")); err != io.EOF { //nolint:errorlint // gRPC returns io.EOF unwrapped
		t.Errorf("sending on an ended stream returned %v", err)
	}
}

// This test checks that SendContext does not block once its context is done, even if the peer has stopped reading
// and all buffers are full.
func TestBlockedSendEndsWhenContextIsDone(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	s, ok := open(t, path).(*DirectStream)
	if !ok {
		t.Fatal("the stream is not a direct stream")
	}
	part := say(strings.Repeat("x", 256<<10))
	done, cancel := context.WithCancel(t.Context())
	cancel()
	const most = 200 // far more than all buffers on the path can hold
	for range most {
		if err := s.SendContext(done, part); errors.Is(err, context.Canceled) {
			var got healthpb.HealthCheckRequest
			if err := s.RecvMsg(&got); err != nil || len(got.GetService()) != 256<<10 {
				t.Fatalf("earlier messages were not delivered: %v", err)
			}
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
	t.Errorf("%d messages were accepted although the peer is not reading", most)
}

func TestExcessStreamsFallBackToSharedGRPCConnection(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	conn, err := DialDirect(path)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	direct := 0
	for range maxDirect + 3 {
		s, err := conn.NewStream(t.Context(), &echo.Streams[0], echoMethod)
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := s.(*DirectStream); ok {
			direct++
		}
		if err := s.SendMsg(say("hello")); err != nil {
			t.Fatal(err)
		}
		var got healthpb.HealthCheckRequest
		if err := s.RecvMsg(&got); err != nil || got.GetService() != "hello" {
			t.Fatalf("%v, %v", got.GetService(), err)
		}
	}
	if direct != maxDirect {
		t.Errorf("%d streams are direct, want %d", direct, maxDirect)
	}
}

// This test checks that an invalid greeting (the first bytes that a client sends on a direct connection) ends only
// that connection. The server must keep serving other clients.
func TestServerSurvivesInvalidGreeting(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	for _, g := range []string{"QRT1\x00\x05/none", "QRT1\xff\xffx", "QXXX\x00\x00", "Q"} {
		c, err := net.Dial("unix", path)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write([]byte(g)); err != nil {
			t.Fatal(err)
		}
		if u, ok := c.(*net.UnixConn); ok {
			_ = u.CloseWrite()
		}
		var m healthpb.HealthCheckRequest
		if err := newFrameReader(c).next(&m); status.Code(err) == codes.OK || err == errEnd { //nolint:errorlint // errEnd is never wrapped
			t.Errorf("greeting %q was accepted", g)
		}
		_ = c.Close()
	}
	s := open(t, path)
	if err := s.SendMsg(say("still there")); err != nil {
		t.Fatal(err)
	}
	if err := s.RecvMsg(say("")); err != nil {
		t.Fatal(err)
	}
}

// Frames from concurrent senders must arrive intact and in order, whether they are sent
// singly or in bursts.
func TestConcurrentSendersDoNotInterleaveFrames(t *testing.T) {
	path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite})
	s := open(t, path)
	const senders, each = 4, 3000
	for g := range senders {
		go func() {
			for i := range each {
				if err := s.SendMsg(say(fmt.Sprintf("%d %d %s", g, i, strings.Repeat("x", i%300)))); err != nil {
					t.Error(err)
					return
				}
				for range i % 7 * 50 { // vary the gaps between messages
					runtime.Gosched()
				}
			}
		}()
	}
	var next [senders]int
	for range senders * each {
		var m healthpb.HealthCheckRequest
		if err := s.RecvMsg(&m); err != nil {
			t.Fatal(err)
		}
		var g, i int
		var rest string
		if _, err := fmt.Sscan(m.GetService()+" ", &g, &i); err != nil {
			t.Fatalf("%q: %v", m.GetService(), err)
		}
		_, rest, _ = strings.Cut(strings.TrimPrefix(m.GetService(), fmt.Sprintf("%d %d", g, i)), " ")
		if i != next[g] || len(rest) != i%300 {
			t.Fatalf("sender %d: message %d with %d bytes, want message %d", g, i, len(rest), next[g])
		}
		next[g]++
	}
}

// A client must not be able to make the server allocate a lot of memory by sending only a
// five-byte header.
func TestFrameHeaderCannotForceLargeAllocation(t *testing.T) {
	const size = MaxMessage - 1
	frame := binary.BigEndian.AppendUint32([]byte{frameMessage}, size)
	text := bytes.Repeat([]byte("x"), 3*maxPrealloc)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err := newFrameReader(bytes.NewReader(append(frame, text...))).next(say(""))
	runtime.ReadMemStats(&after)
	if taken := after.TotalAlloc - before.TotalAlloc; err != io.ErrUnexpectedEOF || taken > size/2 { //nolint:errorlint // the error is not wrapped
		t.Errorf("%d bytes allocated for a frame of %d: %v", taken, len(text), err)
	}

	big := say(string(text))
	frame, err = appendFrame(nil, frameMessage, big)
	if err != nil {
		t.Fatal(err)
	}
	got := say("")
	if err := newFrameReader(bytes.NewReader(frame)).next(got); err != nil || !proto.Equal(got, big) {
		t.Errorf("%d bytes became %d: %v", len(big.Service), len(got.Service), err)
	}
}
