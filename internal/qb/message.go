// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"bytes"
	"encoding/binary"
)

// These are the sizes of the headers. Both start with the message's ID at offset 0 and its size at offset 8. The header
// of a response or event also has an error code at offset 16.
const (
	RequestHeader  = 16
	ResponseHeader = 24
)

// A Message is a request, response or event, including its header. It holds a C structure in the host's byte order.
//
// The methods that read a field return zero for a field beyond the end, so they are safe on any request. The methods
// that set a field panic in that case, because the server chooses the sizes of its own messages.
type Message []byte

// NewMessage returns a response or event of the given size whose fields are zero, apart from the header.
func NewMessage(id uint32, size int, code uint32) Message {
	return make(Message, size).Set32(0, id).Set32(8, uint32(size)).Set32(16, code)
}

// NewRequest returns a request of the given size whose fields are zero, apart from the header.
func NewRequest(id uint32, size int) Message {
	return make(Message, size).Set32(0, id).Set32(8, uint32(size))
}

// ID returns the number that identifies the kind of message.
func (m Message) ID() uint32 { return m.Uint32(0) }

// Code returns the error code of a response or event.
func (m Message) Code() uint32 { return m.Uint32(16) }

// Bytes returns n bytes at an offset, or nil if they are not all within the message.
func (m Message) Bytes(offset, n int) []byte {
	if offset < 0 || n < 0 || offset > len(m) || n > len(m)-offset {
		return nil
	}
	return m[offset : offset+n : offset+n]
}

// Text returns the zero-terminated string in a field of n bytes.
func (m Message) Text(offset, n int) string {
	text, _, _ := bytes.Cut(m.Bytes(offset, n), []byte{0})
	return string(text)
}

// Uint8 returns the byte at an offset.
func (m Message) Uint8(offset int) uint8 {
	if b := m.Bytes(offset, 1); b != nil {
		return b[0]
	}
	return 0
}

// Uint16 returns the 16-bit field at an offset.
func (m Message) Uint16(offset int) uint16 {
	if b := m.Bytes(offset, 2); b != nil {
		return binary.NativeEndian.Uint16(b)
	}
	return 0
}

// Uint32 returns the 32-bit field at an offset.
func (m Message) Uint32(offset int) uint32 {
	if b := m.Bytes(offset, 4); b != nil {
		return binary.NativeEndian.Uint32(b)
	}
	return 0
}

// Uint64 returns the 64-bit field at an offset.
func (m Message) Uint64(offset int) uint64 {
	if b := m.Bytes(offset, 8); b != nil {
		return binary.NativeEndian.Uint64(b)
	}
	return 0
}

// Set16 sets the 16-bit field at an offset, and returns m.
func (m Message) Set16(offset int, v uint16) Message {
	binary.NativeEndian.PutUint16(m[offset:], v)
	return m
}

// Set32 sets the 32-bit field at an offset, and returns m.
func (m Message) Set32(offset int, v uint32) Message {
	binary.NativeEndian.PutUint32(m[offset:], v)
	return m
}

// Set64 sets the 64-bit field at an offset, and returns m.
func (m Message) Set64(offset int, v uint64) Message {
	binary.NativeEndian.PutUint64(m[offset:], v)
	return m
}

// SetText stores a string in a field of n bytes, and returns m. It shortens the string to leave room for a zero byte.
func (m Message) SetText(offset, n int, text string) Message {
	clear(m[offset : offset+n])
	copy(m[offset:offset+n-1], text)
	return m
}
