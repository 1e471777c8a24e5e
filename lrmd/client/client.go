// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/server/wire"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// A Client implements [lrmd.Executor] over a socket.
type Client struct {
	conn    *grpc.ClientConn
	api     lrmdv1.ExecutorClient
	notices lrmdv1.NoticesClient
	errs    ipc.ErrorTable
}

var _ lrmd.Executor = (*Client)(nil)

// Dial returns a client for the daemon that listens at path. It does not connect until
// the first call.
func Dial(path string, options ...ipc.DialOption) (*Client, error) {
	conn, err := ipc.Dial(path, options...)
	if err != nil {
		return nil, fmt.Errorf("client: dial lrmd: %w", err)
	}
	return &Client{conn: conn, api: lrmdv1.NewExecutorClient(conn), notices: lrmdv1.NewNoticesClient(conn), errs: wire.Errors()}, nil
}

// Execute implements [lrmd.Executor].
func (c *Client) Execute(ctx context.Context, op lrmd.Op) (int, error) {
	var daemon peer.Peer // gRPC fills this in as soon as the call has a stream.
	resp, err := c.api.Execute(ctx, &lrmdv1.ExecuteRequest{Op: wire.FromOp(op), Permit: wire.FromPermit(op.Permit)}, grpc.Peer(&daemon))
	if err != nil && daemon.Addr == nil {
		return 0, fmt.Errorf("%w (%w)", c.errs.FromStatus(err), ipc.ErrNotConnected)
	}
	return int(resp.GetCallId()), c.errs.FromStatus(err)
}

// Cancel implements [lrmd.Executor].
func (c *Client) Cancel(ctx context.Context, resource, action string, interval time.Duration) (bool, error) {
	resp, err := c.api.Cancel(ctx, &lrmdv1.CancelRequest{Resource: resource, Action: action, Interval: durationpb.New(interval)})
	return resp.GetKnown(), c.errs.FromStatus(err)
}

// Forget implements [lrmd.Executor].
func (c *Client) Forget(ctx context.Context, resource string) error {
	_, err := c.api.Forget(ctx, &lrmdv1.ForgetRequest{Resource: resource})
	return c.errs.FromStatus(err)
}

// Disown implements [lrmd.Executor].
func (c *Client) Disown(ctx context.Context, resource string) error {
	_, err := c.api.Forget(ctx, &lrmdv1.ForgetRequest{Resource: resource, Disown: true})
	return c.errs.FromStatus(err)
}

// Seal implements [lrmd.Executor].
func (c *Client) Seal(ctx context.Context, tag string) error {
	_, err := c.notices.Seal(ctx, &lrmdv1.SealRequest{Tag: tag})
	return c.errs.FromStatus(err)
}

// Pin implements [lrmd.Executor].
func (c *Client) Pin(ctx context.Context, permit hold.Permit, resource, source string) error {
	_, err := c.notices.Pin(ctx, &lrmdv1.PinRequest{Permit: wire.FromPermit(permit), Resource: resource, Source: source})
	return c.errs.FromStatus(err)
}

// SetUnits implements [lrmd.Executor].
func (c *Client) SetUnits(ctx context.Context, types []string) error {
	_, err := c.notices.SetUnits(ctx, &lrmdv1.SetUnitsRequest{Types: types})
	return c.errs.FromStatus(err)
}

// Metadata implements [lrmd.Executor].
func (c *Client) Metadata(ctx context.Context, a lrmd.Agent) (string, error) {
	resp, err := c.api.Metadata(ctx, &lrmdv1.MetadataRequest{Agent: wire.FromAgent(a)})
	return resp.GetXml(), c.errs.FromStatus(err)
}

// Agents implements [lrmd.Executor].
func (c *Client) Agents(ctx context.Context, class, provider string) ([]string, error) {
	resp, err := c.api.Agents(ctx, &lrmdv1.AgentsRequest{Class: class, Provider: provider})
	return resp.GetNames(), c.errs.FromStatus(err)
}

// Providers implements [lrmd.Executor].
func (c *Client) Providers(ctx context.Context, typ string) ([]string, error) {
	resp, err := c.api.Providers(ctx, &lrmdv1.ProvidersRequest{Type: typ})
	return resp.GetNames(), c.errs.FromStatus(err)
}

// Classes implements [lrmd.Executor].
func (c *Client) Classes(ctx context.Context) ([]string, error) {
	resp, err := c.api.Classes(ctx, &lrmdv1.ClassesRequest{})
	return resp.GetNames(), c.errs.FromStatus(err)
}

// Close implements [lrmd.Executor]. It closes the connection and does not stop the
// daemon.
func (c *Client) Close() error { return c.conn.Close() }
