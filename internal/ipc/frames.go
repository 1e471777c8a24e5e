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

// A direct connection carries a single stream. The client first sends a greeting with
// three parts: the magic string, a length, and the full method name.
//
// Both sides then send frames. A frame consists of a kind (1 byte), a length (4 bytes, big
// endian) and a protobuf message.
//
// A gRPC connection starts with 'P', so the first byte distinguishes the two protocols.
const (
	directMagic = "QRT1"
	maxMethod   = 256
	frameHead   = 5
)

// The kinds of frames.
const (
	frameMessage = iota // a request or response message
	frameEnd            // a google.rpc.Status; the server's last frame
	frameDone           // empty; the client will send no more messages
)

// These constants control the buffering on a direct connection.
const (
	readAhead = 64 << 10
	// maxPending limits the bytes that are queued while a write is in progress. The limit
	// can be exceeded by one message.
	maxPending = 1 << 20
	// maxKept is the capacity of the largest write buffer that is kept for reuse. It must be well
	// above maxPending, because append allocates more capacity than the data needs.
	maxKept = 3 * maxPending
	// The burst constant is the batching threshold. Messages that follow each other within this
	// time are batched into one write.
	burst = 20 * time.Microsecond
)

// greet returns the greeting that starts a direct connection.
func greet(method string) []byte {
	b := append([]byte(directMagic), 0, 0)
	binary.BigEndian.PutUint16(b[len(directMagic):], uint16(len(method)))
	return append(b, method...)
}

// readGreeting reads a greeting and returns the method name.
func readGreeting(r io.Reader) (string, error) {
	var head [len(directMagic) + 2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return "", fmt.Errorf("ipc: read greeting: %w", err)
	}
	n := int(binary.BigEndian.Uint16(head[len(directMagic):]))
	if string(head[:len(directMagic)]) != directMagic || n > maxMethod {
		return "", fmt.Errorf("ipc: invalid greeting: %q", head)
	}
	name := make([]byte, n)
	if _, err := io.ReadFull(r, name); err != nil {
		return "", fmt.Errorf("ipc: read greeting: %w", err)
	}
	return string(name), nil
}

// A Framed is a message that has its own encoder and decoder. A direct stream accepts a Framed in place of a
// generated protobuf message. The Framed must therefore use the same wire format as the protobuf message that it
// replaces.
type Framed interface {
	AppendFrame(b []byte) ([]byte, error)
	// ParseFrame decodes b. The message may retain b.
	ParseFrame(b []byte) error
}

// A Lender is a [Framed] message that supplies its own receive buffer, usually by
// embedding a [Memory].
type Lender interface {
	Framed
	// FrameMemory returns a buffer of the given size.
	FrameMemory(size int) []byte
}

// appendFrame appends a frame to b. m is a protobuf message, a [Framed] message, or nil
// for an empty frame.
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
		err = fmt.Errorf("%T is not a protobuf message", m)
	}
	if err != nil {
		return b[:at], fmt.Errorf("ipc: encode message: %w", err)
	}
	size := len(b) - at - frameHead
	if size > MaxMessage {
		return b[:at], grpcstatus.Errorf(codes.ResourceExhausted, "ipc: message of %d bytes exceeds the limit of %d", size, MaxMessage)
	}
	binary.BigEndian.PutUint32(b[at+1:], uint32(size))
	return b, nil
}

// A frameReader reads frames. It is not safe for concurrent use.
type frameReader struct{ r *bufio.Reader }

func newFrameReader(r io.Reader) frameReader { return frameReader{bufio.NewReaderSize(r, readAhead)} }

// errEnd means that a stream ended normally.
var errEnd = errors.New("ipc: end of stream")

// The next method reads one frame into m. If the frame ends the stream with the status OK, the method returns
// errEnd. If the frame ends the stream with another status, the method returns that status as an error. If the
// connection was closed, the method returns io.EOF.
func (f frameReader) next(m any) error {
	head, err := f.r.Peek(frameHead)
	if err != nil {
		return err
	}
	kind, size := head[0], int(binary.BigEndian.Uint32(head[1:]))
	if size > MaxMessage {
		return fmt.Errorf("ipc: frame of %d bytes exceeds the limit of %d", size, MaxMessage)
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
			return unexpectedEOF(err)
		}
		if err := decodeFrame(kind, body, m); err != nil {
			return err
		}
		_, err = f.r.Discard(size)
		return err
	}
	if size > maxPrealloc {
		body, err := f.body(size)
		if err != nil {
			return err
		}
		return decodeFrame(kind, body, m)
	}
	buf := buffers.Get(size)
	defer buffers.Put(buf)
	if _, err := io.ReadFull(f.r, *buf); err != nil {
		return unexpectedEOF(err)
	}
	return decodeFrame(kind, *buf, m)
}

