// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/experimental"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

// MaxMessage is the maximum size of a request or response in bytes. It allows for the
// largest multicast or CIB (64 MiB) plus overhead.
const MaxMessage = 65 << 20

// These constants configure the gRPC server.
const (
	maxStreams  = 1024
	workers     = 24 // number of reused goroutines; calls beyond that number start new goroutines
	windowBytes = 1 << 20
	bufferBytes = 128 << 10 // size of the read and write buffers
	stopGrace   = 300 * time.Millisecond
)

// NewServer returns a gRPC server that identifies its callers, checks their access against
// the method table and converts errors with the error table. A panic in a handler is not
// recovered, because the daemon must not keep serving after an invariant has been
// violated.
func NewServer(methods MethodTable, errs ErrorTable, log *slog.Logger, options ...Option) *Server {
	g := newGuard(methods, log)
	for _, o := range options {
		o(g)
	}
	s := grpc.NewServer(
		grpc.Creds(peerTransport{}),
		grpc.ChainUnaryInterceptor(g.unary, errs.unary),
		grpc.ChainStreamInterceptor(g.stream, errs.stream),
		grpc.MaxRecvMsgSize(MaxMessage),
		grpc.MaxSendMsgSize(MaxMessage),
		grpc.NumStreamWorkers(workers),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.InitialWindowSize(windowBytes),
		grpc.InitialConnWindowSize(windowBytes),
		experimental.BufferPool(&buffers),
		grpc.ReadBufferSize(bufferBytes),
		grpc.WriteBufferSize(bufferBytes),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
		grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
			return status.Error(codes.Unimplemented, "ipc: no such method")
		}),
	)
	return &Server{
		Server: s, guard: g, errs: errs, streams: map[string]directMethod{}, conns: map[net.Conn]bool{},
		unbounded: func(c Cred) bool { return g.permits(c, AccessAdmin) },
	}
}

func (t ErrorTable) unary(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	resp, err := next(ctx, req)
	return resp, t.ToStatus(err)
}

func (t ErrorTable) stream(srv any, ss grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	return t.ToStatus(next(srv, ss))
}

// Serve serves on lis until ctx is done. It then gives calls in progress a short grace
// period before it cancels them.
func Serve(ctx context.Context, srv *Server, lis net.Listener) error {
	failed := make(chan error, 1)
	lis = newCallers(lis, srv.guard.log, srv.unbounded)
	if len(srv.streams) > 0 {
		lis = srv.newDispatcher(lis)
	}
	go func() { failed <- srv.Serve(lis) }()
	select {
	case err := <-failed:
		return fmt.Errorf("ipc: serve %s: %w", lis.Addr(), err)
	case <-ctx.Done():
	}
	force := time.AfterFunc(stopGrace, srv.Stop)
	direct := make(chan struct{})
	go func() {
		defer close(direct)
		srv.endDirect(stopGrace)
	}()
	srv.GracefulStop()
	force.Stop()
	<-direct
	if err := <-failed; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
		return fmt.Errorf("ipc: stop %s: %w", lis.Addr(), err)
	}
	return nil
}

// Listen creates a daemon's Unix socket with mode 0660, and creates the socket's directory if necessary. If this
// process runs as root and the group haclient exists, the socket belongs to that group. Listen replaces a stale
// socket file, but returns an error if another process is listening on the socket.
func Listen(path string) (net.Listener, error) {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("ipc: create the socket directory: %w", err)
	}
	giveToGroup(dir)
	if err := removeStale(path); err != nil {
		return nil, err
	}
	addr, done, err := sockAddr(path)
	if err != nil {
		return nil, err
	}
	defer done()
	lis, err := net.ListenUnix("unix", addr)
	if err != nil {
		return nil, fmt.Errorf("ipc: listen on %s: %w", path, err)
	}
	// By default, closing a listener removes the file at the listener's address. That default would not work here,
	// because the address might be a temporary path under /proc instead of the socket's real path.
	lis.SetUnlinkOnClose(false)
	if err := os.Chmod(path, 0o660); err != nil {
		return nil, errors.Join(fmt.Errorf("ipc: set mode of socket: %w", err), lis.Close())
	}
	giveToGroup(path)
	return &unlinkListener{Listener: lis, path: path}, nil
}

// An unlinkListener removes the socket file when it is closed.
type unlinkListener struct {
	net.Listener
	path string
}

func (l *unlinkListener) Close() error {
	rm := os.Remove(l.path)
	if errors.Is(rm, os.ErrNotExist) {
		rm = nil
	}
	return errors.Join(rm, l.Listener.Close())
}

// giveToGroup sets the group of path to haclient. If haclient does not exist or the
// process is not root, the file is left unchanged. That is safe, because fewer users then
// have access.
func giveToGroup(path string) {
	if gid, ok := lookupGroup(GroupName); ok && os.Geteuid() == 0 {
		_ = os.Chown(path, -1, int(gid))
	}
}

func removeStale(path string) error {
	fi, err := os.Lstat(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("ipc: check the existing socket: %w", err)
	}
	if fi.Mode()&os.ModeSocket == 0 {
		return fmt.Errorf("ipc: %s exists and is not a socket: remove it", path)
	}
	conn, err := dialUnix(context.Background(), path)
	if err == nil {
		return errors.Join(fmt.Errorf("ipc: another process already listens on %s", path), conn.Close())
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("ipc: remove stale socket: %w", err)
	}
	return nil
}

// maxSunPath is the longest path that fits in a sockaddr_un.
const maxSunPath = len(unix.RawSockaddrUnix{}.Path) - 1

// sockAddr returns a socket address for path. The path can be too long for a socket address if the
// node has its own root directory. In that case, sockAddr opens the socket's directory and returns
// a shorter address under /proc/self/fd. The returned function closes the directory.
func sockAddr(path string) (addr *net.UnixAddr, done func(), err error) {
	if len(path) <= maxSunPath {
		return &net.UnixAddr{Name: path, Net: "unix"}, func() {}, nil
	}
	fd, err := unix.Open(filepath.Dir(path), unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("ipc: open the directory of socket %s: %w", path, err)
	}
	short := fmt.Sprintf("/proc/self/fd/%d/%s", fd, filepath.Base(path))
	return &net.UnixAddr{Name: short, Net: "unix"}, func() { _ = unix.Close(fd) }, nil
}
