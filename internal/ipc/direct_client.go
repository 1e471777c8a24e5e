// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// maxDirect limits how many streams of one client can each have a dedicated socket. The limit exists because each
// socket uses a file descriptor in both the client and the server. Additional streams share the gRPC connection.
const maxDirect = 32

// A DirectConn is a client connection that gives each bidirectional stream its own
// socket, which is much cheaper than gRPC's HTTP/2 framing. All other calls use gRPC.
type DirectConn struct {
	dialer *dialer
	open   atomic.Int32

	mu     sync.Mutex
	conn   *grpc.ClientConn // guarded by mu; nil until first use
	closed bool             // guarded by mu
}

// DialDirect is like [Dial], but returns a [DirectConn].
func DialDirect(path string, options ...DialOption) (*DirectConn, error) {
	return &DirectConn{dialer: newDialer(path, options)}, nil
}

var errClosing = status.Error(codes.Canceled, "ipc: the client is closed")

// The shared method returns the gRPC connection, creating it if necessary.
func (c *DirectConn) shared() (conn *grpc.ClientConn, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, errClosing
	}
	if c.conn == nil {
		c.conn, err = c.dialer.dial()
	}
	return c.conn, err
}

// Close cancels the gRPC calls in progress. It does not affect direct streams, which end
// when their contexts are done.
func (c *DirectConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.conn != nil {
		return c.conn.Close()
	}
	return nil
}

// Invoke performs a unary call.
func (c *DirectConn) Invoke(ctx context.Context, method string, req, reply any, opts ...grpc.CallOption) error {
	conn, err := c.shared()
	if err != nil {
		return err
	}
	return conn.Invoke(ctx, method, req, reply, opts...)
}

func (c *DirectConn) sharedStream(
	ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	conn, err := c.shared()
	if err != nil {
		return nil, err
	}
	return conn.NewStream(ctx, desc, method, opts...)
}

// NewStream starts a stream, on its own socket if possible.
func (c *DirectConn) NewStream(
	ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	if !desc.ClientStreams || !desc.ServerStreams || slices.ContainsFunc(opts, affectsStream) {
		return c.sharedStream(ctx, desc, method, opts...)
	}
	if c.open.Add(1) > maxDirect {
		c.open.Add(-1)
		return c.sharedStream(ctx, desc, method, opts...)
	}
	s, err := c.openDirect(ctx, method)
	if err != nil {
		c.open.Add(-1)
		return nil, err
	}
	return s, nil
}

// affectsStream reports whether a call option changes a stream's behavior. The
// StaticMethod option, which generated code always passes, has no such effect.
func affectsStream(o grpc.CallOption) bool {
	_, hint := o.(grpc.StaticMethodCallOption)
	return !hint
}

func (c *DirectConn) openDirect(ctx context.Context, method string) (*DirectStream, error) {
	if err := c.dialer.check(method); err != nil {
		return nil, err
	}
	wait, cancel := c.dialer.waiting(ctx)
	defer cancel()
	nc, err := c.dialer.open(wait, c.dialer.path)
	if err != nil {
		if wait.Err() != nil {
			return nil, c.dialer.gaveUp(wait)
		}
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	s, err := newDirectStream(ctx, nc, method)
	if err != nil {
		return nil, errors.Join(status.Error(codes.Unavailable, err.Error()), nc.Close())
	}
	s.release = func() { c.open.Add(-1) }
	s.unwatch = context.AfterFunc(ctx, s.end)
	return s, nil
}

// A DirectStream is the client side of a stream that has its own socket. One goroutine
// may receive while others send.
type DirectStream struct {
	ctx     context.Context //nolint:containedctx // required by grpc.ClientStream
	conn    *net.UnixConn
	r       frameReader
	w       *frameWriter
	once    sync.Once
	release func()
	unwatch func() bool
}

var _ grpc.ClientStream = (*DirectStream)(nil)

func newDirectStream(ctx context.Context, nc net.Conn, method string) (*DirectStream, error) {
	_, info, err := (peerTransport{trusted: trustedServer}).ClientHandshake(ctx, "", nc)
	if err != nil {
		return nil, err
	}
	conn, ok := nc.(*net.UnixConn)
	if !ok {
		return nil, fmt.Errorf("ipc: %s is not a unix socket", info.AuthType())
	}
	quick, err := newQuickConn(conn)
	if err != nil {
		return nil, err
	}
	if _, err := conn.Write(greet(method)); err != nil {
		return nil, fmt.Errorf("ipc: send greeting: %w", err)
	}
	s := &DirectStream{ctx: ctx, conn: conn, r: newFrameReader(quick), w: newFrameWriter(quick)}
	go s.w.run()
	return s, nil
}

// end closes the connection.
func (s *DirectStream) end() {
	s.once.Do(func() {
		close(s.w.stop)
		_ = s.conn.Close() // pending reads and writes report the error
		s.release()
	})
}

// Header returns nil, because direct streams carry no metadata.
func (s *DirectStream) Header() (metadata.MD, error) { return nil, nil }

// Trailer returns nil, because direct streams carry no metadata.
func (s *DirectStream) Trailer() metadata.MD { return nil }

// Context returns the stream's context.
func (s *DirectStream) Context() context.Context { return s.ctx }

// CloseSend signals to the server that the client will send no more messages.
func (s *DirectStream) CloseSend() error { return s.w.send(s.ctx, frameDone, nil) }

// SendMsg sends a message. As in gRPC, io.EOF means that the stream has ended and that
// RecvMsg returns the reason.
func (s *DirectStream) SendMsg(m any) error { return s.SendContext(s.ctx, m) }

// SendContext is like SendMsg, but takes a context for this one message. If ctx is done
// while the send buffer is full, the message is not sent.
func (s *DirectStream) SendContext(ctx context.Context, m any) error {
	err := s.w.send(ctx, frameMessage, m)
	if err == nil || ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return err
	}
	if _, ok := status.FromError(err); ok {
		return err
	}
	return io.EOF
}

// ExpectBurst announces that several messages are about to be sent. The first message is then batched with the
// following ones instead of being written immediately. If only one message is sent, that message is still
// delivered.
func (s *DirectStream) ExpectBurst() {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	s.w.more = true
}

// RecvMsg receives a message. At the end of the stream, it returns io.EOF or a status
// error.
func (s *DirectStream) RecvMsg(m any) error {
	err := s.r.next(m)
	if err == nil {
		return nil
	}
	s.unwatch()
	s.end()
	if s.ctx.Err() != nil {
		return status.FromContextError(s.ctx.Err()).Err()
	}
	if errors.Is(err, errEnd) {
		return io.EOF
	}
	if _, ok := status.FromError(err); ok {
		return err
	}
	return status.Error(codes.Unavailable, "ipc: connection ended: "+err.Error())
}
