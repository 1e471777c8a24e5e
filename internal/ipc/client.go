// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/status"
)

// Backoff parameters for reconnecting. The delays are short, because a crashed daemon
// restarts within moments and a failover may be waiting for it.
const (
	dialBase   = 10 * time.Millisecond
	dialMax    = 250 * time.Millisecond
	dialFactor = 1.6
	dialJitter = 0.2
)

const (
	// DefaultWait is how long a call without a deadline waits for a daemon that has accepted the connection but does not
	// answer. It exceeds the watchdog timeouts after which systemd replaces a hung daemon.
	DefaultWait = 35 * time.Second
	// handshakeLimit ends a connection attempt that outlasts the timeout of any call.
	handshakeLimit = 24 * time.Hour
)

// An opener connects to the Unix socket at a path.
type opener = func(ctx context.Context, path string) (net.Conn, error)

// A DialOption configures a client.
type DialOption func(*dialer)

// A dialer holds the settings of a client.
type dialer struct {
	path  string
	open  opener
	limit time.Duration             // see [WaitAtMost]; zero if unset
	check func(method string) error // see [Checking]
}

// The Through option makes a client use the given function to connect to the socket. The function may let a helper
// process make the connection. The daemon then sees the credentials of the helper process instead of those of the
// client.
func Through(open func(ctx context.Context, path string) (net.Conn, error)) DialOption {
	return func(d *dialer) { d.open = open }
}

// WaitAtMost limits how long a call waits for the daemon's first answer, even if the call's deadline is later. Zero sets no
// such limit.
func WaitAtMost(limit time.Duration) DialOption { return func(d *dialer) { d.limit = limit } }

// Checking makes a client pass the full name of each method to check before the call. If check returns an error, nothing is
// sent and the call returns that error.
func Checking(check func(method string) error) DialOption { return func(d *dialer) { d.check = check } }

func newDialer(path string, options []DialOption) *dialer {
	d := &dialer{path: path, open: dialUnix, check: func(string) error { return nil }}
	for _, o := range options {
		o(d)
	}
	return d
}

// waiting returns the context for a call's wait for a connection.
func (d *dialer) waiting(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok && d.limit == 0 {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, cmp.Or(d.limit, DefaultWait))
}

// gaveUp returns the error for a wait that has ended without a connection.
func (d *dialer) gaveUp(wait context.Context) error {
	if errors.Is(wait.Err(), context.Canceled) {
		return status.FromContextError(wait.Err()).Err()
	}
	daemon := strings.TrimSuffix(filepath.Base(d.path), filepath.Ext(d.path))
	return StatusError(codes.DeadlineExceeded, silentReason,
		daemon+" is running but does not answer; try again, and check the node's load and the daemon's log", nil)
}

// prepare runs before each call. It returns once the daemon has answered or the attempt to connect has failed. In the second
// case, the call itself reports the failure.
func (d *dialer) prepare(ctx context.Context, conn *grpc.ClientConn, method string) error {
	if err := d.check(method); err != nil || conn.GetState() == connectivity.Ready {
		return err
	}
	wait, cancel := d.waiting(ctx)
	defer cancel()
	for s := conn.GetState(); s == connectivity.Idle || s == connectivity.Connecting; s = conn.GetState() {
		conn.Connect()
		if !conn.WaitForStateChange(wait, s) {
			return d.gaveUp(wait)
		}
	}
	return nil
}

func (d *dialer) unary(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, next grpc.UnaryInvoker, opts ...grpc.CallOption,
) error {
	if err := d.prepare(ctx, conn, method); err != nil {
		return err
	}
	return next(ctx, method, req, reply, conn, opts...)
}

func (d *dialer) stream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, next grpc.Streamer, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	if err := d.prepare(ctx, conn, method); err != nil {
		return nil, err
	}
	return next(ctx, desc, conn, method, opts...)
}

// Dial returns a connection to the daemon that listens on a Unix socket. The socket is not opened until the first
// RPC, and is reopened after the daemon restarts. While the daemon is down, calls fail immediately with
// Unavailable. If the daemon is merely slow, a call waits until its deadline, or else for [DefaultWait], and then fails with
// [ErrSilent]. The daemon must run as root, as [UserName] or as the same user as the calling process.
func Dial(path string, options ...DialOption) (*grpc.ClientConn, error) {
	return newDialer(path, options).dial()
}

func (d *dialer) dial() (*grpc.ClientConn, error) {
	conn, err := grpc.NewClient("passthrough:///"+d.path,
		grpc.WithContextDialer(d.open),
		grpc.WithUnaryInterceptor(d.unary),
		grpc.WithStreamInterceptor(d.stream),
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
			MinConnectTimeout: handshakeLimit,
		}),
		grpc.WithDefaultCallOptions(
			grpc.MaxCallRecvMsgSize(MaxMessage),
			grpc.MaxCallSendMsgSize(MaxMessage),
		),
	)
	if err != nil {
		return nil, fmt.Errorf("ipc: dial %s: %w", d.path, err)
	}
	return conn, nil
}

func dialUnix(ctx context.Context, path string) (net.Conn, error) {
	addr, done, err := sockAddr(path)
	if err != nil {
		return nil, err
	}
	defer done()
	for {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", addr.Name)
		if !errors.Is(err, syscall.EAGAIN) { // EAGAIN means that the daemon's queue of new connections is full.
			return conn, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(dialMax):
		}
	}
}