// The framed method reads a frame's body into a buffer that the given message may keep. If the
// message is a [Lender], it normally supplies that buffer itself.
func (f frameReader) framed(m Framed, size int) ([]byte, error) {
	if l, ok := m.(Lender); ok && size <= maxPrealloc {
		b := l.FrameMemory(size)
		_, err := io.ReadFull(f.r, b)
		return b, unexpectedEOF(err)
	}
	return f.body(size)
}

// maxPrealloc is the largest frame whose buffer is allocated up front. The buffer of a
// larger frame grows as data arrives, so that a five-byte header cannot force an
// allocation of [MaxMessage].
const maxPrealloc = 1 << maxShift

// body reads a frame's body into a new buffer.
func (f frameReader) body(size int) ([]byte, error) {
	b := make([]byte, min(size, maxPrealloc))
	for have := 0; ; {
		if _, err := io.ReadFull(f.r, b[have:]); err != nil {
			return nil, unexpectedEOF(err)
		}
		have = len(b)
		if have == size {
			return b, nil
		}
		b = append(b, make([]byte, min(size-have, have))...)
	}
}

// unexpectedEOF converts io.EOF in the middle of a frame to io.ErrUnexpectedEOF.
func unexpectedEOF(err error) error {
	if err == io.EOF { //nolint:errorlint // readers return io.EOF unwrapped
		return io.ErrUnexpectedEOF
	}
	return err
}

func decodeFrame(kind byte, body []byte, m any) error {
	switch kind {
	case frameMessage:
		msg, ok := m.(proto.Message)
		if !ok {
			return fmt.Errorf("ipc: %T is not a protobuf message", m)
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
	return fmt.Errorf("ipc: unknown frame kind %d", kind)
}

// A frameWriter writes frames in the order in which they are sent. It is safe for
// concurrent use. An isolated frame is written directly by its sender. Frames that arrive
// in a burst are batched and written by a background goroutine.
type frameWriter struct {
	conn *quickConn
	room chan struct{} // capacity 1; signals that pending has been drained
	work chan struct{} // capacity 1; signals that there is data to write
	stop chan struct{} // closed when the connection ends

	mu      sync.Mutex
	partial *partial  // guarded by mu; written before the pending buffer
	pending []byte    // guarded by mu
	spare   []byte    // guarded by mu; the previous pending buffer, for reuse
	writing bool      // guarded by mu; a write is in progress or scheduled
	more    bool      // guarded by mu; the next frame begins a burst
	last    time.Time // guarded by mu; when the last frame was sent
	err     error     // guarded by mu; the first write error
}

// The partial type is a buffer that has been only partly written to the socket.
type partial struct {
	buf  []byte
	done int
}

func newFrameWriter(conn *quickConn) *frameWriter {
	return &frameWriter{conn: conn, room: make(chan struct{}, 1), work: make(chan struct{}, 1), stop: make(chan struct{})}
}

// run writes the queued frames until the connection ends.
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

// take returns the next buffer to write and how much of it has already been written. If
// there is nothing to write, it clears the writing flag and returns nil.
func (w *frameWriter) take() (b []byte, done int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.hasPending() {
		w.writing = false
		return nil, 0
	}
	if p := w.partial; p != nil {
		w.partial = nil
		return p.buf, p.done
	}
	b = w.pending
	w.pending, w.spare = w.spare[:0], nil
	signal(w.room)
	return b, 0
}

// hasPending reports whether there is data to write. The caller must hold mu.
func (w *frameWriter) hasPending() bool {
	return (w.partial != nil || len(w.pending) > 0) && w.err == nil
}

// The written method is called after each write. It records any error and keeps the buffer for
// reuse.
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

// send writes a frame or queues it. It blocks while the queue is full, and returns
// net.ErrClosed if the connection has ended.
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
			signal(w.room) // wake the next waiting sender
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
	more := w.more
	w.more = false
	if w.writing {
		w.mu.Unlock()
		return nil
	}
	w.writing = true
	now := time.Now()
	alone := !more && now.Sub(w.last) > burst
	w.last = now
	if alone {
		w.mu.Unlock()
		err = w.try()
		w.mu.Lock()
		// Take the timestamp after the write rather than before it. The next message is batched only if it follows this
		// timestamp closely. The write can wake a high-priority reader that preempts this thread. A timestamp from
		// before the write would add that pause to the gap between messages. The messages of a burst would then seem
		// too far apart to be batched.
		w.last = time.Now()
	}
	defer w.mu.Unlock()
	w.writing = w.hasPending()
	if w.writing {
		signal(w.work)
	}
	return err
}

// try writes as much as the socket accepts without blocking, and queues the rest. It returns an error only if
// the socket has accepted nothing, so that the peer cannot have received the sender's frame.
func (w *frameWriter) try() error {
	b, done := w.take()
	if b == nil {
		return nil
	}
	n, err := w.conn.write(b[done:], false)
	done += n
	if done < len(b) && err == nil {
		w.mu.Lock()
		w.partial = &partial{b, done}
		w.mu.Unlock()
		return nil
	}
	w.written(b, err)
	if done > 0 {
		return nil
	}
	return err
}
