// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/engine"
	"github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
)

// serve starts a daemon and returns a client for it and a function that stops the daemon.
func serve(t testing.TB) (c *Client, stop func()) {
	t.Helper()
	return serveIn(t, t.TempDir())
}

// serveIn is like serve, but stores the CIB in dir.
func serveIn(t testing.TB, dir string) (c *Client, stop func()) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	e, err := engine.Open(engine.Config{
		Bus: cibtest.NewNet().Bus(1, "node1"), Dir: dir, Clock: clock.Runtime(), Log: log,
		Timeout: 15 * time.Minute, // the largest requests take minutes on a busy machine
	})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "cibd.sock")
	lis, err := ipc.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- ipc.Serve(ctx, server.New(e, log), lis) }()
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
		_ = e.Close()
	}
	t.Cleanup(stop)
	if c, err = Dial(path); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c, stop
}

func TestClientConformsToStoreInterface(t *testing.T) {
	cibtest.RunStore(t, func(t *testing.T) cib.Store {
		c, _ := serve(t)
		return c
	})
}

func TestStoppedDaemonIsReportedAsUnavailable(t *testing.T) {
	c, stop := serve(t)
	w, err := c.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	stop()
	if _, err := w.Next(t.Context()); err == nil {
		t.Error("the watch continues after the daemon has stopped")
	}
	if err := w.Close(); err != nil {
		t.Error(err)
	}
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpQuery}); !errors.Is(err, ipc.ErrUnavailable) {
		t.Errorf("%v, want ErrUnavailable", err)
	}
}

func BenchmarkQueryOverTheSocket(b *testing.B) {
	c, _ := serve(b)
	for b.Loop() {
		if _, err := c.Do(b.Context(), cib.Request{Op: cib.OpQuery}); err != nil {
			b.Fatal(err)
		}
	}
}

// This test checks that the client converts the data of a request to UTF-8. Users can pass files in any encoding
// to the tools, but replicas accept only UTF-8.
func TestClientConvertsRequestDataToUTF8(t *testing.T) {
	c, _ := serve(t)
	req := cib.Request{Op: cib.OpCreate, Section: "resources", CanCreate: true, Data: []byte(
		"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>\n<primitive id=\"a\" class=\"lsb\" type=\"x\" description=\"caf\xE9\"/>")}
	if _, err := c.Do(t.Context(), req); err != nil {
		t.Fatal(err)
	}
	res, err := c.Do(t.Context(), cib.Request{Op: cib.OpQuery, Section: "resources"})
	if err != nil || !bytes.Contains(res.Output, []byte(`description="café"`)) {
		t.Errorf("%s, %v", res.Output, err)
	}
}
