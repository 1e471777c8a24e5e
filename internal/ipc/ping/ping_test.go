// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ping_test

import (
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/ipc/ping"
)

func TestPingDetectsRunningServer(t *testing.T) {
	path := filepath.Join(t.TempDir(), "socket")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	server := ipc.NewServer(nil, nil, slog.New(slog.NewTextHandler(&log, nil)))
	served := make(chan error, 1)
	go func() { served <- server.Server.Serve(listener) }()

	p, err := ping.New(path)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if err := p.Ping(t.Context()); err != nil {
		t.Errorf("ping of a running server: %v", err)
	}
	server.Server.Stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
	if err := p.Ping(t.Context()); err == nil {
		t.Error("ping of a stopped server succeeded")
	}
	if log.Len() > 0 {
		t.Errorf("the server logged the ping: %s", log.String())
	}
}
