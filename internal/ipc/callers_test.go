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

func TestOneUserCannotLockOutOthers(t *testing.T) {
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
				_, _ = c.Write(text) // the server may have closed the connection already
				return c
			}
			for range maxPerUser {
				dial(first)
			}
			if answer, _ := io.ReadAll(dial(greet("/no/such"))); len(answer) > 0 {
				t.Errorf("a connection beyond the limit got a reply: %q", answer)
			}
			another.Store(true)
			s := open(t, path)
			if err := s.SendMsg(say("hello")); err != nil {
				t.Fatal(err)
			}
			if err := s.RecvMsg(&healthpb.HealthCheckRequest{}); err != nil {
				t.Errorf("the call of another user failed: %v", err)
			}
		})
	}
}

func TestConnectionLimitIgnoresClosedConnections(t *testing.T) {
	l := newCallers(nil, slog.New(slog.DiscardHandler), nil)
	for range maxPerUser {
		l.admit(1000)
	}
	if l.admit(1000) || !l.admit(1001) {
		t.Fatal("the limit is not per user")
	}
	l.leave(1000)
	if !l.admit(1000) || l.admit(1000) {
		t.Error("closing a connection did not free exactly one slot")
	}
}
