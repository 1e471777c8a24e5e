// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/server/wire"
	"github.com/quorate/quorate/internal/ipc"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// A Client implements [cib.Store] over a socket.
type Client struct {
	conn *ipc.DirectConn
	api  cibv1.StoreClient
	errs ipc.ErrorTable
	user string // the user to act as; "" means the user of this process
	// anyDisks is the default for [cib.Request.AnyDisks].
	anyDisks   bool
	isForced   bool          // see [Client.Forced]
	retryLimit time.Duration // see [Client.WithRetries]
	batcher    *updateBatcher
	reads      *queryStream
}

var (
	_ cib.Store   = (*Client)(nil)
	_ cib.Resumer = (*Client)(nil)
)

// Dial returns a client for the daemon that listens on the socket path. It does not wait for a connection.
func Dial(path string, options ...ipc.DialOption) (*Client, error) {
	conn, err := ipc.DialDirect(path, options...)
	if err != nil {
		return nil, fmt.Errorf("client: dial cibd: %w", err)
	}
	api := cibv1.NewStoreClient(conn)
	return &Client{
		conn:    conn,
		api:     api,
		errs:    wire.Errors(),
		batcher: &updateBatcher{},
		reads:   newQueryStream(api),
	}, nil
}

// As returns a client that acts as another user and shares c's connection. Only root and the daemons' user
// are allowed to do this.
func (c *Client) As(user string) *Client {
	other := *c
	other.user = user
	return &other
}

// WithAnyDisks returns a client that sets [cib.Request.AnyDisks] in every request, and shares c's connection.
func (c *Client) WithAnyDisks() *Client {
	other := *c
	other.anyDisks = true
	return &other
}

// Forced returns a client that shares c's connection and sets [cib.Request.Force] in its writes. It leaves a replacement
// alone, because the flag would also let an older document replace a newer one.
func (c *Client) Forced() *Client {
	other := *c
	other.isForced = true
	return &other
}

// Do implements [cib.Store].
func (c *Client) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if len(req.Data) > cib.MaxRequest {
		return cib.Result{}, &cib.Error{Code: cib.CodeDataErr, Op: req.Op, Msg: fmt.Sprintf(
			"Request of %d bytes exceeds the limit of %d", len(req.Data), cib.MaxRequest)}
	}
	text, err := document.Text(req.Data)
	if err != nil {
		return cib.Result{}, &cib.Error{Code: cib.CodeDataErr, Op: req.Op, Msg: "Could not parse input: " + err.Error()}
	}
	req.Data = text
	req.User, req.AnyDisks = cmp.Or(req.User, c.user), req.AnyDisks || c.anyDisks
	req.Force = req.Force || c.isForced && req.Op != cib.OpReplace
	resp, err := c.do(ctx, wire.FromRequest(req))
	if err != nil {
		return cib.Result{}, err
	}
	if r := resp.GetRefusal(); r != nil {
		return cib.Result{}, wire.ToError(r)
	}
	return wire.ToResult(resp.GetResult()), nil
}

func (c *Client) do(ctx context.Context, req *cibv1.DoRequest) (*cibv1.DoResponse, error) {
	if cib.Op(req.GetOp()) != cib.OpQuery {
		return c.call(ctx, req)
	}
	var resp *cibv1.DoResponse
	err := c.retry(ctx, func() (err error) {
		if resp = c.reads.query(ctx, req); resp == nil {
			resp, err = c.call(ctx, req)
		}
		return err
	})
	return resp, err
}

// call sends a request as a single call.
func (c *Client) call(ctx context.Context, req *cibv1.DoRequest) (*cibv1.DoResponse, error) {
	var daemon peer.Peer
	resp, err := c.api.Do(ctx, req, grpc.Peer(&daemon))
	if err != nil {
		return nil, c.convertCallError(err, &daemon)
	}
	return resp, nil
}

// SetAttr implements [cib.Store].
func (c *Client) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	if len(up.Value) > cib.MaxRequest {
		return &cib.Error{Code: cib.CodeDataErr, Op: cib.OpModify, Msg: fmt.Sprintf(
			"Value of %d bytes exceeds the limit of %d", len(up.Value), cib.MaxRequest)}
	}
	up.User = cmp.Or(up.User, c.user)
	// A batch waits for its slowest update. The updates below are slow or must not wait, so they are sent alone.
	send := func() error { return c.setAttr(ctx, wire.FromUpdate(up)) }
	switch {
	case up.NoWait && !up.Permanent:
		return c.retryUpdate(ctx, up, send)
	case up.Permanent || up.Everywhere || up.Flush:
		return send()
	}
	return c.sendOrQueue(ctx, wire.FromUpdate(up))
}

