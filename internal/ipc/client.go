// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"fmt"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/experimental"
)

// Backoff parameters for reconnecting. The delays are short, because a crashed daemon
// restarts within moments and a failover may be waiting for it.
const (
	dialBase    = 10 * time.Millisecond
	dialMax     = 250 * time.Millisecond
	dialFactor  = 1.6
	dialJitter  = 0.2
	dialTimeout = 2 * time.Second
)

// An opener connects to the Unix socket at a path.
type opener = func(ctx context.Context, path string) (net.Conn, error)

// A DialOption configures a client.
type DialOption func(*opener)

// The Through option makes a client use the given function to connect to the socket. The function may let a helper
// process make the connection. The daemon then sees the credentials of the helper process instead of those of the
// client.
func Through(open func(ctx context.Context, path string) (net.Conn, error)) DialOption {
	return func(o *opener) { *o = open }
}

func openerOf(options []DialOption) opener {
	open := dialUnix
	for _, o := range options {
		o(&open)
	}
	return open
}

// Dial returns a connection to the daemon that listens on a Unix socket. The socket is not opened until the first
// RPC, and is reopened after the daemon restarts. While the daemon is down, calls fail immediately with
// Unavailable. The daemon must run as root, as [UserName] or as the same user as the calling process.
func Dial(path string, options ...DialOption) (*grpc.ClientConn, error) {
	conn, err := grpc.NewClient("passthrough:///"+path,
		grpc.WithContextDialer(openerOf(options)),
		grpc.WithTransportCredentials(peerTransport{trusted: trustedServer}),
		grpc.WithAuthority("localhost"),
		grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig(),
		grpc.WithInitialWindowSize(windowBytes),
		grpc.WithInitialConnWindowSize(windowBytes),
		experimental.WithBufferPool(&buffers),
		grpc.WithReadBufferSize(bufferBytes),
		grpc.WithWriteBufferSize(bufferBytes),
		grpc.WithIdleTimeout(0),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: dialBase, Multiplier: dialFactor, Jitter: dialJitter, MaxDelay: dialMax},
			MinConnectTimeout: dialTimeout,
		}),
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(MaxMessage),
			grpc.MaxCallSendMsgSize(MaxMessage),
		),
	)
	if err != nil {
		return nil, fmt.Errorf("ipc: dial %s: %w", path, err)
	}
	return conn, nil
}

func dialUnix(ctx context.Context, path string) (net.Conn, error) {
	addr, done, err := sockAddr(path)
	if err != nil {
		return nil, err
	}
	defer done()
	var d net.Dialer
	return d.DialContext(ctx, "unix", addr.Name)
}
