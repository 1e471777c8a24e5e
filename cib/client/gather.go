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

// Most of what a small call costs is the call. So only so many updates of attributes are
// calls of their own at a time; further ones gather, and go together when one of them
// is answered.
const (
	maxCalls    = 4
	maxCallSize = 1 << 20
)

// gatherer has the updates of a connection that wait for a call.
type gatherer struct {
	mu    sync.Mutex
	calls int        // guarded by mu
	wait  []*waiting // guarded by mu
	// alone: the daemon is of a release that takes one update in a call.
	alone bool // guarded by mu
}

type waiting struct {
	up     *cibv1.SetAttrRequest
	answer chan error // for one
}

// gather sends an update, by itself or with others.
func (c *Client) gather(ctx context.Context, up *cibv1.SetAttrRequest) error {
	g := c.more
	g.mu.Lock()
	if g.alone || g.calls < maxCalls {
		g.calls++
		g.mu.Unlock()
		defer c.next()
		return c.setAttr(ctx, up)
	}
	w := &waiting{up: up, answer: make(chan error, 1)}
	g.wait = append(g.wait, w)
	g.mu.Unlock()
	select {
	case err := <-w.answer:
		return err
	case <-ctx.Done():
	}
	if g.leave(w) {
		return cib.NotSent(ctx.Err())
	}
	return ctx.Err()
}

// leave takes an update back. It reports whether it still waited.
func (g *gatherer) leave(w *waiting) bool {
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

// next ends a call and begins one with the updates that wait.
func (c *Client) next() {
	g := c.more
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
		defer c.next()
		c.together(list)
	}()
}

// together sends updates in one call. Each caller watches his own context; the daemon
// bounds the time of the call.
func (c *Client) together(list []*waiting) {
	req := &cibv1.SetAttrsRequest{Updates: make([]*cibv1.SetAttrRequest, len(list))}
	for i, w := range list {
		req.Updates[i] = w.up
	}
	var daemon peer.Peer
	resp, err := c.api.SetAttrs(context.Background(), req, grpc.Peer(&daemon))
	// A daemon denies the methods that it does not know.
	if code := status.Code(err); code == codes.Unimplemented || code == codes.PermissionDenied {
		c.apart(list)
		return
	}
	if err == nil && len(resp.GetAnswers()) != len(list) {
		err = status.Errorf(codes.Internal, "%d answers to %d updates", len(resp.GetAnswers()), len(list))
	}
	for i, w := range list {
		if err != nil {
			w.answer <- c.unanswered(err, &daemon)
			continue
		}
		w.answer <- refusal(resp.GetAnswers()[i])
	}
}

// apart sends updates one by one, as all later ones will go.
func (c *Client) apart(list []*waiting) {
	c.more.mu.Lock()
	c.more.alone = true
	c.more.mu.Unlock()
	for _, w := range list {
		go func() { w.answer <- c.setAttr(context.Background(), w.up) }()
	}
}
