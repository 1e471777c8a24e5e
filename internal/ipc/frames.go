// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// A direct connection carries one stream of one method: first a greeting, the
// magic and the method's full name behind its length, then frames in both
// directions: a kind (1 byte), a length (4 bytes, big endian), a protobuf message.
// gRPC's connections begin with 'P'.
const (
	directMagic = "QRT1"
	maxMethod   = 256
	frameHead   = 5
)

// The kinds of frames.
const (
	frameMessage = iota // a message of the method
	frameEnd            // a google.rpc.Status; the server's last
	frameDone           // empty; the client sends no more
)

// Buffers of a direct connection.
const (
	readAhead = 64 << 10
	// maxPending bounds the bytes that wait behind those which are being written; one
	// message more than it fits.
	maxPending = 1 << 20
	// maxKept bounds a buffer that is kept for what is sent next: what may be pending
	// and room to grow.
	maxKept = 3 * maxPending
	// burst is the time between two messages below which they go out together.
	burst = 20 * time.Microsecond
)

// greet encodes the beginning of a connection.
func greet(method string) []byte {
	b := append([]byte(directMagic), 0, 0)
	binary.BigEndian.PutUint16(b[len(directMagic):], uint16(len(method)))
	return append(b, method...)
}

// readGreeting reads what follows the magic.
func readGreeting(r io.Reader) (string, error) {
	var head [len(directMagic) + 2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return "", fmt.Errorf("ipc: read greeting: %w", err)
	}
	n := int(binary.BigEndian.Uint16(head[len(directMagic):]))
	if string(head[:len(directMagic)]) != directMagic || n > maxMethod {
		return "", fmt.Errorf("ipc: not a greeting: %q", head)
	}
	name := make([]byte, n)
	if _, err := io.ReadFull(r, name); err != nil {
		return "", fmt.Errorf("ipc: read greeting: %w", err)
	}
	return string(name), nil
}

// A Framed message brings its own encoding, which must be that of the method's
// protobuf message. Direct streams take it in its place.
type Framed interface {
	AppendFrame(b []byte) ([]byte, error)
	// ParseFrame decodes b, which it may keep.
	ParseFrame(b []byte) error
}

// A Lender is a [Framed] message that has memory for its frame, as those that embed
// a [Memory] have.
type Lender interface {
	Framed
	// FrameMemory gives memory for a frame of that many bytes.
	FrameMemory(size int) []byte
}

// appendFrame encodes a message behind b: a protobuf message, a [Framed] one, or
// nil for none.
func appendFrame(b []byte, kind byte, m any) ([]byte, error) {
	at := len(b)
	b = append(b, kind, 0, 0, 0, 0)
	var err error
	switch m := m.(type) {
	case nil:
	case Framed:
		b, err = m.AppendFrame(b)
	case proto.Message:
		b, err = proto.MarshalOptions{}.MarshalAppend(b, m)
	default:
		err = fmt.Errorf("%T is no message", m)
	}
	if err != nil {
		return b[:at], fmt.Errorf("ipc: encode message: %w", err)
	}
	size := len(b) - at - frameHead
	if size > MaxMessage {
		return b[:at], grpcstatus.Errorf(codes.ResourceExhausted, "ipc: message of %d bytes, the most is %d", size, MaxMessage)
	}
	binary.BigEndian.PutUint32(b[at+1:], uint32(size))
	return b, nil
}

// A frameReader reads frames. It is for one goroutine.
type frameReader struct{ r *bufio.Reader }

func newFrameReader(r io.Reader) frameReader { return frameReader{bufio.NewReaderSize(r, readAhead)} }

// errEnd is the end of a stream that ended well.
var errEnd = errors.New("ipc: end of stream")

// next reads one frame into m. At the end of the stream it gives the status as an
// error, errEnd if that is no error; io.EOF means that the connection ended.
func (f frameReader) next(m any) error {
	head, err := f.r.Peek(frameHead)
	if err != nil {
		return err
	}
	kind, size := head[0], int(binary.BigEndian.Uint32(head[1:]))
	if size > MaxMessage {
		return fmt.Errorf("ipc: frame of %d bytes, the most is %d", size, MaxMessage)
	}
	if _, err := f.r.Discard(frameHead); err != nil {
		return err
	}
	if framed, ok := m.(Framed); ok && kind == frameMessage {
		own, err := f.framed(framed, size)
		if err != nil {
			return err
		}
		if err := framed.ParseFrame(own); err != nil {
			return fmt.Errorf("ipc: decode message: %w", err)
		}
		return nil
	}
	if size <= readAhead {
		body, err := f.r.Peek(size)
		if err != nil {
			return midway(err)
		}
		if err := decodeFrame(kind, body, m); err != nil {
			return err
		}
		_, err = f.r.Discard(size)
		return err
	}
	if size > believed {
		body, err := f.body(size)
		if err != nil {
			return err
		}
		return decodeFrame(kind, body, m)
	}
	buf := buffers.Get(size)
	defer buffers.Put(buf)
	if _, err := io.ReadFull(f.r, *buf); err != nil {
		return midway(err)
	}
	return decodeFrame(kind, *buf, m)
}

// framed reads the body of a frame that the message may keep.
func (f frameReader) framed(m Framed, size int) ([]byte, error) {
	if l, ok := m.(Lender); ok && size <= believed {
		b := l.FrameMemory(size)
		_, err := io.ReadFull(f.r, b)
		return b, midway(err)
	}
	return f.body(size)
}

