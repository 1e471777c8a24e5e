// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"math/bits"
	"sync"
)

// The smallest and largest pooled buffer sizes, as powers of two.
const (
	minShift = 9  // 512 bytes
	maxShift = 21 // 2 MiB: the largest fragment of a multicast message, plus overhead
)

// buffers is the pool of buffers for reading and writing messages. gRPC's own pool is not
// used, because it has few size classes and zeroes every buffer. Zeroing a large message
// costs as much as encrypting it.
var buffers bufferPool

// A bufferPool is a pool of buffers whose capacities are powers of two. It is safe for
// concurrent use.
type bufferPool struct {
	classes [maxShift - minShift + 1]sync.Pool
}

// Get returns a buffer of the given length. Its contents are undefined.
func (p *bufferPool) Get(length int) *[]byte {
	shift := bits.Len(uint(max(length, 1) - 1))
	if shift > maxShift {
		b := make([]byte, length)
		return &b
	}
	shift = max(shift, minShift)
	if b, ok := p.classes[shift-minShift].Get().(*[]byte); ok {
		*b = (*b)[:length]
		return b
	}
	b := make([]byte, length, 1<<shift)
	return &b
}

// Put returns a buffer to the pool. A buffer whose capacity is not one of the pool's
// sizes is discarded.
func (p *bufferPool) Put(b *[]byte) {
	shift := bits.Len(uint(cap(*b))) - 1
	if shift < minShift || shift > maxShift || cap(*b) != 1<<shift {
		return
	}
	p.classes[shift-minShift].Put(b)
}

// A Memory is a receive buffer that a message borrows from the pool. The zero value holds
// no buffer.
type Memory struct{ buf *[]byte }

// FrameMemory takes a buffer from the pool.
func (m *Memory) FrameMemory(size int) []byte {
	m.buf = buffers.Get(size)
	return *m.buf
}

// Free returns the buffer to the pool. Any part of the message that refers to the buffer
// becomes invalid.
func (m *Memory) Free() {
	if m.buf != nil {
		buffers.Put(m.buf)
		m.buf = nil
	}
}
