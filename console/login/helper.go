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
}

// Serve handles requests until the other side closes the connection or the login is refused.
func (h Helper) Serve(ctx context.Context, c *net.UnixConn) error {
	_ = c.SetReadDeadline(time.Now().Add(replyTimeout)) // if the deadline cannot be set, the read below fails too
	q, err := readRequest(c)
	if err != nil {
		return err
	}
	identity, err := h.authenticate(ctx, q)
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
	err = errors.Join(c.SetReadDeadline(time.Time{}), send(c, reply{Identity: identity}, nil))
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

func (h Helper) authenticate(ctx context.Context, q request) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	defer clear(q.Password)
	switch {
	case q.Op == opSummary:
		return h.Become(ctx, daemonUser)
	case q.Op != opLogin:
		return "", errors.New("the first request to the login helper must be a login request")
	case !isValidUserName(q.User):
		return "", errors.New("invalid user name")
	case len(q.Password) == 0 || len(q.Password) > maxPassword || bytes.IndexByte(q.Password, 0) >= 0:
		return "", errors.New("the password is empty, is too long or contains a NUL byte")
	}
	if err := h.Verify(ctx, q.User, q.Password); err != nil {
		return "", err
	}
	return h.Become(ctx, q.User)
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
