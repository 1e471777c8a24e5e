// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pcmkipc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/qb"
)

// A Server serves one of Pacemaker's sockets. It admits the same users as the daemon's own socket.
type Server struct {
	Service string
	// Dir is the directory for the rings; see [qb.DirFor].
	Dir string
	Log *slog.Logger
	// Buffer returns the size of the buffer for a new connection, which limits the length of responses. If it is nil, the
	// size is [DefaultBuffer].
	Buffer func() int
	// Ready reports whether the service accepts new clients. It may be nil.
	Ready func() bool
	// Handle serves a connection. Its context ends when the client disconnects.
	Handle func(ctx context.Context, c *Conn) error
}

// Start opens the socket and serves it in the background. The returned function closes the socket and all connections,
// and waits for their handlers. If the socket cannot be opened, Start logs a warning, because the daemon is useful without
// it.
func (s Server) Start() (stop func()) {
	lis, err := qb.Listen(s.Service)
	if err != nil {
		s.Log.Warn("programs that use Pacemaker's libraries cannot reach this daemon; make sure that Pacemaker is not running, "+
			"and restart the daemon", "error", err.Error())
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.serve(ctx, lis)
	}()
	return func() {
		cancel()
		<-done
	}
}

func (s Server) serve(ctx context.Context, lis *net.UnixListener) {
	policy := ipc.NewPolicy()
	server := qb.Server{
		Service: s.Service, Dir: s.Dir, Log: s.Log, Policy: policy, Ready: s.Ready,
		MaxMessage: func(int) int {
			if s.Buffer == nil {
				return DefaultBuffer
			}
			return s.Buffer()
		},
		Handle: func(ctx context.Context, raw *qb.Conn) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			go func() {
				<-raw.Gone() // The transport closes this channel at the latest when the handler has returned.
				cancel()
			}()
			err := s.Handle(ctx, &Conn{raw: raw, policy: policy})
			if ctx.Err() != nil && errors.Is(err, context.Canceled) {
				return nil
			}
			return err
		},
	}
	server.Serve(ctx, lis)
}

// ErrTooLong reports that a response does not fit into the connection's buffer.
var ErrTooLong = errors.New("pcmkipc: the response does not fit into the buffer of this connection")

// A Conn is the server's side of a connection. One goroutine at a time may call [Conn.Next] and [Conn.Respond], and
// one at a time may call [Conn.Notify].
type Conn struct {
	raw    *qb.Conn
	policy ipc.Policy
	layout atomic.Int32 // the [Layout] of the first request
	events uint32       // the number of events sent
}

// Cred identifies the client process.
func (c *Conn) Cred() ipc.Cred { return c.raw.Cred }

// Permits reports whether the client has an access level.
func (c *Conn) Permits(need ipc.Access) bool { return c.policy.Permits(c.raw.Cred, need) }

// Next waits for the next request.
func (c *Conn) Next(ctx context.Context) (Request, error) {
	m, err := c.raw.Next(ctx)
	if err != nil {
		return Request{}, err
	}
	r, err := parse(m)
	if err == nil {
		c.layout.CompareAndSwap(0, int32(r.layout))
	}
	return r, err
}

// Respond answers a request, unless the client does not want a response.
func (c *Conn) Respond(to Request, xml []byte) error {
	if !to.WantsResponse {
		return nil
	}
	parts := Frame(Layout(c.layout.Load()), to.id, false, xml)
	// All parts must fit into the ring together. Each has a header of ours and a shorter one of the ring.
	if size := len(xml) + len(parts)*2*headerSize; size > c.raw.MaxMessage() {
		return fmt.Errorf("%w: it needs %d bytes", ErrTooLong, size)
	}
	for _, m := range parts {
		if err := c.raw.Respond(m); err != nil {
			return err
		}
	}
	return nil
}

// Notify sends a short event. Call it only after the first request. It waits while the client has too many unread events.
func (c *Conn) Notify(ctx context.Context, xml []byte) error {
	c.events++
	for _, m := range Frame(Layout(c.layout.Load()), c.events, false, xml) {
		if err := c.raw.Send(ctx, m); err != nil {
			return err
		}
	}
	return nil
}
