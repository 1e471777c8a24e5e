// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"io"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"

	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

func TestOneUserDoesNotLockTheOthersOut(t *testing.T) {
	for name, first := range map[string][]byte{"silent": nil, "direct": greet(echoMethod), "gRPC": []byte("PRI")} {
		t.Run(name, func(t *testing.T) {
			var another atomic.Bool
			path, _ := serveEcho(t, MethodTable{echoMethod: AccessWrite}, func(s *Server) {
				s.unbounded = func(Cred) bool { return another.Load() }
			})
			dial := func(text []byte) net.Conn {
				c, err := net.Dial("unix", path)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = c.Close() })
				_, _ = c.Write(text) // it may be closed already
				return c
			}
			for range maxPerUser {
				dial(first)
			}
			if answer, _ := io.ReadAll(dial(greet("/no/such"))); len(answer) > 0 {
				t.Errorf("one more was answered: %q", answer)
			}
			another.Store(true)
			s := open(t, path)
			if err := s.SendMsg(say("hello")); err != nil {
				t.Fatal(err)
			}
			if err := s.RecvMsg(&healthpb.HealthCheckRequest{}); err != nil {
				t.Errorf("another user: %v", err)
			}
		})
	}
}

func TestAConnectionThatEndsMakesRoomForOne(t *testing.T) {
	l := newCallers(nil, slog.New(slog.DiscardHandler), nil)
	for range maxPerUser {
		l.admit(1000)
	}
	if l.admit(1000) || !l.admit(1001) {
		t.Fatal("users are not counted each by himself")
	}
	l.leave(1000)
	if !l.admit(1000) || l.admit(1000) {
		t.Error("there is not room for exactly one")
	}
}
