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

// The timeouts and intervals of a connection.
const (
	// handshakeTimeout limits the total time for the TLS handshake, the request and the
	// reply.
	handshakeTimeout  = 5 * time.Second
	keepAliveInterval = time.Second
	// keepAliveTimeout is how long the peer may be silent before the session ends. When a session ends, the connection
	// resource does not fail at once, because the cluster node first tries to start a new session.
	keepAliveTimeout = 5 * time.Second
)

// maxStreams limits how many streams the peer can have open.
const maxStreams = 256

// A Service identifies the purpose of a stream.
type Service byte

// The services that a stream can connect to. The remote node provides the Executor service. All other services are
// provided by the cluster node that controls the remote node.
const (
	Executor   Service = 'e'
	CIB        Service = 'c'
	Controller Service = 'd'
	// Leaving is the service through which a remote node announces that it wants to shut down. The remote node
	// only opens a stream to this service, and sends no data.
	Leaving Service = 'l'
)

// A Session multiplexes streams in both directions over one connection.
type Session struct {
	mux  *yamux.Session
	conn *activityConn
}

// An activityConn records when data was last received.
type activityConn struct {
	net.Conn
	at atomic.Pointer[time.Time]
}

func (c *activityConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.at.Store(new(time.Now()))
	}
	return n, err
}

// Close skips the TLS close notification, which could block if the peer is dead.
func (c *activityConn) Close() error {
	if t, ok := c.Conn.(*tls.Conn); ok {
		return t.NetConn().Close()
	}
	return c.Conn.Close()
}

func newSession(conn net.Conn, side func(io.ReadWriteCloser, *yamux.Config) (*yamux.Session, error)) (*Session, error) {
	if err := conn.SetDeadline(time.Time{}); err != nil {
		return nil, err
	}
	activity := &activityConn{Conn: conn}
	activity.at.Store(new(time.Now()))
	cfg := yamux.DefaultConfig()
	cfg.KeepAliveInterval = keepAliveInterval
	cfg.ConnectionWriteTimeout = keepAliveTimeout
	cfg.StreamCloseTimeout = keepAliveTimeout
	cfg.LogOutput = io.Discard
	mux, err := side(activity, cfg)
	if err != nil {
		return nil, err
	}
	return &Session{mux: mux, conn: activity}, nil
}

// Open opens a stream to one of the peer's services.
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

// Serve calls the handler function for each stream that the peer opens, until the session ends.
func (s *Session) Serve(take func(Service, net.Conn)) {
	defer s.Close()
	for {
		stream, err := s.mux.Accept()
		if err != nil || s.mux.NumStreams() > 2*maxStreams { // give up on a peer that ignores the stream limit
			return
		}
		var to [1]byte
		_ = stream.SetReadDeadline(time.Now().Add(handshakeTimeout)) // cannot fail on a yamux stream
		if _, err := io.ReadFull(stream, to[:]); err != nil || s.mux.NumStreams() > maxStreams {
			stream.Close()
			continue
		}
		_ = stream.SetReadDeadline(time.Time{})
		take(Service(to[0]), stream)
	}
}

// Done returns a channel that is closed when the session ends.
func (s *Session) Done() <-chan struct{} { return s.mux.CloseChan() }

// Silence returns the time since data was last received from the peer.
func (s *Session) Silence() time.Duration { return time.Since(*s.conn.at.Load()) }

// Answers reports whether the peer responds to a request. If it does not, the session ends.
func (s *Session) Answers() bool {
	_, err := s.mux.Ping()
	if err != nil {
		s.Close()
	}
	return err == nil
}

// Close ends the session and all its streams.
func (s *Session) Close() error { return s.mux.Close() }