func (c *Client) setAttr(ctx context.Context, up *cibv1.SetAttrRequest) error {
	var daemon peer.Peer
	resp, err := c.api.SetAttr(ctx, up, grpc.Peer(&daemon))
	if err != nil {
		return c.convertCallError(err, &daemon)
	}
	return refusalError(resp)
}

func refusalError(resp *cibv1.SetAttrResponse) error {
	if r := resp.GetRefusal(); r != nil {
		return wire.ToError(r)
	}
	return nil
}

// convertCallError converts the error of a call that got no reply. If gRPC recorded no peer address,
// the call never reached the daemon, and the error is marked with [cib.NotSent].
func (c *Client) convertCallError(err error, daemon *peer.Peer) error {
	err = c.errs.FromStatus(err)
	if daemon.Addr == nil {
		return cib.NotSent(err)
	}
	return err
}

// Attrs implements [cib.Store].
func (c *Client) Attrs(ctx context.Context, name, node string) ([]cib.Attr, error) {
	var resp *cibv1.AttrsResponse
	err := c.retry(ctx, func() (err error) {
		resp, err = c.api.Attrs(ctx, &cibv1.AttrsRequest{Name: name, Node: node, User: c.user})
		return c.errs.FromStatus(err)
	})
	if err != nil {
		return nil, err
	}
	list := make([]cib.Attr, 0, len(resp.GetAttrs()))
	for _, a := range resp.GetAttrs() {
		list = append(list, cib.Attr{Node: a.GetNode(), Name: a.GetName(), Value: a.GetValue()})
	}
	return list, nil
}

// Watch implements [cib.Store].
func (c *Client) Watch(ctx context.Context) (cib.Watch, error) {
	return c.WatchAfter(ctx, cib.Change{})
}

// WatchAfter implements [cib.Resumer].
func (c *Client) WatchAfter(ctx context.Context, last cib.Change) (cib.Watch, error) {
	lifetime, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stream, err := c.api.Watch(lifetime, &cibv1.WatchRequest{
		User:    c.user,
		Version: wire.FromVersion(last.Version),
		Line:    last.Line,
	})
	if err != nil {
		cancel()
		return nil, c.errs.FromStatus(err)
	}
	w := &watch{errs: c.errs, cancel: cancel, changes: make(chan watchResult), done: make(chan struct{})}
	go w.receive(lifetime, stream)
	return w, nil
}

// Close implements [cib.Store]. It closes only the connection and does not stop the daemon.
func (c *Client) Close() error {
	c.reads.close()
	return c.conn.Close()
}

// watchResult is one change or error from a watch stream.
type watchResult struct {
	change cib.Change
	err    error
}

// watch reads a stream in its own goroutine, so that each call of Next can use a different context.
type watch struct {
	errs    ipc.ErrorTable
	cancel  context.CancelFunc
	changes chan watchResult
	done    chan struct{}
}

func (w *watch) receive(ctx context.Context, stream grpc.ServerStreamingClient[cibv1.WatchResponse]) {
	defer close(w.done)
	for {
		msg, err := stream.Recv()
		r := watchResult{err: w.errs.FromStatus(err)}
		if err == nil {
			r.change = wire.ToChange(msg)
		}
		for {
			select {
			case w.changes <- r:
			case <-ctx.Done():
				return
			}
			if r.err == nil {
				break // deliver a change only once; an error is repeated for every later call of Next
			}
		}
	}
}

// Next implements [cib.Watch].
func (w *watch) Next(ctx context.Context) (cib.Change, error) {
	select {
	case r := <-w.changes:
		return r.change, r.err
	case <-w.done:
		return cib.Change{}, cib.ErrClosed
	case <-ctx.Done():
		return cib.Change{}, ctx.Err()
	}
}

// Close implements [cib.Watch].
func (w *watch) Close() error {
	w.cancel()
	<-w.done
	return nil
}
