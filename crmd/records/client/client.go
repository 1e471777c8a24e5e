// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/crmd/server/wire"
	"github.com/quorate/quorate/internal/ipc"
	recordsv1 "github.com/quorate/quorate/proto/records/v1"
)

// A Client is a connection to crmd.
type Client struct {
	conn *grpc.ClientConn
	api  recordsv1.RecordsClient
	errs ipc.ErrorTable
}

// Dial returns a client for the daemon's socket. The client connects on first use.
func Dial(path string, options ...ipc.DialOption) (*Client, error) {
	conn, err := ipc.Dial(path, options...)
	if err != nil {
		return nil, err
	}
	return &Client{conn, recordsv1.NewRecordsClient(conn), wire.Errors()}, nil
}

// Close closes the connection.
func (c *Client) Close() error { return c.conn.Close() }

// Access implements [records.Records].
func (c *Client) Access(ctx context.Context) (records.Access, error) {
	r, err := c.api.Access(ctx, &recordsv1.AccessRequest{})
	return records.Access{
		Roles:     r.GetRoles(),
		ReadOnly:  r.GetReadOnly(),
		Hides:     r.GetHides(),
		Blind:     r.GetBlind(),
		Protected: r.GetProtected(),
	}, c.errs.FromStatus(err)
}

// Changes implements [records.Records].
func (c *Client) Changes(ctx context.Context) (list []records.Change, err error) {
	r, err := c.api.Changes(ctx, &recordsv1.ChangesRequest{})
	for _, ch := range r.GetChanges() {
		list = append(list, records.Change{
			Epoch:  ch.GetEpoch(),
			At:     ch.GetAt().AsTime(),
			User:   ch.GetUser(),
			Client: ch.GetClient(),
			Node:   ch.GetNode(),
			Words:  ch.GetWords(),
		})
	}
	return list, c.errs.FromStatus(err)
}

// Reverse implements [records.Records].
func (c *Client) Reverse(ctx context.Context, epoch uint64) (merge.Change, error) {
	r, err := c.api.Reverse(ctx, &recordsv1.ReverseRequest{Epoch: epoch})
	if err != nil {
		return merge.Change{}, c.errs.FromStatus(err)
	}
	return merge.Parse(r.GetChange())
}

// Inputs implements [records.Records].
func (c *Client) Inputs(ctx context.Context) (list []records.Input, nodes []string, err error) {
	r, err := c.api.Inputs(ctx, &recordsv1.InputsRequest{})
	for _, i := range r.GetInputs() {
		list = append(list, records.Input{Node: i.GetNode(), Name: i.GetName(), Saved: i.GetSaved().AsTime()})
	}
	return list, r.GetNodes(), c.errs.FromStatus(err)
}

// Read implements [records.Records].
func (c *Client) Read(ctx context.Context, node, name string) ([]byte, error) {
	r, err := c.api.Read(ctx, &recordsv1.ReadRequest{Node: node, Name: name})
	return r.GetData(), c.errs.FromStatus(err)
}

// CheckDevice implements [records.Records].
func (c *Client) CheckDevice(ctx context.Context, device string) (list []records.Check, err error) {
	r, err := c.api.CheckDevice(ctx, &recordsv1.CheckDeviceRequest{Device: device})
	for _, ch := range r.GetChecks() {
		list = append(list, records.Check{Node: ch.GetNode(), Failure: ch.GetFailure(), Took: ch.GetTook().AsDuration()})
	}
	return list, c.errs.FromStatus(err)
}

// Machines implements [records.Inspector].
func (c *Client) Machines(ctx context.Context) (reports []machine.Report, err error) {
	r, err := recordsv1.NewInspectorClient(c.conn).Machines(ctx, &recordsv1.MachinesRequest{})
	if err != nil {
		return nil, c.errs.FromStatus(err)
	}
	if err := json.Unmarshal(r.GetReports(), &reports); err != nil {
		return nil, fmt.Errorf("records: decoding the reports of the machines: %w", err)
	}
	return reports, nil
}
