// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// Limits on a server's connections.
const (
	// greetTimeout limits the wait for the first bytes of a connection.
	greetTimeout = 5 * time.Second
	maxDirectIn  = 2048 // maximum number of direct connections
	acceptPause  = 50 * time.Millisecond
)

// A Server serves calls over gRPC, and also serves bidirectional streams over direct
// connections (see [DirectConn]). Both use the same handlers, access table and error
// table.
type Server struct {
	*grpc.Server
	guard   *guard
	errs    ErrorTable
	streams map[string]directMethod
	// unbounded reports whether a caller is exempt from the per-user connection limit.
	unbounded func(Cred) bool

	mu    sync.Mutex
	conns map[net.Conn]bool // guarded by mu; the open direct connections
	ended bool              // guarded by mu
	wg    sync.WaitGroup
}

type directMethod struct {
	impl any
	desc *grpc.StreamDesc
}

// RegisterService implements grpc.ServiceRegistrar.
func (s *Server) RegisterService(desc *grpc.ServiceDesc, impl any) {
	s.Server.RegisterService(desc, impl)
	for i := range desc.Streams {
		if d := &desc.Streams[i]; d.ClientStreams && d.ServerStreams {
			s.streams["/"+desc.ServiceName+"/"+d.StreamName] = directMethod{impl, d}
		}
	}
}

// A dispatcher accepts connections and routes each to gRPC or to the direct protocol,
// depending on its first byte.
type dispatcher struct {
	net.Listener
	srv     *Server
	forGRPC chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func (s *Server) newDispatcher(lis net.Listener) *dispatcher {
	d := &dispatcher{Listener: lis, srv: s, forGRPC: make(chan net.Conn), closed: make(chan struct{})}
	go d.accept()
	return d
}

// Accept returns the next gRPC connection.
func (d *dispatcher) Accept() (net.Conn, error) {
	select {
	case c := <-d.forGRPC:
		return c, nil
	case <-d.closed:
		return nil, net.ErrClosed
	}
}

// Close stops accepting connections.
func (d *dispatcher) Close() error {
	d.once.Do(func() { close(d.closed) })
	return d.Listener.Close()
}

func (d *dispatcher) accept() {
	for {
		c, err := d.Listener.Accept()
		if err == nil {
			go d.route(c)
			continue
		}
		// Retry after a temporary error, such as running out of file descriptors.
		select {
		case <-d.closed:
			return
		case <-time.After(acceptPause):
		}
	}
}

// route peeks at the first byte of a connection and passes the connection to the right
// handler.
func (d *dispatcher) route(c net.Conn) {
	first, err := peek(c)
	switch {
	case err != nil:
		_ = c.Close() // the client sent nothing
	case first == directMagic[0]:
		d.srv.serveDirect(c)
	default:
		select {
		case d.forGRPC <- c:
		case <-d.closed:
			_ = c.Close() // the server is shutting down
		}
	}
}

func peek(c net.Conn) (byte, error) {
	u, ok := socketOf(c)
	if !ok {
		return 0, errors.New("ipc: not a unix socket")
	}
	if err := u.SetReadDeadline(time.Now().Add(greetTimeout)); err != nil {
		return 0, fmt.Errorf("ipc: set deadline: %w", err)
	}
	rc, err := u.SyscallConn()
	if err != nil {
		return 0, fmt.Errorf("ipc: access the raw socket: %w", err)
	}
	var b [1]byte
	n, failed := 0, error(nil)
	err = rc.Read(func(fd uintptr) bool {
		n, _, failed = unix.Recvfrom(int(fd), b[:], unix.MSG_PEEK|unix.MSG_DONTWAIT)
		return !errors.Is(failed, unix.EAGAIN) && !errors.Is(failed, unix.EINTR)
	})
	if err = errors.Join(err, failed); err != nil {
		return 0, err
	}
	if n == 0 {
		return 0, io.EOF
	}
	return b[0], u.SetReadDeadline(time.Time{})
}

// The enter method registers a direct connection. It fails if the server is shutting down or has
// too many connections. The leave method unregisters the connection.
func (s *Server) enter(c net.Conn) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return status.Error(codes.Unavailable, "ipc: the daemon is shutting down")
	}
	if len(s.conns) >= maxDirectIn {
		return status.Errorf(codes.ResourceExhausted, "ipc: too many direct connections (%d)", len(s.conns))
	}
	s.conns[c] = true
	s.wg.Add(1)
	return nil
}

