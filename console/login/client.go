// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

// A Session is a connection to a login helper process. The process runs as the logged-in
// user. A Session is safe for concurrent use.
type Session struct {
	// Identity identifies the user, the user's groups and the user's password. Two sessions with the same Identity have
	// the same permissions, and [Session.Check] gives the same result for both.
	Identity string

	socket, user string
	stamp        Stamp

	mu   sync.Mutex // one request at a time
	conn *net.UnixConn
}

// Open logs a user in. It returns [ErrRefused] if the login is rejected for any reason. Any other error means that the
// login helper itself is not working.
func Open(socket, name, password string) (*Session, error) {
	if len(name)+len(password) > maxPacket/16 {
		return nil, ErrRefused
	}
	s, err := dial(socket)
	if err != nil {
		return nil, err
	}
	r, _, err := s.call(request{Op: opLogin, User: name, Password: []byte(password)})
	if err != nil {
		_ = s.Close()
		return nil, err
	}
	s.socket, s.user, s.stamp = socket, name, r.Stamp
	s.Identity = fmt.Sprint(r.Identity, r.Stamp)
	return s, nil
}

// Check returns a [RevokedError] if the user's account has changed in a way that must end the login. Any other error
// means that the account could not be checked.
//
// The session's own helper has given up the privileges that the check needs, so each check uses a new helper.
func (s *Session) Check() error {
	helper, err := dial(s.socket)
	if err != nil {
		return err
	}
	defer helper.Close()
	_, _, err = helper.call(request{Op: opCheck, User: s.user, Stamp: s.stamp})
	return err
}

// Summary asks the login helper to run "consoled summary" and returns the output. No login is
// required.
func Summary(socket string) ([]byte, error) {
	s, err := dial(socket)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	_, out, err := s.call(request{Op: opSummary})
	if err != nil {
		return nil, err
	}
	defer out.Close()
	_ = out.SetDeadline(time.Now().Add(replyTimeout)) // pipes support deadlines, so this cannot fail
	return io.ReadAll(io.LimitReader(out, maxPacket))
}

// Connect connects to the named daemon, such as "cibd", with the user's credentials.
func (s *Session) Connect(_ context.Context, daemon string) (net.Conn, error) {
	_, file, err := s.call(request{Op: opConnect, Daemon: daemon})
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return net.FileConn(file)
}

// Report runs crm_report on this node as the user and returns the resulting tar archive.
func (s *Session) Report(from time.Time) (io.ReadCloser, error) {
	_, file, err := s.call(request{Op: opReport, From: from.Unix()})
	if err != nil {
		return nil, err
	}
	return file, nil
}

// Alive reports whether the login helper process still answers.
func (s *Session) Alive() bool {
	r, _, _ := s.call(request{})
	return r.Error != ""
}

// Close closes the connection, which makes the login helper exit.
func (s *Session) Close() error { return s.conn.Close() }

func dial(socket string) (*Session, error) {
	conn, err := net.DialUnix("unixpacket", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return nil, fmt.Errorf("login: %w; see systemctl status quorate-console-login.socket", err)
	}
	return &Session{conn: conn}, nil
}

func (s *Session) call(q request) (r reply, file *os.File, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err = errors.Join(s.conn.SetDeadline(time.Now().Add(replyTimeout)), send(s.conn, q, nil)); err == nil {
		r, file, err = readReply(s.conn)
	}
	switch {
	case err != nil:
		// Close the connection. Otherwise a late reply would be mistaken for the reply to the next request.
		_ = s.Close()
		err = fmt.Errorf("login: the login helper is not responding: %w", err)
	case r.Refused:
		err = ErrRefused
	case r.Revoked != "":
		err = &RevokedError{r.Revoked}
	case r.Error != "":
		err = errors.New("login: " + r.Error)
	case file == nil && q.Op != opLogin && q.Op != opCheck:
		err = errors.New("login: the login helper did not return a file descriptor")
	}
	return r, file, err
}
