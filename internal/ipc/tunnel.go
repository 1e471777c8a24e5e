// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"net"
	"sync"
)

// The tunneled type marks a connection that was passed to a [Tunnel]. Such a connection is already authenticated,
// so its socket credentials are not checked. The peer is treated as the user who runs this process, and is allowed
// to call every method.
type tunneled struct{ net.Conn }

// A Tunnel serves gRPC on connections that do not come from a Unix socket. The caller
// must authenticate each connection before passing it in.
type Tunnel struct {
	srv    *Server
	lis    tunnelListener
	served chan struct{}
}

// ServeTunnel returns a Tunnel that serves srv until [Tunnel.Close] is called.
func ServeTunnel(srv *Server) *Tunnel {
	closed := make(chan struct{})
	t := &Tunnel{
		srv:    srv,
		served: make(chan struct{}),
		lis:    tunnelListener{make(chan net.Conn), closed, sync.OnceFunc(func() { close(closed) })},
	}
	go func() {
		defer close(t.served)
		_ = srv.Serve(t.lis) // returns only after Close
	}()
	return t
}

// Take passes a connection to the server.
func (t *Tunnel) Take(c net.Conn) {
	select {
	case t.lis.conns <- tunneled{c}:
	case <-t.lis.closed:
		c.Close()
	}
}

// Close ends all calls and closes all connections.
func (t *Tunnel) Close() {
	t.srv.Stop()
	<-t.served
}

type tunnelListener struct {
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

func (l tunnelListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l tunnelListener) Close() error {
	l.close()
	return nil
}

func (tunnelListener) Addr() net.Addr { return &net.UnixAddr{Name: "tunnel", Net: "unix"} }

// ThroughTunnel is a dial option for reaching a server behind a [Tunnel]. The client calls open to
// get each connection.
func ThroughTunnel(open func(context.Context) (net.Conn, error)) DialOption {
	return Through(func(ctx context.Context, _ string) (net.Conn, error) {
		c, err := open(ctx)
		if err != nil {
			return nil, err
		}
		return tunneled{c}, nil
	})
}
