// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pack

import (
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"unsafe"
)

const (
	flagFirst = 1 << 31
	flagLast  = 1 << 30
	lenMask   = flagLast - 1

	wordSize = 4
	cutSize  = wordSize + 8 // a fragment's header adds the message size and the offset

	// CutExtra is the additional header size of a message fragment, compared with a whole message. [Queue.Bytes] does
	// not count these bytes, so add them when sizing a buffer.
	CutExtra = cutSize - wordSize

	// MinCapacity is the smallest payload capacity that can carry any message data.
	MinCapacity = 64
)

// ErrPayload is returned for a payload with inconsistent chunks.
var ErrPayload = errors.New("pack: malformed payload")

var le = binary.LittleEndian

// An Item is a queued message and the flow that it belongs to.
type Item struct {
	Flow uint64
	Body []byte
}

// A Queue holds the messages that wait to be sent, in order. The zero Queue is
// empty and ready.
type Queue struct {
	msgs   []Item
	head   int // index in msgs of the first queued message
	offset int // bytes of the first message that are already packed
	bytes  int // bytes queued, including one header word per message
}

// Push appends a message. The queue takes ownership of it.
func (q *Queue) Push(msg Item) {
	if q.head > 64 && q.head*2 > len(q.msgs) {
		n := copy(q.msgs, q.msgs[q.head:])
		clear(q.msgs[n:])
		q.msgs, q.head = q.msgs[:n], 0
	}
	q.msgs = append(q.msgs, msg)
	q.bytes += len(msg.Body) + wordSize
}

// Holds reports whether the queue contains a message of the given flow. The search starts at the newest message.
func (q *Queue) Holds(flow uint64) bool {
	for i := len(q.msgs) - 1; i >= q.head; i-- {
		if q.msgs[i].Flow == flow {
			return true
		}
	}
	return false
}

// Len returns the number of queued messages, including a partly packed one.
func (q *Queue) Len() int { return len(q.msgs) - q.head }

// Bytes returns the approximate payload size of the queued messages.
func (q *Queue) Bytes() int { return q.bytes }

// Restart rewinds a partly packed message, so that the whole message is packed again.
func (q *Queue) Restart() {
	q.bytes += q.offset
	q.offset = 0
}

// Contents returns the queued messages, and the number of bytes of the first message that have already been
// packed. The returned slice aliases the queue's storage.
func (q *Queue) Contents() (msgs []Item, offset int) { return q.msgs[q.head:], q.offset }

// Refill restores the queue from the values that [Queue.Contents] returned. It returns false if the offset lies
// outside the first message.
func (q *Queue) Refill(msgs []Item, offset int) bool {
	*q = Queue{}
	if offset < 0 || offset > 0 && (len(msgs) == 0 || offset >= len(msgs[0].Body)) {
		return false
	}
	for _, m := range msgs {
		q.Push(m)
	}
	q.offset = offset
	q.bytes -= offset
	return true
}

// Clear drops all messages.
func (q *Queue) Clear() { *q = Queue{} }

// Admit moves all messages from the queue "other" to the front of the queue q. If the first message of q has been
// partly sent, the moved messages go directly behind that message instead. The queue "other" must not contain a
// partly sent message.
func (q *Queue) Admit(other *Queue) {
	at := q.head
	if q.offset > 0 {
		at++
	}
	q.msgs = slices.Insert(q.msgs, at, other.msgs[other.head:]...)
	q.bytes += other.bytes
	other.Clear()
}

// Whole reports whether a message fits in a payload without fragmentation.
func Whole(size, capacity int) bool { return wordSize+size <= capacity }

// NextWhole is like Next, but never fragments. It stops at the first message that does
// not fit.
func (q *Queue) NextWhole(b []byte, capacity int) []byte {
	for q.head < len(q.msgs) {
		msg := q.msgs[q.head].Body
		if q.offset > 0 || !Whole(len(msg), capacity) {
			break
		}
		capacity -= wordSize + len(msg)
		b = q.packWhole(b, msg)
	}
	return b
}

// packWhole packs the first message without fragmenting it.
func (q *Queue) packWhole(b, msg []byte) []byte {
	b = le.AppendUint32(b, flagFirst|flagLast|uint32(len(msg)))
	b = append(b, msg...)
	q.pop(len(msg))
	return b
}