// believed is the size of a frame for which memory is taken at once. A larger
// one gets more as its bytes come: five bytes shall not cost [MaxMessage].
const believed = 1 << mostShift

// body reads the body of a frame into memory of its own.
func (f frameReader) body(size int) ([]byte, error) {
	b := make([]byte, min(size, believed))
	for have := 0; ; {
		if _, err := io.ReadFull(f.r, b[have:]); err != nil {
			return nil, midway(err)
		}
		if have = len(b); have == size {
			return b, nil
		}
		b = append(b, make([]byte, min(size-have, have))...)
	}
}

// midway says that an end came within a frame.
func midway(err error) error {
	if err == io.EOF { //nolint:errorlint // what Peek gives is not wrapped
		return io.ErrUnexpectedEOF
	}
	return err
}

func decodeFrame(kind byte, body []byte, m any) error {
	switch kind {
	case frameMessage:
		msg, ok := m.(proto.Message)
		if !ok {
			return fmt.Errorf("ipc: %T is no message", m)
		}
		if err := proto.Unmarshal(body, msg); err != nil {
			return fmt.Errorf("ipc: decode message: %w", err)
		}
		return nil
	case frameDone:
		return errEnd
	case frameEnd:
		var s status.Status
		if err := proto.Unmarshal(body, &s); err != nil {
			return fmt.Errorf("ipc: decode status: %w", err)
		}
		if codes.Code(s.GetCode()) == codes.OK {
			return errEnd
		}
		return grpcstatus.FromProto(&s).Err()
	}
	return fmt.Errorf("ipc: frame of kind %d", kind)
}

// A frameWriter writes frames in the order of its calls, from any goroutine. A
// frame that comes alone is written by its caller, those of a burst together by
// the writer's own goroutine.
type frameWriter struct {
	conn *quickConn
	room chan struct{} // has room for one: some of pending was taken
	work chan struct{} // has room for one: pending is to be written
	stop chan struct{} // closed when the connection ends

	mu      sync.Mutex
	begun   *begun    // guarded by mu; goes out before pending
	pending []byte    // guarded by mu
	spare   []byte    // guarded by mu; what pending was before
	writing bool      // guarded by mu; somebody writes, or will
	last    time.Time // guarded by mu; when the last frame came
	err     error     // guarded by mu; why no more can be written
}

// A begun buffer is one that the socket has taken a part of.
type begun struct {
	buf  []byte
	done int
}

func newFrameWriter(conn *quickConn) *frameWriter {
	return &frameWriter{conn: conn, room: make(chan struct{}, 1), work: make(chan struct{}, 1), stop: make(chan struct{})}
}

// run writes what callers leave behind until the connection ends.
func (w *frameWriter) run() {
	for {
		select {
		case <-w.stop:
			return
		case <-w.work:
		}
		for {
			b, done := w.take()
			if b == nil {
				break
			}
			_, err := w.conn.Write(b[done:])
			w.written(b, err)
		}
	}
}

// take gives what is to be written, and how much of it is written already. It gives
// nil if there is nothing: then nobody writes.
func (w *frameWriter) take() (b []byte, done int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.behind() {
		w.writing = false
		return nil, 0
	}
	if p := w.begun; p != nil {
		w.begun = nil
		return p.buf, p.done
	}
	b = w.pending
	w.pending, w.spare = w.spare[:0], nil
	signal(w.room)
	return b, 0
}

// behind tells whether there is something to write. The caller holds mu.
func (w *frameWriter) behind() bool { return (w.begun != nil || len(w.pending) > 0) && w.err == nil }

// written takes a buffer back.
func (w *frameWriter) written(b []byte, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil && w.err == nil {
		w.err = err
		signal(w.room)
	}
	if cap(b) <= maxKept {
		w.spare = b
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// send writes a frame, or leaves it behind to be written. It waits while too much
// is left behind; net.ErrClosed says that the connection has ended.
func (w *frameWriter) send(ctx context.Context, kind byte, m any) error {
	select {
	case <-w.stop:
		return net.ErrClosed
	default:
	}
	w.mu.Lock()
	for len(w.pending) > maxPending && w.err == nil {
		w.mu.Unlock()
		select {
		case <-w.room:
		case <-w.stop:
			return net.ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
		w.mu.Lock()
		if len(w.pending) <= maxPending {
			signal(w.room) // for the next one who waits
		}
	}
	if w.err != nil {
		defer w.mu.Unlock()
		return w.err
	}
	var err error
	if w.pending, err = appendFrame(w.pending, kind, m); err != nil {
		w.mu.Unlock()
		return err
	}
	if w.writing {
		w.mu.Unlock()
		return nil
	}
	w.writing = true
	now := time.Now()
	alone := now.Sub(w.last) > burst
	w.last = now
	if alone {
		w.mu.Unlock()
		w.try()
		w.mu.Lock()
		w.last = time.Now() // a reader with priority does its work within our write, which is no pause
	}
	defer w.mu.Unlock()
	if w.writing = w.behind(); w.writing {
		signal(w.work)
	}
	return nil
}

// try writes what the socket takes without waiting, and leaves the rest behind.
func (w *frameWriter) try() {
	b, done := w.take()
	if b == nil {
		return
	}
	n, err := w.conn.write(b[done:], false)
	if done += n; done < len(b) && err == nil {
		w.mu.Lock()
		w.begun = &begun{b, done}
		w.mu.Unlock()
		return
	}
	w.written(b, err)
}
