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
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// maxDirect bounds the direct connections of one client: each costs both sides a
// descriptor. Streams beyond it share the gRPC connection.
const maxDirect = 32

// A DirectConn is a connection whose streams in both directions have sockets of
// their own, which costs a fraction of what gRPC's framing does; all else goes
// over gRPC, a call that comes alone by a [line].
type DirectConn struct {
	path string
	dial opener
	open atomic.Int32

	life context.Context //nolint:containedctx // ends with Close
	end  context.CancelFunc

	turn sync.Mutex // held for a whole call
	line *line      // guarded by turn

	mu   sync.Mutex
	conn *grpc.ClientConn // guarded by mu; most tools never need it
}

// DialDirect is [Dial] for a daemon with streams or calls that must be fast.
func DialDirect(path string, options ...DialOption) (*DirectConn, error) {
	life, end := context.WithCancel(context.Background())
	return &DirectConn{path: path, dial: openerOf(options), life: life, end: end}, nil
}

var errClosing = status.Error(codes.Canceled, "ipc: the client is closed")

// shared returns the connection that takes any number of calls at a time.
func (c *DirectConn) shared() (conn *grpc.ClientConn, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.life.Err() != nil {
		return nil, errClosing
	}
	if c.conn == nil {
		c.conn, err = Dial(c.path, Through(c.dial))
	}
	return c.conn, err
}

// Close ends the calls under way. Direct streams end with their contexts.
func (c *DirectConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.end(); c.conn != nil {
		return c.conn.Close()
	}
	return nil
}

// Invoke makes a call.
func (c *DirectConn) Invoke(ctx context.Context, method string, req, reply any, opts ...grpc.CallOption) error {
	if err := c.invokeAlone(ctx, method, req, reply, opts); !errors.Is(err, errNotTaken) {
		return err
	}
	conn, err := c.shared()
	if err != nil {
		return err
	}
	return conn.Invoke(ctx, method, req, reply, opts...)
}

// invokeAlone makes a call over the line, or returns errNotTaken.
func (c *DirectConn) invokeAlone(ctx context.Context, method string, req, reply any, opts []grpc.CallOption) error {
	server := new(peer.Peer)
	for _, o := range opts {
		if p, ok := o.(grpc.PeerCallOption); ok {
			server = p.PeerAddr
		} else if matters(o) {
			return errNotTaken
		}
	}
	if m, ok := req.(proto.Message); !ok || proto.Size(m) > maxLineRequest || ctx.Err() != nil || c.life.Err() != nil || !c.turn.TryLock() {
		return errNotTaken
	}
	defer c.turn.Unlock()
	if c.line == nil {
		l, err := c.openLine(ctx)
		if err != nil {
			return errNotTaken // the other connection tells why
		}
		c.line = l
	}
	answer, err := c.line.call(ctx, method, req, reply)
	if !errors.Is(err, errNotTaken) {
		server.Addr = c.line.conn.RemoteAddr()
	}
	if err != nil || !c.line.usable() {
		c.line.close()
		c.line = nil
	}
	switch {
	case err == nil:
		return answer.Err()
	case errors.Is(err, errNotTaken):
		return err
	case ctx.Err() != nil:
		return status.FromContextError(ctx.Err()).Err()
	case c.life.Err() != nil:
		return errClosing
	}
	return status.Error(codes.Unavailable, "ipc: connection ended: "+err.Error())
}

func (c *DirectConn) openLine(ctx context.Context) (*line, error) {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, err := c.dial(dialing, c.path)
	if err != nil {
		return nil, err
	}
	l, err := newLine(c.life, conn)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return l, nil
}

func (c *DirectConn) sharedStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	conn, err := c.shared()
	if err != nil {
		return nil, err
	}
	return conn.NewStream(ctx, desc, method, opts...)
}

// NewStream begins a stream.
func (c *DirectConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	if !desc.ClientStreams || !desc.ServerStreams || slices.ContainsFunc(opts, matters) {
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

// matters tells whether an option changes what a stream does. Generated code sets
// one that does not.
func matters(o grpc.CallOption) bool {
	_, hint := o.(grpc.StaticMethodCallOption)
	return !hint
}

func (c *DirectConn) openDirect(ctx context.Context, method string) (*DirectStream, error) {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	nc, err := c.dial(dialing, c.path)
	if err != nil {
		if ctx.Err() != nil {
			return nil, status.FromContextError(ctx.Err()).Err()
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

// A DirectStream is a client's stream with a connection of its own. One goroutine
// may receive while others send.
type DirectStream struct {
	ctx     context.Context //nolint:containedctx // as grpc.ClientStream has it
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
		return nil, fmt.Errorf("ipc: %s is no unix socket", info.AuthType())
	}
	quick, err := newQuickConn(conn)
	if err != nil {
		return nil, err
	}
	if _, err := conn.Write(greet(method)); err != nil {
		return nil, fmt.Errorf("ipc: greet: %w", err)
	}
	s := &DirectStream{ctx: ctx, conn: conn, r: newFrameReader(quick), w: newFrameWriter(quick)}
	go s.w.run()
	return s, nil
}

// end closes the connection.
func (s *DirectStream) end() {
	s.once.Do(func() {
		close(s.w.stop)
		_ = s.conn.Close() // whoever uses it learns it there
		s.release()
	})
}

// Header is empty: direct streams carry no metadata.
func (s *DirectStream) Header() (metadata.MD, error) { return nil, nil }

// Trailer is empty.
func (s *DirectStream) Trailer() metadata.MD { return nil }

// Context is the stream's context.
func (s *DirectStream) Context() context.Context { return s.ctx }

// CloseSend tells the server that no more messages come.
func (s *DirectStream) CloseSend() error { return s.w.send(s.ctx, frameDone, nil) }

// SendMsg sends a message. As with gRPC, io.EOF says that the stream has ended
// and RecvMsg knows why.
func (s *DirectStream) SendMsg(m any) error { return s.SendContext(s.ctx, m) }

// SendContext is SendMsg with a context for this message alone: when that ends
// while the connection is full, nothing was sent.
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

// RecvMsg receives a message; io.EOF or a status ends the stream.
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
