// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/server/wire"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// For a small update, the RPC overhead dominates the cost. At most maxCalls attribute updates are therefore
// in flight as individual calls. Further updates are queued, and sent as one batch when a call completes.
const (
	maxCalls    = 4
	maxCallSize = 1 << 20
)

// updateBatcher holds the attribute updates that are queued on one connection.
type updateBatcher struct {
	mu    sync.Mutex
	calls int             // guarded by mu
	wait  []*queuedUpdate // guarded by mu
}

type queuedUpdate struct {
	up     *cibv1.SetAttrRequest
	answer chan error // has capacity 1
}

// sendOrQueue sends an update, either immediately or as part of a batch.
func (c *Client) sendOrQueue(ctx context.Context, up *cibv1.SetAttrRequest) error {
	g := c.batcher
	g.mu.Lock()
	if g.calls < maxCalls {
		g.calls++
		g.mu.Unlock()
		defer c.sendQueued()
		return c.setAttr(ctx, up)
	}
	w := &queuedUpdate{up: up, answer: make(chan error, 1)}
	g.wait = append(g.wait, w)
	g.mu.Unlock()
	select {
	case err := <-w.answer:
		return err
	case <-ctx.Done():
	}
	if g.dequeue(w) {
		return cib.NotSent(ctx.Err())
	}
	return ctx.Err()
}

// dequeue removes an update from the queue. It reports whether the update was still queued.
func (g *updateBatcher) dequeue(w *queuedUpdate) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, other := range g.wait {
		if other == w {
			g.wait = append(g.wait[:i:i], g.wait[i+1:]...)
			return true
		}
	}
	return false
}

// sendQueued is called when a call completes. It sends the queued updates, if any, as a batch.
func (c *Client) sendQueued() {
	g := c.batcher
	g.mu.Lock()
	defer g.mu.Unlock()
	n, size := 0, 0
	for n < min(len(g.wait), wire.MaxUpdates) && size < maxCallSize {
		size += proto.Size(g.wait[n].up)
		n++
	}
	if n == 0 {
		g.calls--
		return
	}
	list := g.wait[:n:n]
	g.wait = g.wait[n:]
	go func() {
		defer c.sendQueued()
		c.sendBatch(list)
	}()
}

// sendBatch sends several updates in one call. The call needs no deadline. Each caller that waits for one of the
// updates has its own context, and the daemon has its own timeout for writes.
func (c *Client) sendBatch(list []*queuedUpdate) {
	req := &cibv1.SetAttrsRequest{Updates: make([]*cibv1.SetAttrRequest, len(list))}
	for i, w := range list {
		req.Updates[i] = w.up
	}
	var daemon peer.Peer
	resp, err := c.api.SetAttrs(context.Background(), req, grpc.Peer(&daemon))
	if err == nil && len(resp.GetAnswers()) != len(list) {
		err = status.Errorf(codes.Internal, "cibd returned %d results for %d attribute updates; "+
			"expected one result for each update", len(resp.GetAnswers()), len(list))
	}
	for i, w := range list {
		if err != nil {
			w.answer <- c.convertCallError(err, &daemon)
			continue
		}
		w.answer <- refusalError(resp.GetAnswers()[i])
	}
}
