// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pcmkipc

import (
	"fmt"

	"github.com/quorate/quorate/internal/qb"
)

const (
	headerSize   = 40
	lengthOffset = 24 // the length of the document, including the zero byte
	version      = 1

	// MaxRequest limits the length of a request's document.
	MaxRequest = 64 << 10
	// DefaultBuffer is the default size of a client's buffer. Pacemaker 3.0.1 and later cannot receive a longer part.
	DefaultBuffer = 128 << 10

	flagResponse = 1 << 9
	flagPart     = 1 << 19
	flagLastPart = 1 << 20
)

// A Layout is a variant of the header.
type Layout int

// These are the layouts.
const (
	Whole     Layout = iota + 1 // Pacemaker 2.1 and 3.0.0
	Multipart                   // Pacemaker 3.0.1 and later
)

// These are the offsets of the fields that only one layout has.
const (
	compressedOffset = 28
	partOffset       = 34
)

func (l Layout) offsets() (flags, version int) {
	if l == Whole {
		return 32, 36
	}
	return 28, 32
}

// A Request is a message from a client.
type Request struct {
	// XML is the document. It is valid until the next request is read.
	XML []byte
	// WantsResponse is set if the client is waiting for a response.
	WantsResponse bool

	id     uint32
	layout Layout
}

func parse(m qb.Message) (Request, error) {
	r := Request{id: m.ID(), layout: Whole}
	if _, at := Whole.offsets(); m.Uint8(at) == 0 {
		r.layout = Multipart // In this layout, the byte is padding that clients set to zero.
	}
	flagsAt, versionAt := r.layout.offsets()
	flags, length := m.Uint32(flagsAt), int64(m.Uint32(lengthOffset))
	var problem string
	switch {
	case len(m) <= headerSize:
		problem = "is too short"
	case m.Uint8(versionAt) != version:
		problem = fmt.Sprintf("has the unknown version %d", m.Uint8(versionAt))
	case r.layout == Whole && m.Uint32(compressedOffset) != 0, flags&(flagPart|flagLastPart) != 0, length > MaxRequest:
		problem = fmt.Sprintf("is longer than %d bytes", MaxRequest)
	case length != int64(len(m)-headerSize) || m[len(m)-1] != 0:
		problem = "does not have the length that its header states"
	default:
		r.XML, r.WantsResponse = m[headerSize:len(m)-1], flags&flagResponse != 0
		return r, nil
	}
	return Request{}, fmt.Errorf("%w: a request %s", qb.ErrProtocol, problem)
}

// Frame returns the messages that carry a document. Servers use a [Conn] instead; the function is exported for tests
// that act as clients.
func Frame(l Layout, id uint32, wantsResponse bool, xml []byte) []qb.Message {
	room := len(xml)
	if l == Multipart {
		room = DefaultBuffer - headerSize - 1
	}
	isSplit := len(xml) > room
	flagsAt, versionAt := l.offsets()
	var parts []qb.Message
	for {
		n := min(len(xml), room)
		m := qb.NewMessage(id, headerSize+n+1, 0).Set32(lengthOffset, uint32(n+1))
		m[versionAt] = version
		copy(m[headerSize:], xml[:n])
		xml = xml[n:]
		var flags uint32
		if wantsResponse {
			flags |= flagResponse
		}
		if isSplit {
			flags |= flagPart
			m.Set16(partOffset, uint16(len(parts)))
		}
		if isSplit && len(xml) == 0 {
			flags |= flagLastPart
		}
		parts = append(parts, m.Set32(flagsAt, flags))
		if len(xml) == 0 {
			return parts
		}
	}
}