// Next packs queued messages into one payload of at most capacity bytes, and appends the payload to
// b. It removes the packed data from the queue. If the queue is empty, Next appends nothing.
func (q *Queue) Next(b []byte, capacity int) []byte {
	room := capacity
	for q.head < len(q.msgs) {
		msg := q.msgs[q.head].Body
		if q.offset == 0 && Whole(len(msg), room) {
			room -= wordSize + len(msg)
			b = q.packWhole(b, msg)
			continue
		}
		// If the packet is nearly full, do not begin a new message with a tiny fragment; leave the message for the
		// next packet. This rule does not apply to a message that has been partly sent, because the receiver is
		// waiting for the rest.
		if q.offset == 0 && room < capacity && room < MinCapacity {
			break
		}
		if room <= cutSize {
			break
		}
		n := min(room-cutSize, len(msg)-q.offset)
		word := uint32(n)
		if q.offset == 0 {
			word |= flagFirst
		}
		if q.offset+n == len(msg) {
			word |= flagLast
		}
		b = le.AppendUint32(b, word)
		b = le.AppendUint32(b, uint32(len(msg)))
		b = le.AppendUint32(b, uint32(q.offset))
		b = append(b, msg[q.offset:q.offset+n]...)
		room -= cutSize + n
		q.offset += n
		if q.offset < len(msg) {
			q.bytes -= n
			break
		}
		q.offset -= n
		q.pop(n)
	}
	return b
}

// pop removes the first message from the queue, and subtracts its remaining bytes from the queue's size. The caller
// passes the number of remaining bytes.
func (q *Queue) pop(rest int) {
	q.msgs[q.head] = Item{}
	q.head++
	q.offset = 0
	q.bytes -= rest + wordSize
	if q.head == len(q.msgs) {
		q.msgs, q.head = q.msgs[:0], 0
	}
}

// maxPrealloc limits the memory allocated for a message before its data has arrived.
const maxPrealloc = 1 << 20

// An Assembly reassembles the fragments from one sender. The zero value is empty. An
// Assembly must not be copied.
type Assembly struct {
	buf   strings.Builder // unlike a byte slice, a Builder grows without zeroing the new memory
	total int
	open  bool
}

// Reset drops a message that is not complete.
func (a *Assembly) Reset() {
	if a.open {
		a.buf.Reset()
		a.total, a.open = 0, false
	}
}

// Open reports whether a message is partly reassembled.
func (a *Assembly) Open() bool { return a.open }

// Contents returns the partly reassembled message. The slice aliases the assembly's
// storage.
func (a *Assembly) Contents() (buf []byte, total int, open bool) {
	return a.bytes(), a.total, a.open
}

// Refill restores the assembly from the results of Contents.
func (a *Assembly) Refill(buf []byte, total int, open bool) {
	a.buf.Reset()
	a.buf.Write(buf)
	a.total, a.open = total, open
}

// bytes returns the data that has been reassembled so far, without copying it. The result is nil if
// there is no data.
func (a *Assembly) bytes() []byte {
	s := a.buf.String()
	return unsafe.Slice(unsafe.StringData(s), len(s)) //nolint:gosec // the string is not handed out
}

// A Reader iterates over the chunks of one payload.
type Reader struct {
	rest []byte
	max  int
}

// NewReader returns a Reader for payload that rejects messages larger than limit.
func NewReader(payload []byte, limit int) Reader { return Reader{rest: payload, max: limit} }

// Next returns the next complete message in the payload. The boolean result is false at the end of
// the payload. Fragments are collected in the sender's Assembly, which the caller provides. The
// message either aliases the payload or is a new slice that the caller owns. After an error, the
// caller must discard the rest of the payload.
func (r *Reader) Next(a *Assembly) (msg []byte, ok bool, err error) {
	for len(r.rest) > 0 {
		if len(r.rest) < wordSize {
			return nil, false, ErrPayload
		}
		word := le.Uint32(r.rest)
		n := int(word & lenMask)
		if word&(flagFirst|flagLast) == flagFirst|flagLast {
			if n > len(r.rest)-wordSize || n > r.max {
				return nil, false, ErrPayload
			}
			msg = r.rest[wordSize : wordSize+n : wordSize+n]
			r.rest = r.rest[wordSize+n:]
			return msg, true, nil
		}
		if len(r.rest) < cutSize || n > len(r.rest)-cutSize {
			return nil, false, ErrPayload
		}
		total, offset := uint64(le.Uint32(r.rest[4:])), uint64(le.Uint32(r.rest[8:]))
		data := r.rest[cutSize : cutSize+n]
		r.rest = r.rest[cutSize+n:]
		if total > uint64(r.max) || offset+uint64(n) > total ||
			(word&flagFirst != 0) != (offset == 0) || (word&flagLast != 0) != (offset+uint64(n) == total) {
			return nil, false, ErrPayload
		}
		if msg := a.add(data, int(total), int(offset)); msg != nil {
			return msg, true, nil
		}
	}
	return nil, false, nil
}

// add adds a fragment and returns the message once it is complete.
func (a *Assembly) add(data []byte, total, offset int) []byte {
	if offset == 0 {
		a.Reset()
		a.buf.Grow(min(total, maxPrealloc))
		a.total, a.open = total, true
	}
	if !a.open || a.total != total || a.buf.Len() != offset {
		a.Reset() // an earlier fragment is missing; drop the whole message
		return nil
	}
	a.buf.Write(data) // beyond maxPrealloc, the buffer grows as data arrives
	if a.buf.Len() < total {
		return nil
	}
	msg := a.bytes()
	a.Reset()
	return msg
}
