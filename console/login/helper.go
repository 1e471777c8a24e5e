// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/paths"
)

// A Helper is the server side of the login protocol, which runs in the login helper process. It serves one
// connection from consoled.
type Helper struct {
	Paths   paths.Tree
	Libexec string // the directory that contains consoled
	Log     io.Writer
	// Verify checks a password; see [Shadow] and [Saslauthd].
	Verify func(ctx context.Context, name string, password []byte) error
	// The Become field is a callback that switches this process to the named user's account. The callback returns
	// a string that identifies the user and the user's groups. Production code sets the field to the function
	// [Become].
	Become func(ctx context.Context, name string) (string, error)
	// Inspect returns the state of an account; see [Inspect]. If Inspect is nil, accounts are assumed never to change.
	Inspect func(ctx context.Context, name string) (Stamp, error)
}

// Serve handles requests until the other side closes the connection or the login is refused.
func (h Helper) Serve(ctx context.Context, c *net.UnixConn) error {
	_ = c.SetReadDeadline(time.Now().Add(replyTimeout)) // if the deadline cannot be set, the read below fails too
	q, err := readRequest(c)
	if err != nil {
		return err
	}
	if q.Op == opCheck {
		return send(c, h.check(ctx, q), nil)
	}
	identity, stamp, err := h.authenticate(ctx, q)
	if err != nil {
		fmt.Fprintf(h.Log, "login of %.64q refused: %v\n", q.User, err)
		return send(c, reply{Refused: true}, nil)
	}
	if q.Op == opSummary {
		if err := replyFunc(c)(h.run(ctx, "consoled", "summary")); err != nil {
			return err
		}
		// Wait until the client has read the output. Any further request is discarded.
		_, _ = readRequest(c)
		return nil
	}
	err = errors.Join(c.SetReadDeadline(time.Time{}), send(c, reply{Identity: identity, Stamp: stamp}, nil))
	for err == nil {
		if q, err = readRequest(c); err == nil {
			err = replyFunc(c)(h.open(ctx, q))
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (h Helper) authenticate(ctx context.Context, q request) (identity string, stamp Stamp, err error) {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	defer clear(q.Password)
	switch {
	case q.Op == opSummary:
		identity, err = h.Become(ctx, daemonUser)
		return identity, stamp, err
	case q.Op != opLogin:
		return "", stamp, errors.New("the first request to the login helper must be a login request")
	case len(q.Password) == 0 || len(q.Password) > maxPassword || bytes.IndexByte(q.Password, 0) >= 0:
		return "", stamp, errors.New("the password is empty, is too long or contains a NUL byte")
	}
	// Take the stamp first. If the password changes during the login, the stamp is then outdated and the login ends.
	if stamp, err = h.inspect(ctx, q.User); err != nil {
		return "", stamp, err
	}
	if err := h.Verify(ctx, q.User, q.Password); err != nil {
		return "", stamp, err
	}
	identity, err = h.Become(ctx, q.User)
	return identity, stamp, err
}

func (h Helper) inspect(ctx context.Context, name string) (Stamp, error) {
	switch {
	case !isValidUserName(name):
		return Stamp{}, errors.New("invalid user name")
	case h.Inspect == nil:
		return Stamp{}, nil
	}
	return h.Inspect(ctx, name)
}

// check compares an account with the stamp in the request. The reply never contains the current stamp.
func (h Helper) check(ctx context.Context, q request) reply {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	now, err := h.inspect(ctx, q.User)
	if err == nil {
		err = q.Stamp.compare(now)
	}
	if revoked, ok := errors.AsType[*RevokedError](err); ok {
		return reply{Revoked: revoked.Reason}
	} else if err != nil {
		return reply{Error: err.Error()}
	}
	return reply{}
}

// replyFunc returns a function that sends the result of a request to the client on c. The result is
// either a file descriptor or an error.
func replyFunc(c *net.UnixConn) func(*os.File, error) error {
	return func(file *os.File, err error) error {
		if err != nil {
			return send(c, reply{Error: err.Error()}, nil)
		}
		defer file.Close()
		return send(c, reply{}, file)
	}
}

func (h Helper) open(ctx context.Context, q request) (*os.File, error) {
	switch {
	case q.Op == opReport:
		return h.run(ctx, "../../sbin/quorate", "crm_report", "--collect", "--from=@"+strconv.FormatInt(q.From, 10))
	case q.Op != opConnect || !slices.Contains([]string{"cibd", "crmd", "lrmd", "messagingd"}, q.Daemon):
		return nil, errors.New("the login helper does not support the requested operation or daemon")
	}
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: h.Paths.Socket(q.Daemon)})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.File()
}

// run starts one of our programs and returns a pipe with its output. The program is killed when ctx
// is done.
func (h Helper) run(ctx context.Context, name string, args ...string) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	cmd := exec.CommandContext(ctx, filepath.Join(h.Libexec, name), args...)
	cmd.Stdout, cmd.Stderr = w, h.Log
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	go func() { _ = cmd.Wait() }() // ignore the exit status; the reader detects truncated output
	return r, nil
}
