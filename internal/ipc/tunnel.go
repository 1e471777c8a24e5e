// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"context"
	"net"
	"sync"
)

// tunneled is a connection whose other end has proven in another way who it is. It counts
// as this process's own user: what it may do is decided by what is served to it.
type tunneled struct{ net.Conn }

// A Tunnel serves connections that reach this process by other means than a socket, and
// that whoever hands them in has authenticated.
type Tunnel struct {
	srv    *Server
	lis    tunnelListener
	served chan struct{}
}

// ServeTunnel serves until the tunnel is closed.
func ServeTunnel(srv *Server) *Tunnel {
	closed := make(chan struct{})
	t := &Tunnel{srv: srv, served: make(chan struct{}), lis: tunnelListener{make(chan net.Conn), closed, sync.OnceFunc(func() { close(closed) })}}
	go func() {
		defer close(t.served)
		_ = srv.Serve(t.lis) // it ends only by Close
	}()
	return t
}

// Take serves a connection.
func (t *Tunnel) Take(c net.Conn) {
	select {
	case t.lis.conns <- tunneled{c}:
	case <-t.lis.closed:
		c.Close()
	}
}

// Close ends all calls and connections.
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

// ThroughTunnel has a client talk to a [Tunnel] at the other end of the connections that
// open makes.
func ThroughTunnel(open func(context.Context) (net.Conn, error)) DialOption {
	return Through(func(ctx context.Context, _ string) (net.Conn, error) {
		c, err := open(ctx)
		if err != nil {
			return nil, err
		}
		return tunneled{c}, nil
	})
}
