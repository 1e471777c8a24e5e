// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A Client is the client's side of a connection. It exists for tests that must send what libqb never would, or that
// run without the C libraries. It polls for responses, so it is slow.
type Client struct {
	// Paths holds the paths of the rings for requests, responses and events, without the suffixes -header and -data.
	Paths  [3]string
	socket *net.UnixConn
	size   int
	rings  [3]*ring
}

// Dial connects to a service. If the server refuses, the error wraps the [syscall.Errno] that it has sent.
func Dial(service string, maxMessage int) (*Client, error) {
	socket, err := net.DialUnix("unix", nil, Address(service))
	if err != nil {
		return nil, fmt.Errorf("qb: connect to %s: %w", service, errors.Unwrap(err))
	}
	c := &Client{socket: socket}
	if err := c.handshake(maxMessage); err != nil {
		c.Close()
		return nil, fmt.Errorf("qb: connect to %s: %w", service, err)
	}
	return c, nil
}

func (c *Client) handshake(maxMessage int) error {
	if _, err := c.socket.Write(NewRequest(handshakeID, handshakeRequest).Set32(RequestHeader, uint32(maxMessage))); err != nil {
		return err
	}
	answer := make(Message, handshakeResponse)
	if _, err := io.ReadFull(c.socket, answer); err != nil {
		return err
	}
	if code := int32(answer.Code()); code != 0 {
		return syscall.Errno(-code)
	}
	c.size = int(answer.Uint32(maxMessageOffset))
	for i := range c.rings {
		r := &ring{}
		c.rings[i], c.Paths[i] = r, answer.Text(ringPathsOffset+i*pathSize, pathSize)
		var err error
		if r.data, err = openShared(c.Paths[i]+"-data", dataSize(c.size)); err == nil {
			r.header, err = openShared(c.Paths[i]+"-header", headerSize)
		}
		if err != nil {
			return err
		}
		r.field(referencesOffset).Add(1)
	}
	return nil
}

func openShared(path string, size int) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return mapShared(f, size)
}

// Close ends the connection.
func (c *Client) Close() {
	_ = c.socket.Close()
	for _, r := range c.rings {
		if r != nil {
			r.release()
		}
	}
}

// Send sends a request without waiting for a response. It waits while the ring is full.
func (c *Client) Send(ctx context.Context, request []byte) error {
	if err := c.poll(ctx, errFull, func() error { return c.rings[0].write(request) }); err != nil {
		return err
	}
	return c.Announce(1)
}

// Announce signals to the server that n more requests are in the ring, whether or not that is true.
func (c *Client) Announce(n int) error {
	if _, err := c.socket.Write(make([]byte, n)); err != nil {
		return ErrClosed
	}
	return nil
}

// Call sends a request and returns the response.
func (c *Client) Call(ctx context.Context, request []byte) (Message, error) {
	if err := c.Send(ctx, request); err != nil {
		return nil, err
	}
	return c.Response(ctx)
}

// Response waits for the next response.
func (c *Client) Response(ctx context.Context) (response Message, err error) {
	err = c.poll(ctx, errEmpty, func() (err error) {
		response, err = c.rings[1].read(nil, c.size)
		return err
	})
	return response, err
}

// Event waits for the next event.
func (c *Client) Event(ctx context.Context) (Message, error) {
	if err := c.socket.SetReadDeadline(time.Time{}); err != nil {
		return nil, ErrClosed
	}
	defer context.AfterFunc(ctx, func() { _ = c.socket.SetReadDeadline(time.Now()) })()
	if !c.awaitDoorbell() {
		return nil, cmp.Or(ctx.Err(), ErrClosed)
	}
	// Like libqb, take the byte after the event. The server relies on that order to learn that the ring has room.
	event, err := c.rings[2].read(nil, c.size)
	if socket, rawErr := c.socket.SyscallConn(); rawErr == nil {
		_ = socket.Control(func(fd uintptr) { _, _ = unix.Read(int(fd), make([]byte, 1)) }) // the byte is known to be there
	}
	return event, err
}

// awaitDoorbell waits until the socket has a byte, and leaves the byte there. It reports whether there is one.
func (c *Client) awaitDoorbell() bool {
	socket, err := c.socket.SyscallConn()
	if err != nil {
		return false
	}
	var n int
	return socket.Read(func(fd uintptr) bool {
		n, _, err = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK)
		return !errors.Is(err, unix.EAGAIN)
	}) == nil && n > 0
}

// poll repeats try while it returns the error "again" and the server still uses the rings.
func (c *Client) poll(ctx context.Context, again error, try func() error) error {
	const minPause, maxPause = 50 * time.Microsecond, 50 * time.Millisecond
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		var references uint32
		r := c.rings[0]
		if err := r.access(func() error { references = r.field(referencesOffset).Load(); return nil }); err != nil {
			return err
		}
		if err := try(); !errors.Is(err, again) {
			return err
		}
		if references != 2 {
			return ErrClosed
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
