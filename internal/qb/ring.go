// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These are the offsets in a ring's header file, and its size.
const (
	writeOffset      = 0
	readOffset       = 4
	wordsOffset      = 8
	headerPathOffset = 12
	dataPathOffset   = 4108
	referencesOffset = 8204
	semaphoreOffset  = 8208
	headerSize       = 8252
	pathSize         = 4096
)

const (
	word = 4 // positions in a ring count words of this many bytes
	// A chunk starts with a word for its length, and a word that marks it as complete or as consumed.
	chunkHeader   = 2 * word
	chunkComplete = 0xA1A1A1A1
	chunkConsumed = 0xD0D0D0D0
	// chunkMargin is the space that a chunk needs in addition to its length. It keeps a full ring from looking empty.
	chunkMargin = 3 * word
	// semaphoreShared marks a glibc semaphore as shared between processes. Without it, waiters use a private futex.
	semaphoreShared = 128
	futexWake       = 1
)

var (
	// ErrClosed reports that the connection has ended.
	ErrClosed = errors.New("qb: the connection is closed")
	// ErrProtocol reports that the peer has damaged a ring or sent an invalid message.
	ErrProtocol = errors.New("qb: protocol violation")
	errFull     = errors.New("qb: the ring is full")
	errEmpty    = fmt.Errorf("%w: a message was announced, but the ring is empty", ErrProtocol)
)

// A ring is a queue of messages in shared memory, with one reader and one writer. A process uses a ring in only one of
// these roles.
type ring struct {
	mu     sync.Mutex
	header []byte // nil after release; this and the following fields are guarded by mu
	data   []byte
	// position is where this process reads or writes next, in words. The peer could overwrite the shared copy.
	position uint32
}

func (r *ring) field(offset int) *atomic.Uint32 {
	return (*atomic.Uint32)(unsafe.Pointer(&r.header[offset]))
}

func (r *ring) words() uint32 { return uint32(len(r.data) / word) }

func (r *ring) word(position uint32) *atomic.Uint32 {
	return (*atomic.Uint32)(unsafe.Pointer(&r.data[position%r.words()*word]))
}

// semaphore returns glibc's counter. Its low half counts the messages, and its high half counts the waiting threads.
func (r *ring) semaphore() *atomic.Uint64 {
	return (*atomic.Uint64)(unsafe.Pointer(&r.header[semaphoreOffset]))
}

// access runs f with the ring's memory. A fault means that the peer has truncated a file.
func (r *ring) access(f func() error) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.header == nil {
		return ErrClosed
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = fmt.Errorf("%w: the file of a ring was truncated", ErrProtocol)
		default:
			panic(cause)
		}
	}()
	return f()
}

// write appends one message, which consists of the given parts. It returns errFull if the reader has to make room first.
func (r *ring) write(parts ...[]byte) error {
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	return r.access(func() error {
		read, words := r.field(readOffset).Load(), r.words()
		switch {
		case size+chunkMargin >= len(r.data):
			return fmt.Errorf("qb: a message of %d bytes does not fit into a ring of %d bytes", size, len(r.data))
		case read >= words:
			return fmt.Errorf("%w: the read position %d is outside the ring", ErrProtocol, read)
		case int((read+words-r.position-1)%words)*word < size+chunkMargin:
			return errFull
		}
		start := r.position
		at := int(start*word+chunkHeader) % len(r.data)
		for _, p := range parts {
			n := copy(r.data[at:], p)
			copy(r.data, p[n:])
			at = (at + len(p)) % len(r.data)
		}
		r.word(start).Store(uint32(size))
		r.advance(size)
		r.field(writeOffset).Store(r.position)
		r.word(start + 1).Store(chunkComplete)
		if r.semaphore().Add(1)>>32 > 0 {
			r.wakeReader()
		}
		return nil
	})
}

func (r *ring) advance(size int) {
	r.position = (r.position + uint32(chunkHeader+size+word-1)/word) % r.words()
}

func (r *ring) wakeReader() {
	count := semaphoreOffset
	if binary.NativeEndian.Uint16([]byte{0, 1}) == 1 {
		count += word // the low half comes last on a big-endian machine
	}
	// This can only fail if the peer has truncated the file.
	_, _, _ = unix.Syscall(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&r.header[count])), futexWake, 1)
}

// read removes the oldest message, which may have at most limit bytes. It copies the message into buf if there is room.
func (r *ring) read(buf []byte, limit int) (message []byte, err error) {
	err = r.access(func() error {
		start := r.position
		if r.word(start+1).Load() != chunkComplete {
			return errEmpty
		}
		size := int(r.word(start).Load())
		if size < 0 || size > min(limit, len(r.data)-chunkMargin) {
			return fmt.Errorf("%w: a message claims to have %d bytes", ErrProtocol, size)
		}
		if cap(buf) < size {
			buf = make([]byte, size)
		}
		message = buf[:size]
		n := copy(message, r.data[int(start*word+chunkHeader)%len(r.data):])
		copy(message[n:], r.data)
		// The writer takes an empty ring for a full one unless the count is 0. It counts a message before it announces it.
		if uint32(r.semaphore().Load()) > 0 {
			r.semaphore().Add(^uint64(0))
		}
		r.word(start).Store(0)
		r.word(start + 1).Store(chunkConsumed)
		r.advance(size)
		r.field(readOffset).Store(r.position)
		return nil
	})
	return message, err
}

// release drops this process's reference to the ring, which keeps a client from sending more, and unmaps the ring.
func (r *ring) release() {
	// An error means that the ring is already released or destroyed.
	_ = r.access(func() error { r.field(referencesOffset).Add(^uint32(0)); return nil })
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, memory := range [][]byte{r.header, r.data} {
		if memory != nil {
			_ = unix.Munmap(memory) // this fails only for memory that Mmap did not return
		}
	}
	r.header, r.data = nil, nil
}
