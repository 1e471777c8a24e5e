// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package msgpack

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// ErrMalformed says that a body is no msgpack, or not of the type asked for.
var ErrMalformed = errors.New("msgpack: malformed")

// maxDepth bounds how deep values lie in each other.
const maxDepth = 32

// Decode reads the value at the beginning of b into v, a pointer. Nothing in v
// refers to b afterwards.
func Decode(b []byte, v any) (err error) {
	if !complete(b) {
		return fmt.Errorf("%w: %d bytes do not hold what they announce", ErrMalformed, len(b))
	}
	defer func() { // the codec panics on some malformed input
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v", ErrMalformed, r)
		}
	}()
	pool := &decoders[bits.Len(uint(len(b)))]
	d, ok := pool.Get().(*codec.Decoder)
	if !ok {
		d = codec.NewDecoderBytes(b, handleFor(len(b)))
	}
	d.ResetBytes(b)
	if err := d.Decode(v); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	pool.Put(d)
	return nil
}

// decoders are used again, by handle: one is larger than most messages.
var decoders [bits.UintSize]sync.Pool

// handles are kept, one for each power of two, because a handle learns how each type
// is decoded.
var handles [bits.UintSize]atomic.Pointer[codec.MsgpackHandle]

// handleFor returns the handle for a body of a size.
func handleFor(size int) *codec.MsgpackHandle {
	class := bits.Len(uint(size))
	h := handles[class].Load()
	if h == nil {
		h = &codec.MsgpackHandle{}
		// The codec takes up to this many bytes or elements at once, and copies what it
		// has each time that it needs more.
		h.MaxInitLen = 1 << class
		h.MaxDepth = maxDepth
		handles[class].Store(h)
	}
	return h
}

// complete reports whether b begins with a value that is all there.
func complete(b []byte) bool {
	for due := uint64(1); due > 0; due-- {
		head, size, values := shape(b)
		if head == 0 || head+size > uint64(len(b)) {
			return false
		}
		b = b[head+size:]
		if due += values; due-1 > uint64(len(b)) { // each takes a byte at least
			return false
		}
	}
	return true
}

// shape returns the length of the head of the value at the beginning of b, that of
// the bytes which belong to it, and how many values follow as its elements. The head
// is 0 where there is none.
func shape(b []byte) (head, size, values uint64) {
	if len(b) == 0 {
		return 0, 0, 0
	}
	c := b[0]
	// number reads the length behind the first byte, which takes 1, 2 or 4 bytes.
	number := func(width int) (head, n uint64) {
		if len(b) <= width {
			return 0, 0
		}
		var wide [4]byte
		copy(wide[4-width:], b[1:1+width])
		return uint64(1 + width), uint64(binary.BigEndian.Uint32(wide[:]))
	}
	switch {
	case c < 0x80, c >= 0xe0, c == 0xc0, c == 0xc2, c == 0xc3: // small numbers, nil, booleans
		return 1, 0, 0
	case c < 0x90:
		return 1, 0, 2 * uint64(c&0x0f)
	case c < 0xa0:
		return 1, 0, uint64(c & 0x0f)
	case c < 0xc0:
		return 1, uint64(c & 0x1f), 0
	case c >= 0xc4 && c <= 0xc6: // bytes
		head, size = number(1 << (c - 0xc4))
	case c >= 0xc7 && c <= 0xc9: // extensions, with a byte for their type
		head, size = number(1 << (c - 0xc7))
		size++
	case c == 0xca: // a float
		return 1, 4, 0
	case c == 0xcb:
		return 1, 8, 0
	case c >= 0xcc && c <= 0xd3: // numbers of 1, 2, 4 and 8 bytes
		return 1, 1 << (c & 3), 0
	case c >= 0xd4 && c <= 0xd8: // extensions of a fixed size
		return 1, 1 + 1<<(c-0xd4), 0
	case c >= 0xd9 && c <= 0xdb: // strings
		head, size = number(1 << (c - 0xd9))
	case c == 0xdc, c == 0xdd: // lists
		head, values = number(2 << (c - 0xdc))
	case c == 0xde, c == 0xdf: // maps
		head, values = number(2 << (c - 0xde))
		values *= 2
	}
	return head, size, values
}
