// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ping checks whether a local daemon answers on its socket.
//
// A ping calls a method that no daemon implements. The daemon's error reply proves that
// the process is alive and gets CPU time. This check costs almost nothing and works with
// the daemons of every release.
package ping

import (
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/quorate/quorate/internal/ipc"
)

// A Pinger pings one daemon. It is safe for concurrent use.
type Pinger struct {
	conn *grpc.ClientConn
}

// New creates a pinger for the daemon at a Unix socket. The daemon need not be running yet.
func New(path string) (*Pinger, error) {
	conn, err := ipc.Dial(path)
	if err != nil {
		return nil, err
	}
	return &Pinger{conn: conn}, nil
}

// Ping returns nil if the daemon answers before ctx ends.
func (p *Pinger) Ping(ctx context.Context) error {
	err := p.conn.Invoke(ctx, ipc.PingMethod, &emptypb.Empty{}, &emptypb.Empty{})
	if code := status.Code(err); code == codes.Unavailable || code == codes.DeadlineExceeded || code == codes.Canceled {
		return fmt.Errorf("ping: %w", err)
	}
	return nil
}

// Close closes the connection.
func (p *Pinger) Close() error { return p.conn.Close() }
