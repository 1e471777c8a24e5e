// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/ipc"
)

// Nothing tells a writer when a full ring has room again, so it polls with a pause that grows between these limits.
const minPause, maxPause = 50 * time.Microsecond, 50 * time.Millisecond

// doorbells is the source of the bytes that announce events. Their value does not matter.
var doorbells [4096]byte

// A Conn is the server's side of a connection.
type Conn struct {
	// Cred identifies the client process.
	Cred ipc.Cred

	socket                     *net.UnixConn
	size                       int
	requests, responses, event *ring
	buffer                     []byte // the last request

	announced atomic.Int64  // the number of requests that the client has announced, and Next has not returned yet
	arrived   chan struct{} // signals that announced has risen; capacity 1
	gone      chan struct{} // closed when the socket's stream has ended
	fault     error         // why the stream has ended, if the client is at fault; set before gone is closed

	eventMu     sync.Mutex
	unannounced int // the number of events that Queue has written since the last flush; guarded by eventMu
}

// MaxMessage returns the size limit of a message in either direction.
func (c *Conn) MaxMessage() int { return c.size }

// Gone returns a channel that is closed when the client has disconnected. Its last requests may still be unread.
func (c *Conn) Gone() <-chan struct{} { return c.gone }

// Close ends the connection. Calls that are waiting return, and the handler should return too.
func (c *Conn) Close() error { return c.socket.Close() }

// countRequests reads the socket until its stream ends. It runs beside the handler, because a client spins while the
// socket is full. If the handler is slow, the ring fills up instead, and the client is told to try again.
func (c *Conn) countRequests() {
	defer close(c.gone)
	capacity := int64(dataSize(c.size) / (chunkHeader + RequestHeader))
	buf := make([]byte, len(doorbells))
	for {
		n, err := c.socket.Read(buf)
		if c.announced.Add(int64(n)) > capacity+1 {
			c.fault = fmt.Errorf("%w: more requests were announced than the ring can hold", ErrProtocol)
			return
		}
		if err != nil {
			return
		}
		select {
		case c.arrived <- struct{}{}:
		default:
		}
	}
}

// Next waits for the next request, which has at least a complete header. The request is valid until the next call. After
// the client has disconnected, Next returns the remaining requests, and then [ErrClosed].
func (c *Conn) Next(ctx context.Context) (Message, error) {
	for c.announced.Load() == 0 {
		select {
		case <-c.arrived:
		case <-c.gone:
			if c.announced.Load() == 0 {
				return nil, ErrClosed
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	select {
	case <-c.gone:
		if c.fault != nil {
			return nil, c.fault
		}
	default:
	}
	m, err := c.requests.read(c.buffer, c.size)
	c.announced.Add(-1)
	if err != nil {
		return nil, err
	}
	if len(m) < RequestHeader {
		return nil, fmt.Errorf("%w: a request has only %d bytes", ErrProtocol, len(m))
	}
	c.buffer = m
	return m, nil
}

// Respond sends a response, which consists of the given parts. It never waits. A correct client reads each response
// before it asks for another, so a full ring is an error.
func (c *Conn) Respond(parts ...[]byte) error {
	err := c.responses.write(parts...)
	if errors.Is(err, errFull) {
		return fmt.Errorf("%w: the client does not read its responses", ErrProtocol)
	}
	return err
}

// Send sends an event, which consists of the given parts. It waits while the client has too many unread events. The
// caller must therefore bound whatever piles up in the meantime.
func (c *Conn) Send(ctx context.Context, parts ...[]byte) error {
	if err := c.Queue(ctx, parts...); err != nil {
		return err
	}
	return c.Flush(ctx)
}

// Queue is like [Conn.Send], but the client may not notice the event before the next call of [Conn.Flush]. This saves
// a system call for each event of a batch.
func (c *Conn) Queue(ctx context.Context, parts ...[]byte) error {
	c.eventMu.Lock()
	defer c.eventMu.Unlock()
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		err := c.event.write(parts...)
		if err == nil {
			c.unannounced++
		}
		if !errors.Is(err, errFull) {
			return err
		}
		if err := c.flushLocked(ctx); err != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-c.gone:
			return ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Flush announces the events that [Conn.Queue] has written. It waits while the socket is full.
func (c *Conn) Flush(ctx context.Context) error {
	c.eventMu.Lock()
	defer c.eventMu.Unlock()
	return c.flushLocked(ctx)
}

func (c *Conn) flushLocked(ctx context.Context) error {
	if c.unannounced == 0 {
		return nil
	}
	// Setting a deadline fails only on a closed socket, and the write then fails too.
	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		_ = c.socket.SetWriteDeadline(time.Now())
		close(interrupted)
	})
	defer func() {
		if !stop() {
			<-interrupted
			_ = c.socket.SetWriteDeadline(time.Time{})
		}
	}()
	for c.unannounced > 0 {
		n, err := c.socket.Write(doorbells[:min(c.unannounced, len(doorbells))])
		c.unannounced -= n
		if err != nil {
			return cmp.Or(ctx.Err(), ErrClosed)
		}
	}
	return nil
}
