// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cpg

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/quorate/quorate/messaging"
)

// Limits on groups.
const (
	// MaxName is the maximum length of a group name, in bytes.
	MaxName = 128
	// MaxLocal is the maximum number of members on one node, across all groups.
	MaxLocal = 16384
	// MaxExtra limits the opaque data that the caller of this package may put in a sync message or a service
	// message. The limit is in bytes.
	MaxExtra = 64 << 10
	// HeadLen is the maximum size of a multicast message's header, in bytes.
	HeadLen = 1 + binary.MaxVarintLen64
)

// ErrMalformed indicates that a message cannot be decoded.
var ErrMalformed = errors.New("cpg: malformed message")

// A Kind is the type of a group message.
type Kind byte

// These are the message kinds that [KindOf] reports to other packages.
const (
	KindJoin  Kind = kindJoin
	KindLeave Kind = kindLeave
	KindMcast Kind = kindMcast
	KindSync  Kind = kindSync
)

// KindOf returns the kind of an encoded message. It returns 0 if the kind is not one of the
// exported Kind constants.
func KindOf(b []byte) Kind {
	switch {
	case len(b) == 0 || b[0] == kindService || b[0] > kindPacked:
		return 0
	case b[0] == kindPacked:
		return KindMcast
	}
	return Kind(b[0])
}

// The kinds of messages.
const (
	kindJoin    = 1
	kindLeave   = 2
	kindMcast   = 3
	kindSync    = 4
	kindService = 5 // an ordered message of the layer above
	kindPacked  = 6 // a multicast with a compressed body
)

// The type local is an entry in a sync message. It describes one group member on the sending node.
type local struct {
	client uint64
	pid    uint32
	group  string
}

// A message is the decoded form of a process group message.
type message struct {
	kind   byte
	client uint64
	pid    uint32
	reason messaging.Reason
	group  string
	body   []byte
	ring   messaging.RingID
	locals []local
}

func encodeJoin(client uint64, pid uint32, group string) []byte {
	b := binary.AppendUvarint([]byte{kindJoin}, client)
	b = binary.AppendUvarint(b, uint64(pid))
	return append(b, group...)
}

func encodeLeave(client uint64, reason messaging.Reason) []byte {
	return append(binary.AppendUvarint([]byte{kindLeave}, client), byte(reason))
}

func encodeMcast(kind byte, client uint64, body []byte) []byte {
	var head [HeadLen]byte
	head[0] = kind
	n := 1 + binary.PutUvarint(head[1:], client)
	return bytes.Join([][]byte{head[:n], body}, nil) // bytes.Join does not zero the new buffer first
}

func encodeSync(ring messaging.RingID, extra []byte, locals []local) []byte {
	b := binary.LittleEndian.AppendUint32([]byte{kindSync}, uint32(ring.Rep))
	b = binary.LittleEndian.AppendUint64(b, ring.Seq)
	b = binary.AppendUvarint(b, uint64(len(extra)))
	b = append(b, extra...)
	b = binary.AppendUvarint(b, uint64(len(locals)))
	for _, l := range locals {
		b = binary.AppendUvarint(b, l.client)
		b = binary.AppendUvarint(b, uint64(l.pid))
		b = append(b, byte(len(l.group)))
		b = append(b, l.group...)
	}
	return b
}

// A reader consumes values from the front of a message and remembers whether decoding
// failed.
type reader struct {
	b   []byte
	bad bool
}

func (r *reader) uvarint(max uint64) uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 || v > max {
		r.bad, r.b = true, nil
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) bytes(n int) []byte {
	if n < 0 || n > len(r.b) {
		r.bad, r.b = true, nil
		return nil
	}
	out := r.b[:n]
	r.b = r.b[n:]
	return out
}

func (r *reader) byte() byte {
	if b := r.bytes(1); b != nil {
		return b[0]
	}
	return 0
}

func decode(b []byte) (message, error) {
	r := reader{b: b}
	m := message{kind: r.byte()}
	switch m.kind {
	case kindJoin:
		m.client = r.uvarint(1<<64 - 1)
		m.pid = uint32(r.uvarint(1<<32 - 1))
		m.group = string(r.bytes(min(len(r.b), MaxName+1)))
		r.bad = r.bad || !validName(m.group)
	case kindLeave:
		m.client = r.uvarint(1<<64 - 1)
		m.reason = messaging.Reason(r.byte())
		r.bad = r.bad || m.reason != messaging.ReasonLeave && m.reason != messaging.ReasonProcDown
	case kindMcast, kindPacked:
		m.client = r.uvarint(1<<64 - 1)
		m.body, r.b = r.b, nil
	case kindService:
		m.body, r.b = r.b, nil
		r.bad = r.bad || len(m.body) > MaxExtra
	case kindSync:
		decodeSync(&r, &m)
	default:
		return m, fmt.Errorf("%w: kind %d", ErrMalformed, m.kind)
	}
	if r.bad || len(r.b) > 0 {
		return m, fmt.Errorf("%w: cannot decode a message of kind %d with %d bytes", ErrMalformed, m.kind, len(b))
	}
	return m, nil
}

func decodeSync(r *reader, m *message) {
	head := r.bytes(12)
	if head == nil {
		return
	}
	m.ring.Rep = messaging.NodeID(binary.LittleEndian.Uint32(head))
	m.ring.Seq = binary.LittleEndian.Uint64(head[4:])
	m.body = r.bytes(int(r.uvarint(MaxExtra)))
	n := r.uvarint(MaxLocal)
	// Each entry takes at least four bytes, so reject an impossible count before
	// allocating.
	if n > uint64(len(r.b))/4 {
		r.bad = true
		return
	}
	m.locals = make([]local, 0, n)
	for range n {
		l := local{client: r.uvarint(1<<64 - 1), pid: uint32(r.uvarint(1<<32 - 1))}
		l.group = string(r.bytes(int(r.byte())))
		r.bad = r.bad || !validName(l.group)
		m.locals = append(m.locals, l)
	}
}

func validName(s string) bool { return len(s) >= 1 && len(s) <= MaxName }
