// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"fmt"
	"log/slog"
	"net"
	"sync"
)

// maxPerUser limits the connections of one user, so that no user can lock out the others.
// Root and the daemons' user are exempt.
const maxPerUser = 256

// The callers type is a listener that counts connections per user. A connection is counted
// as soon as it is accepted, even if it stays idle or does not use gRPC.
type callers struct {
	net.Listener
	log    *slog.Logger
	exempt func(Cred) bool

	mu      sync.Mutex
	open    map[uint32]int  // guarded by mu
	refused map[uint32]bool // guarded by mu; users whose refusal was logged; cleared when the user has no connections
}

func newCallers(lis net.Listener, log *slog.Logger, exempt func(Cred) bool) *callers {
	return &callers{Listener: lis, log: log, exempt: exempt, open: map[uint32]int{}, refused: map[uint32]bool{}}
}

// Accept returns the next connection. It closes and skips connections from users who have reached
// their connection limit.
func (l *callers) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		info, err := readCred(c)
		socket, ok := c.(*net.UnixConn)
		switch {
		case err != nil || !ok:
		case l.exempt(info.Cred):
			return c, nil
		case l.admit(info.UID):
			return &countedConn{UnixConn: socket, leave: sync.OnceFunc(func() { l.leave(info.UID) })}, nil
		}
		_ = c.Close() // refuse the connection
	}
}

// admit counts a new connection for a user, or returns false if the user is at the limit.
func (l *callers) admit(uid uint32) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[uid] < maxPerUser {
		l.open[uid]++
		return true
	}
	if !l.refused[uid] {
		l.refused[uid] = true
		l.log.Warn("refused a connection because the user has too many open connections",
			"why", fmt.Sprintf("user %d has %d connections open", uid, maxPerUser))
	}
	return false
}

func (l *callers) leave(uid uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[uid]--
	if l.open[uid] == 0 {
		delete(l.open, uid)
		delete(l.refused, uid)
	}
}

type countedConn struct {
	*net.UnixConn
	leave func()
}

func (c *countedConn) Close() error {
	c.leave()
	return c.UnixConn.Close()
}

// socketOf returns the Unix socket underlying a connection.
func socketOf(c net.Conn) (*net.UnixConn, bool) {
	if counted, ok := c.(*countedConn); ok {
		return counted.UnixConn, true
	}
	socket, ok := c.(*net.UnixConn)
	return socket, ok
}
