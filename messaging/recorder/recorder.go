// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recorder

import (
	"encoding/binary"
	"hash/crc32"
	"time"
)

// Size limits.
const (
	// DefaultSegment is the default size of a segment, in bytes of events.
	DefaultSegment = 4 << 20
	// MinSegment is the minimum size of a segment.
	MinSegment = 4 << 10
	// MaxFile is the maximum size of a file that can be read.
	MaxFile = 256 << 20
)

// A Header describes a recording.
type Header struct {
	Cores   string // name of the recorded cores, such as "messaging"
	Layout  uint32 // checksum of the state and event types; a reader must use the same types
	Node    uint32
	Program string    // the build that made the recording; other builds may replay differently
	Wall    time.Time // time of the dump
	Why     string    // reason for the dump
}

// A Recorder keeps the most recent events of one state machine. It is not safe for
// concurrent use, and belongs to the goroutine that owns the state machine. A nil Recorder
// records nothing.
type Recorder struct {
	size     int
	old, new segment
	began    bool
	head     []byte // scratch buffer for encoding an event
}

// A segment holds a state snapshot and the encoded records that follow it.
type segment struct {
	at      time.Duration // time of the snapshot; the first record's time is relative to it
	last    time.Duration
	state   []byte
	records []byte
	bodies  []bodyRef
	size    int // bytes of records and bodies
	count   uint64
}

// A bodyRef points to the body of a large event, so that the segment need not copy the body.
type bodyRef struct {
	at   int // the body's position in segment.records
	body []byte
}

// minReferencedBody is the minimum size of an event body that is referenced instead of copied.
const minReferencedBody = 256

// New creates a recorder. The size parameter is the size of a segment in bytes. A size of 0 selects
// DefaultSegment, and any other size is raised to at least MinSegment.
func New(size int) *Recorder {
	if size == 0 {
		size = DefaultSegment
	}
	return &Recorder{size: max(size, MinSegment)}
}

// These constants raise a segment's size limit if its state snapshot is large, for example because queues are full.
// Each new segment begins with a copy of the state, so a large state makes frequent new segments expensive.
//
// The limit is raised to snapshotFactor times the size of the snapshot, but at most to
// maxGrowth times the configured size. The upper bound keeps a burst of large messages from
// staying in memory for hours.
const (
	snapshotFactor = 4
	maxGrowth      = 2
)

// Due reports whether it is time for a new segment. If so, the caller must call Begin before the next event.
func (r *Recorder) Due() bool {
	return r != nil && (!r.began || r.new.size >= min(max(r.size, snapshotFactor*len(r.new.state)), maxGrowth*r.size))
}

// Begin starts a new segment. The appendState function must append the state machine's
// current state to a slice.
func (r *Recorder) Begin(now time.Duration, appendState func([]byte) []byte) {
	if r == nil {
		return
	}
	r.began = true
	r.old, r.new = r.new, r.old // reuse the buffers of the older segment
	s := &r.new
	s.at, s.last, s.count = now, now, 0
	s.state = appendState(r.reuse(s.state))
	s.records, s.size = r.reuse(s.records), 0
	clear(s.bodies)
	s.bodies = s.bodies[:0]
}

// maxSlack limits the size of the buffers that the recorder reuses. A buffer is discarded if its capacity exceeds
// maxSlack times the segment size. Without this limit, a buffer that grew to hold one huge message would never be
// freed.
const maxSlack = 4

func (r *Recorder) reuse(b []byte) []byte {
	if cap(b) > maxSlack*r.size {
		return make([]byte, 0, MinSegment)
	}
	return b[:0]
}

// Event records an event that the state machine has processed. The argument appendEvent is a callback that encodes
// the event in two parts, a head and a body. The callback must append the head to the given slice, and return the
// body separately. The recorder might keep a reference to the body, so the caller must not modify the body
// afterwards.
func (r *Recorder) Event(now time.Duration, appendEvent func([]byte) (head, body []byte), sum uint32) {
	if r == nil || !r.began {
		return
	}
	s := &r.new
	before := len(s.records)
	head, body := appendEvent(r.head[:0])
	// Store the time since the previous event as a signed number, because the clock may go back
	// slightly.
	b := binary.AppendVarint(s.records, int64(now-s.last))
	b = binary.AppendUvarint(b, uint64(sum))
	b = binary.AppendUvarint(b, uint64(len(head)+len(body)))
	b = append(b, head...)
	r.head = r.reuse(head)
	if len(body) < minReferencedBody {
		b = append(b, body...)
		body = nil
	} else {
		s.bodies = append(s.bodies, bodyRef{at: len(b), body: body})
	}
	s.records, s.last = b, now
	s.size += len(b) - before + len(body)
	s.count++
}

// appendRecords appends a segment's records, including their bodies, to b.
func (s *segment) appendRecords(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(s.size))
	from := 0
	for _, k := range s.bodies {
		b = append(append(b, s.records[from:k.at]...), k.body...)
		from = k.at
	}
	return append(b, s.records[from:]...)
}

// Span returns the start time of the recording and the number of events in it.
func (r *Recorder) Span() (from time.Duration, events uint64) {
	if r == nil || !r.began {
		return 0, 0
	}
	if r.old.state != nil {
		return r.old.at, r.old.count + r.new.count
	}
	return r.new.at, r.new.count
}

// A recording file starts with the magic bytes, followed by the format version.
var (
	magic   = []byte("QRREC\x00")
	version = []byte("2\n")
)

var table = crc32.MakeTable(crc32.Castagnoli)

// Dump returns the content of a recording file. The last parameter is the serialized current state
// of the state machine.
func (r *Recorder) Dump(h Header, final []byte) []byte {
	var segments []*segment
	if r != nil && r.began {
		if r.old.state != nil {
			segments = append(segments, &r.old)
		}
		segments = append(segments, &r.new)
	}
	size := 1024 + len(final)
	for _, s := range segments {
		size += len(s.state) + s.size + 64
	}
	b := append(append(make([]byte, 0, size), magic...), version...)
	b = appendBytes(b, []byte(h.Cores))
	b = binary.AppendUvarint(b, uint64(h.Layout))
	b = binary.AppendUvarint(b, uint64(h.Node))
	b = appendBytes(b, []byte(h.Program))
	b = binary.AppendVarint(b, h.Wall.UnixNano())
	b = appendBytes(b, []byte(h.Why))
	b = binary.AppendUvarint(b, uint64(len(segments)))
	for _, s := range segments {
		b = binary.AppendVarint(b, int64(s.at))
		b = appendBytes(b, s.state)
		b = binary.AppendUvarint(b, s.count)
		b = s.appendRecords(b)
	}
	b = appendBytes(b, final)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, table))
}

func appendBytes(b, v []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(v))), v...)
}
