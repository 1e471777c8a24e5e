// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	sd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

var (
	// errReplyLost means that the reply to a request was lost, as happens while systemd
	// re-executes itself. The request can be retried.
	errReplyLost = errors.New("systemd does not answer")
	// errNoSystemd is returned for every request if the machine does not run systemd.
	errNoSystemd = errors.New("systemd is not running on this machine")
)

// connectTimeout is the timeout for connecting to systemd. While systemd re-executes itself, it might accept a
// connection and never reply.
const connectTimeout = 5 * time.Second

// A connection is a D-Bus connection to systemd.
type connection struct {
	*sd.Conn
	manager dbus.BusObject    // for the methods that sd.Conn lacks
	ended   []<-chan struct{} // one per socket (method calls, signals); closed when that socket disconnects
	cancel  context.CancelFunc
	stops   stopTracker
}

// disconnect closes the connection.
func (c *connection) disconnect() {
	c.Close()
	c.cancel()
}

// connect connects to systemd's private socket, or to the system bus if that fails.
func connect(ctx context.Context) (*connection, error) {
	direct := func(opts ...dbus.ConnOption) (*dbus.Conn, error) {
		return dbus.Dial("unix:path=/run/systemd/private", opts...)
	}
	c, err := dialWith(ctx, direct, false)
	if err != nil {
		c, err = dialWith(ctx, dbus.SystemBusPrivate, true)
	}
	if err == nil {
		return c, nil
	}
	if _, serr := os.Stat("/run/systemd/system"); errors.Is(serr, os.ErrNotExist) {
		return nil, errNoSystemd // the same check as in sd_booted(3)
	}
	return nil, fmt.Errorf("%w: %w", errReplyLost, err)
}

// dialWith connects to systemd with the given dial function. The argument hello must be
// true for a connection to a message bus.
func dialWith(ctx context.Context, dial func(...dbus.ConnOption) (*dbus.Conn, error), hello bool) (*connection, error) {
	// The connection must outlive the request that created it, so it gets its own context.
	// Only the attempt to connect is canceled by ctx or by the timeout.
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	c := &connection{cancel: cancel}
	late := time.AfterFunc(connectTimeout, cancel)
	defer late.Stop()
	defer context.AfterFunc(ctx, cancel)()
	var err error
	c.Conn, err = sd.NewConnection(func() (*dbus.Conn, error) {
		opts := []dbus.ConnOption{dbus.WithContext(life)}
		if c.manager != nil {
			// The connection uses two sockets. This is the second one, which receives the signals for finished
			// jobs. The stopTracker listens on the same socket, so it sees all earlier state changes before a stop
			// job is reported as finished. The stopTracker gets the signals from an interceptor, because a signal
			// channel could reorder them.
			opts = append(opts, dbus.WithIncomingInterceptor(c.stops.observe))
		}
		conn, err := dial(opts...)
		if err != nil {
			return nil, err
		}
		if err = conn.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Getuid()))}); err == nil && hello {
			err = conn.Hello()
		}
		if err != nil {
			_ = conn.Close()
			return nil, err
		}
		if c.manager == nil {
			c.manager = conn.Object("org.freedesktop.systemd1", "/org/freedesktop/systemd1")
		}
		c.ended = append(c.ended, conn.Context().Done())
		return conn, nil
	})
	if err != nil {
		cancel()
		return nil, err
	}
	// Subscribe to the signals that report finished jobs.
	if err := c.Subscribe(); err != nil {
		c.disconnect()
		return nil, fmt.Errorf("subscribe: %w", err)
	}
	return c, nil
}

// wrapIfReplyLost wraps err with [errReplyLost] if err indicates that the reply to a call was lost.
func (c *connection) wrapIfReplyLost(err error) error {
	var answer dbus.Error
	switch {
	case err == nil, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.As(err, &answer):
		if !isBusError(answer.Name) {
			return err
		}
	case c.Connected() && !errors.Is(err, io.EOF) && !errors.Is(err, dbus.ErrClosed) &&
		!errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET):
		return err
	}
	return fmt.Errorf("%w: %w", errReplyLost, err)
}

// isBusError reports whether a D-Bus error name means that the bus cannot reach systemd.
func isBusError(name string) bool {
	name, ours := strings.CutPrefix(name, "org.freedesktop.DBus.Error.")
	if !ours {
		return false
	}
	switch name {
	case "NoReply", "Disconnected", "ServiceUnknown", "NameHasNoOwner", "NoServer", "Timeout", "TimedOut":
		return true
	}
	return strings.HasPrefix(name, "Spawn.")
}
