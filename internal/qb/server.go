// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/ipc"
)

// These describe the handshake. The offsets are those of the server's answer.
const (
	handshakeID        = ^uint32(0)
	handshakeRequest   = 24
	handshakeResponse  = 12328
	transportOffset    = 24
	maxMessageOffset   = 28
	ringPathsOffset    = 40
	sharedMemory       = 1
	handshakeTimeout   = 10 * time.Second
	refusalTimeout     = time.Second
	maxRefusalsAtOnce  = 16
	refusalLogInterval = 10 * time.Second
)

const (
	// These limit the connections to one service, each of which holds three rings. Administrators have a separate
	// allowance, so that other users cannot lock out a program such as dlm_controld.
	maxAdminConns, maxOtherConns = 256, 32
	acceptPause                  = 100 * time.Millisecond
)

var ringNames = [3]string{"request", "response", "event"}

// Address returns the abstract socket address of a service. libqb pads the name with zero bytes to the full length.
func Address(service string) *net.UnixAddr {
	const length = len(syscall.RawSockaddrUnix{}.Path)
	return &net.UnixAddr{Net: "unix", Name: "@" + service + strings.Repeat("\x00", length-1-len(service))}
}

// Listen opens a service's socket. The name belongs to the network namespace, so only one node in it can serve it.
func Listen(service string) (*net.UnixListener, error) {
	lis, err := net.ListenUnix("unix", Address(service))
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return nil, fmt.Errorf("qb: listen on the abstract socket %s: %w", service, op.Err) // the padded name is unprintable
	}
	return lis, err
}

// A Server serves one service.
type Server struct {
	Service string
	// Dir is the directory for the rings. It should be in memory, and every client must be able to search it.
	Dir string
	Log *slog.Logger
	// Policy admits the clients that have [ipc.AccessRead]. The handler must check any higher level itself.
	Policy ipc.Policy
	// Ready reports whether the service can accept clients yet. Until then they are told to try again. It may be nil.
	Ready func() bool
	// MaxMessage returns the size limit to grant to a client that asks for the given one.
	MaxMessage func(asked int) int
	// Handle serves a connection, which ends when Handle returns. It must return soon after ctx has ended.
	Handle func(ctx context.Context, c *Conn) error
}

// Serve serves clients until ctx ends. It then closes the listener and all connections, and waits for their handlers.
func (s *Server) Serve(ctx context.Context, lis *net.UnixListener) {
	sweep(s.Dir, s.Service)
	defer context.AfterFunc(ctx, func() { _ = lis.Close() })()
	var wg sync.WaitGroup
	defer wg.Wait()
	admins, others, refusals := make(slots, maxAdminConns), make(slots, maxOtherConns), make(slots, maxRefusalsAtOnce)
	var lastRefusal time.Time
	for {
		socket, err := lis.AcceptUnix()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(acceptPause) // the process has probably run out of file descriptors
			continue
		}
		cred, err := ipc.CredOf(socket)
		pool, refusal := others, syscall.Errno(0)
		if s.Policy.Permits(cred, ipc.AccessAdmin) {
			pool = admins
		}
		switch {
		case err != nil || !s.Policy.Permits(cred, ipc.AccessRead):
			refusal = syscall.EACCES
		case s.Ready != nil && !s.Ready():
			refusal = syscall.EAGAIN
		case pool.run(&wg, func() { s.serve(ctx, socket, cred) }):
			continue
		default:
			refusal = syscall.EMFILE
		}
		if refusal != syscall.EAGAIN && time.Since(lastRefusal) > refusalLogInterval {
			lastRefusal = time.Now()
			s.Log.Warn("native client refused", "service", s.Service, "uid", cred.UID, "pid", cred.PID, "reason", refusal.Error())
		}
		if !refusals.run(&wg, func() { refuse(socket, refusal) }) {
			_ = socket.Close()
		}
	}
}

// slots limits a number of goroutines.
type slots chan struct{}

// run starts f if a slot is free, and reports whether it did.
func (s slots) run(wg *sync.WaitGroup, f func()) bool {
	select {
	case s <- struct{}{}:
		wg.Go(func() {
			defer func() { <-s }()
			f()
		})
		return true
	default:
		return false
	}
}

// refuse reads the client's request before it answers, because the client would otherwise report a broken pipe.
func refuse(socket *net.UnixConn, why syscall.Errno) {
	defer func() { _ = socket.Close() }()
	if _, err := readHandshake(socket, refusalTimeout); err == nil {
		_, _ = socket.Write(refusalOf(why)) // the connection ends either way
	}
}

func refusalOf(why syscall.Errno) Message {
	return NewMessage(handshakeID, handshakeResponse, uint32(-int32(why)))
}

// readHandshake returns the message size that the client asks for. The timeout also applies to the answer.
func readHandshake(socket *net.UnixConn, timeout time.Duration) (int, error) {
	m := make(Message, handshakeRequest)
	if err := socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return 0, err
	}
	if _, err := io.ReadFull(socket, m); err != nil {
		return 0, fmt.Errorf("%w: no handshake arrived: %w", ErrClosed, err)
	}
	if m.ID() != handshakeID {
		return 0, fmt.Errorf("%w: the handshake has the ID %d", ErrProtocol, m.ID())
	}
	return int(m.Uint32(RequestHeader)), nil
}

func (s *Server) serve(ctx context.Context, socket *net.UnixConn, cred ipc.Cred) {
	defer func() { _ = socket.Close() }()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	if err := s.connect(ctx, socket, cred); err != nil && !errors.Is(err, ErrClosed) && ctx.Err() == nil {
		s.Log.Warn("disconnected a native client", "service", s.Service, "uid", cred.UID, "pid", cred.PID, "error", err.Error())
	}
}

// connect completes the handshake, runs the handler and removes the rings.
func (s *Server) connect(ctx context.Context, socket *net.UnixConn, cred ipc.Cred) error {
	asked, err := readHandshake(socket, handshakeTimeout)
	if err != nil {
		return err
	}
	stream, err := newStream(socket)
	if err != nil {
		_, _ = socket.Write(refusalOf(syscall.EMFILE)) // the connection ends either way
		return fmt.Errorf("qb: cannot watch the socket: %w", err)
	}
	defer func() { _ = stream.Close() }()
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()
	c := &Conn{Cred: cred, socket: stream, size: s.MaxMessage(asked), arrived: make(chan struct{}, 1), gone: make(chan struct{})}
	answer := NewMessage(handshakeID, handshakeResponse, 0).Set32(transportOffset, sharedMemory).Set32(maxMessageOffset, uint32(c.size))
	dir, err := os.MkdirTemp(s.Dir, directoryPrefix(s.Service))
	if err == nil {
		defer func() { _ = os.RemoveAll(dir) }() // the next sweep tries again
		err = grant(dir, cred.UID, aclSearch)
	}
	for i, r := range []**ring{&c.requests, &c.responses, &c.event} {
		path := filepath.Join(dir, ringNames[i])
		if err == nil {
			*r, err = createRing(path, c.size, cred.UID)
		}
		if err != nil {
			_, _ = socket.Write(refusalOf(syscall.ENOMEM)) // the connection ends either way
			return fmt.Errorf("qb: cannot create the rings in %s: %w", s.Dir, err)
		}
		defer (*r).release()
		answer.SetText(ringPathsOffset+i*pathSize, pathSize, path)
	}
	if _, err := socket.Write(answer); err != nil || socket.Close() != nil {
		return ErrClosed
	}
	go c.countRequests()
	defer func() {
		_ = c.Close()
		<-c.gone
	}()
	return s.Handle(ctx, c)
}