func (s *Server) leave(c net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	s.wg.Done()
}

// endDirect waits for the direct streams to end. If some streams are still open after the grace period, endDirect
// closes their connections.
func (s *Server) endDirect(grace time.Duration) {
	s.mu.Lock()
	s.ended = true
	s.mu.Unlock()
	force := time.AfterFunc(grace, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for c := range s.conns {
			_ = c.Close() // makes the stream's handler return
		}
	})
	s.wg.Wait()
	force.Stop()
}

// serveDirect serves one direct stream.
func (s *Server) serveDirect(c net.Conn) {
	defer func() { _ = c.Close() }() // the client already has the status or is gone
	quick, err := newQuickConn(c)
	if err != nil {
		return
	}
	st := &serverStream{conn: c, quick: quick, r: newFrameReader(quick)}
	err = s.enter(c)
	if err == nil {
		defer s.leave(c)
		err = s.handle(st)
	}
	if err == nil {
		err = status.Error(codes.OK, "")
	}
	end, ok := status.FromError(err)
	if !ok {
		end = status.New(codes.Unknown, err.Error())
	}
	if b, err := appendFrame(nil, frameEnd, end.Proto()); err == nil {
		_ = st.write(b)
	}
}

func (s *Server) handle(st *serverStream) error {
	if err := st.conn.SetReadDeadline(time.Now().Add(greetTimeout)); err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	name, err := readGreeting(st.r.r)
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	if err := st.conn.SetReadDeadline(time.Time{}); err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	info, err := readCred(st.conn)
	if err != nil {
		return status.Error(codes.PermissionDenied, err.Error())
	}
	m, ok := s.streams[name]
	if !ok {
		return status.Errorf(codes.Unimplemented, "ipc: no such stream %q", name)
	}
	ctx := peer.NewContext(context.Background(), &peer.Peer{Addr: st.conn.RemoteAddr(), AuthInfo: info})
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	st.ctx = ctx
	return s.guard.stream(m.impl, st, &grpc.StreamServerInfo{FullMethod: name, IsClientStream: true, IsServerStream: true},
		func(srv any, ss grpc.ServerStream) error { return s.errs.ToStatus(m.desc.Handler(srv, ss)) })
}

// A serverStream is the server side of a direct stream. One goroutine may receive while
// another sends.
type serverStream struct {
	ctx   context.Context //nolint:containedctx // required by grpc.ServerStream
	conn  net.Conn
	quick *quickConn // wraps conn
	r     frameReader
	out   []byte
}

var _ grpc.ServerStream = (*serverStream)(nil)

// IsDirect reports whether a stream has its own connection and therefore accepts [Framed]
// messages.
func IsDirect(s grpc.ServerStream) bool {
	_, ok := s.(*serverStream)
	return ok
}

// SetHeader does nothing, because direct streams carry no metadata.
func (s *serverStream) SetHeader(metadata.MD) error { return nil }

// SendHeader does nothing.
func (s *serverStream) SendHeader(metadata.MD) error { return nil }

// SetTrailer does nothing.
func (s *serverStream) SetTrailer(metadata.MD) {}

// Context returns the stream's context.
func (s *serverStream) Context() context.Context { return s.ctx }

// SendMsg sends a message. It blocks if the client is not reading.
func (s *serverStream) SendMsg(m any) error {
	var err error
	if s.out, err = appendFrame(s.out[:0], frameMessage, m); err != nil {
		return err
	}
	err = s.write(s.out)
	if cap(s.out) > maxKept {
		s.out = nil
	}
	return err
}

func (s *serverStream) write(b []byte) error {
	if _, err := s.quick.Write(b); err != nil {
		return status.Error(codes.Canceled, "ipc: client disconnected: "+err.Error())
	}
	return nil
}

// RecvMsg receives a message. It returns io.EOF after the client has closed its sending
// side.
func (s *serverStream) RecvMsg(m any) error {
	err := s.r.next(m)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errEnd):
		return io.EOF
	}
	return status.Error(codes.Canceled, "ipc: client disconnected: "+err.Error())
}
