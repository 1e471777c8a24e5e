// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
)

// Times of a connection.
const (
	// greetLimit bounds handshake, request and answer together.
	greetLimit = 5 * time.Second
	beatEvery  = time.Second
	// beatLimit is how long the other side may be silent before the session ends. That
	// is no failure yet: the holder attaches again.
	beatLimit = 5 * time.Second
)

// maxStreams bounds the streams that the other side has open.
const maxStreams = 256

// A Service is what a stream is for.
type Service byte

// The services. The remote machine serves the first, its holder the others.
const (
	Executor   Service = 'e'
	CIB        Service = 'c'
	Controller Service = 'd'
	// Leaving carries nothing: it says that the machine wants to shut down.
	Leaving Service = 'l'
)

// A Session is an attachment: streams in both directions over one connection.
type Session struct {
	mux  *yamux.Session
	conn *heardConn
}

// heardConn notes when something came last.
type heardConn struct {
	net.Conn
	at atomic.Pointer[time.Time]
}

func (c *heardConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.at.Store(new(time.Now()))
	}
	return n, err
}

// Close does not wait to say goodbye to a machine that may be dead.
func (c *heardConn) Close() error {
	if t, ok := c.Conn.(*tls.Conn); ok {
		return t.NetConn().Close()
	}
	return c.Conn.Close()
}

func newSession(conn net.Conn, side func(io.ReadWriteCloser, *yamux.Config) (*yamux.Session, error)) (*Session, error) {
	if err := conn.SetDeadline(time.Time{}); err != nil {
		return nil, err
	}
	heard := &heardConn{Conn: conn}
	heard.at.Store(new(time.Now()))
	cfg := yamux.DefaultConfig()
	cfg.KeepAliveInterval, cfg.ConnectionWriteTimeout, cfg.StreamCloseTimeout, cfg.LogOutput = beatEvery, beatLimit, beatLimit, io.Discard
	mux, err := side(heard, cfg)
	if err != nil {
		return nil, err
	}
	return &Session{mux: mux, conn: heard}, nil
}

// Open begins a stream to a service of the other side.
func (s *Session) Open(to Service) (net.Conn, error) {
	stream, err := s.mux.Open()
	if err != nil {
		return nil, err
	}
	if _, err := stream.Write([]byte{byte(to)}); err != nil {
		return nil, errors.Join(err, stream.Close())
	}
	return stream, nil
}

// Serve hands the streams that the other side opens to take, until the session ends.
func (s *Session) Serve(take func(Service, net.Conn)) {
	defer s.Close()
	for {
		stream, err := s.mux.Accept()
		if err != nil || s.mux.NumStreams() > 2*maxStreams { // it does not heed refusals
			return
		}
		var to [1]byte
		_ = stream.SetReadDeadline(time.Now().Add(greetLimit)) // a stream takes every deadline
		if _, err := io.ReadFull(stream, to[:]); err != nil || s.mux.NumStreams() > maxStreams {
			stream.Close()
			continue
		}
		_ = stream.SetReadDeadline(time.Time{})
		take(Service(to[0]), stream)
	}
}

// Done is closed when the session has ended.
func (s *Session) Done() <-chan struct{} { return s.mux.CloseChan() }

// Silence returns for how long nothing has come from the other side.
func (s *Session) Silence() time.Duration { return time.Since(*s.conn.at.Load()) }

// Close ends the session and all its streams.
func (s *Session) Close() error { return s.mux.Close() }
