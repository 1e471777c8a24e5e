// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A pipeListener is an in-memory listener. A send on its channel completes when the server accepts the connection.
type pipeListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// This test checks that silent clients cannot use up the daemon's file descriptors. A client beyond the limit is accepted
// only when an earlier connection has timed out.
func TestMetricsListenerLimitsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		lis, done := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}, make(chan error, 1)
		go func() { done <- serveWithLimits(ctx, lis, "", http.NotFoundHandler(), slog.New(slog.DiscardHandler)) }()

		timeDial := func() time.Duration {
			start := time.Now()
			client, server := net.Pipe()
			t.Cleanup(func() { _ = client.Close() })
			lis.conns <- server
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
