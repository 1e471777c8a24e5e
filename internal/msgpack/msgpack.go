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

// ErrMalformed means that the input is not valid msgpack or does not match the requested
// type.
var ErrMalformed = errors.New("msgpack: malformed")

// maxDepth is the maximum nesting depth of values.
const maxDepth = 32

// Decode decodes the value at the start of b into v, which must be a pointer. v does not
// retain any part of b.
func Decode(b []byte, v any) (err error) {
	if !isComplete(b) {
		return fmt.Errorf("%w: the message of %d bytes is truncated or has an invalid length field", ErrMalformed, len(b))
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

// decoders holds one pool of decoders for each codec handle. Decoders are reused because a
// decoder takes more memory than most messages.
var decoders [bits.UintSize]sync.Pool

// The handles array caches codec handles, which hold the codec's settings. Handles are worth reusing because they
// accumulate type information. A single handle is not enough, because each handle has an allocation limit that
// must suit the size of the input. Input sizes are therefore rounded up to a power of two, and the array has one
// handle for each rounded size.
var handles [bits.UintSize]atomic.Pointer[codec.MsgpackHandle]

// handleFor returns the handle for an input of the given size.
func handleFor(size int) *codec.MsgpackHandle {
	class := bits.Len(uint(size))
	h := handles[class].Load()
	if h == nil {
		h = &codec.MsgpackHandle{}
		// MaxInitLen limits how many bytes or elements the codec preallocates. The limit must be at least the size of
		// the input, or the codec repeatedly grows and copies its buffer.
		h.MaxInitLen = 1 << class
		h.MaxDepth = maxDepth
		handles[class].Store(h)
	}
	return h
}

// isComplete reports whether b starts with a complete value.
func isComplete(b []byte) bool {
	for due := uint64(1); due > 0; due-- {
		head, size, values := parseHeader(b)
		if head == 0 || head+size > uint64(len(b)) {
			return false
		}
		b = b[head+size:]
		due += values
		if due-1 > uint64(len(b)) { // each value takes at least one byte
			return false
		}
	}
	return true
}

// parseHeader parses the header of the value at the start of b. It returns the length of the
// header, the length of the payload and the number of nested values that follow. The
// header length is 0 if b does not start with a valid header.
func parseHeader(b []byte) (head, size, values uint64) {
	if len(b) == 0 {
		return 0, 0, 0
	}
	c := b[0]
	// The function "number" reads the length field that follows the type byte. The field is 1, 2 or 4 bytes wide.
	number := func(width int) (head, n uint64) {
		if len(b) <= width {
			return 0, 0
		}
		var wide [4]byte
		copy(wide[4-width:], b[1:1+width])
		return uint64(1 + width), uint64(binary.BigEndian.Uint32(wide[:]))
	}
	switch {
	case c < 0x80, c >= 0xe0, c == 0xc0, c == 0xc2, c == 0xc3: // fixints, nil and booleans
		return 1, 0, 0
	case c < 0x90:
		return 1, 0, 2 * uint64(c&0x0f)
	case c < 0xa0:
		return 1, 0, uint64(c & 0x0f)
	case c < 0xc0:
		return 1, uint64(c & 0x1f), 0
	case c >= 0xc4 && c <= 0xc6: // binary data
		head, size = number(1 << (c - 0xc4))
	case c >= 0xc7 && c <= 0xc9: // extensions, which have an extra type byte
		head, size = number(1 << (c - 0xc7))
		size++
	case c == 0xca: // float32
		return 1, 4, 0
	case c == 0xcb:
		return 1, 8, 0
	case c >= 0xcc && c <= 0xd3: // integers of 1, 2, 4 and 8 bytes
		return 1, 1 << (c & 3), 0
	case c >= 0xd4 && c <= 0xd8: // fixed-size extensions
		return 1, 1 + 1<<(c-0xd4), 0
	case c >= 0xd9 && c <= 0xdb: // strings
		head, size = number(1 << (c - 0xd9))
	case c == 0xdc, c == 0xdd: // arrays
		head, values = number(2 << (c - 0xdc))
	case c == 0xde, c == 0xdf: // maps
		head, values = number(2 << (c - 0xde))
		values *= 2
	}
	return head, size, values
}
