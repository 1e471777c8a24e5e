// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/ipc"
)

// recheckInterval is how often a writer looks at a full ring if the socket does not wake it first.
const recheckInterval = 50 * time.Millisecond

// doorbells is the source of the bytes that announce events. Their value does not matter.
var doorbells [4096]byte

// A Conn is the server's side of a connection.
type Conn struct {
	// Cred identifies the client process.
	Cred ipc.Cred

	socket                     *stream
	size                       int
	requests, responses, event *ring
	buffer                     []byte // the last request
	turn                       Turn   // of the goroutine that calls Next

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
	reader := &doorbellReader{stream: c.socket}
	for {
		n, err := reader.next()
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
			c.turn.Begin()
		case <-c.gone:
			if c.announced.Load() == 0 {
				return nil, ErrClosed
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	c.turn.Yield()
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
	err := c.event.write(parts...)
	for errors.Is(err, errFull) {
		if err = c.flushLocked(ctx); err == nil {
			err = c.writeWhenReadLocked(ctx, parts)
		}
	}
	if err == nil {
		c.unannounced++
	}
	return err
}

// writeWhenReadLocked writes an event as soon as the client has made room. It returns errFull after recheckInterval.
//
// The client does not announce that it has read an event, but it takes the event's byte from the socket afterward. Each
// time that it has taken the last byte of a flush, Linux reports the socket as writable again. A timer could not replace
// that signal, because an idle Go program sleeps for at least a millisecond, and a client empties a ring much faster.
func (c *Conn) writeWhenReadLocked(ctx context.Context, parts [][]byte) error {
	if c.socket.setWriteDeadline(time.Now().Add(recheckInterval)) != nil {
		return ErrClosed
	}
	defer func() { _ = c.socket.setWriteDeadline(time.Time{}) }() // this fails only on a closed socket
	// After a timeout, err is still errFull. If the socket was closed, the next call notices that.
	err := errFull
	_ = c.socket.writable.await(func() bool {
		select {
		case <-c.gone:
			err = ErrClosed
		default:
			err = c.event.write(parts...)
		}
		return !errors.Is(err, errFull)
	})
	if errors.Is(err, errFull) && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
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
		_ = c.socket.setWriteDeadline(time.Now())
		close(interrupted)
	})
	defer func() {
		if !stop() {
			<-interrupted
			_ = c.socket.setWriteDeadline(time.Time{})
		}
	}()
	for c.unannounced > 0 {
		n, err := c.socket.write(doorbells[:min(c.unannounced, len(doorbells))])
		c.unannounced -= n
		if err != nil {
			return cmp.Or(ctx.Err(), ErrClosed)
		}
	}
	return nil
}
