// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
)

// waitLimit bounds each wait of a test. It matters only if the test fails.
const waitLimit = time.Minute

// A cluster is a ring of in-process engines that serve native clients. Each node's sockets have a random prefix, so that
// tests need no network namespace and never reach a real daemon.
type cluster struct {
	*conformance.Lab
	t        testing.TB
	prefixes map[messaging.NodeID]string
}

// startCluster starts the nodes and waits until they form one ring. The function tune may be nil.
func startCluster(t testing.TB, nodes int, tune func(*engine.Config)) *cluster {
	t.Helper()
	c := &cluster{Lab: conformance.NewLab(t, nodes), t: t, prefixes: map[messaging.NodeID]string{}}
	c.Tune = tune
	c.StartAll()
	t.Cleanup(c.StopAll)
	var all []messaging.NodeID
	for id := range messaging.NodeID(nodes) {
		all = append(all, id+1)
	}
	for _, id := range all {
		c.Await(id, true, all...)
		c.serve(id)
	}
	return c
}

func (c *cluster) serve(id messaging.NodeID) {
	prefix := "test-" + rand.Text() + "-"
	c.prefixes[id] = prefix
	cfg := Config{Engine: c.Nodes[id].Engine, Dir: c.t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	var listening, serving sync.WaitGroup
	listening.Add(len(new(server).services()))
	cfg.Listen = func(service string) (*net.UnixListener, error) {
		defer listening.Done()
		return qb.Listen(prefix + service)
	}
	ctx, cancel := context.WithCancel(context.Background())
	serving.Go(func() { Serve(ctx, cfg) })
	c.t.Cleanup(func() {
		cancel()
		serving.Wait()
	})
	listening.Wait()
}

// A testClient is a connection to one service. Its methods fail the test on an error.
type testClient struct {
	*qb.Client
	t   testing.TB
	ctx context.Context
}

// dial connects to a service of a node. The connection ends with the test t.
func (c *cluster) dial(t testing.TB, id messaging.NodeID, service string) *testClient {
	t.Helper()
	conn, err := qb.Dial(c.prefixes[id]+service, maxMessage)
	if errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatalf("node %d does not serve %s", id, service)
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), waitLimit)
	t.Cleanup(func() {
		cancel()
		conn.Close()
	})
	return &testClient{conn, t, ctx}
}

// call sends a request, checks the response's error code and returns the response.
func (c *testClient) call(request qb.Message, want code) qb.Message {
	c.t.Helper()
	response, err := c.Call(c.ctx, request)
	if err != nil {
		c.t.Fatalf("request %d: %v", request.ID(), err)
	}
	if got := code(response.Code()); got != want {
		c.t.Fatalf("request %d: got the code %d, want %d", request.ID(), got, want)
	}
	return response
}

// event returns the next event.
func (c *testClient) event() qb.Message {
	c.t.Helper()
	event, err := c.Event(c.ctx)
	if err != nil {
		c.t.Fatalf("waiting for an event: %v", err)
	}
	return event
}
