// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recorder

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"time"
)

// Errors returned when reading a file.
var (
	ErrNoRecording = errors.New("recorder: not a recording of this program")
	ErrVersion     = errors.New("recorder: the recording is from another version; read it with the program that wrote it")
	ErrCutOff      = errors.New("recorder: the file is truncated or corrupt")
	ErrTooBig      = errors.New("recorder: the file is too large to be a recording")
	ErrBroken      = errors.New("recorder: the checksum is correct, but the content is invalid")
)

// A Recording is a parsed recording file.
type Recording struct {
	Header   Header
	Segments []Segment
	// Final is the state of the recorded state machines at the time of the dump.
	Final []byte
}

// A Segment is a snapshot of a state machine, and the events that followed the snapshot.
type Segment struct {
	At      time.Duration
	State   []byte
	Records []Record
}

// A Record is one recorded event. Sum is the checksum of the state machine's output for
// that event.
type Record struct {
	At    time.Duration
	Event []byte
	Sum   uint32
}

// Read reads a recording from a file.
func Read(from io.Reader) (*Recording, error) {
	b, err := io.ReadAll(io.LimitReader(from, MaxFile+1))
	if err != nil {
		return nil, fmt.Errorf("recorder: read: %w", err)
	}
	return Parse(b)
}

// Parse parses the content of a recording file. The returned Recording shares memory with the argument b.
func Parse(b []byte) (*Recording, error) {
	start := len(magic) + len(version)
	switch {
	case len(b) > MaxFile:
		return nil, ErrTooBig
	case !bytes.HasPrefix(b, magic):
		return nil, ErrNoRecording
	case len(b) < start+4 || crc32.Checksum(b[:len(b)-4], table) != binary.LittleEndian.Uint32(b[len(b)-4:]):
		return nil, ErrCutOff
	case !bytes.Equal(b[len(magic):start], version):
		return nil, ErrVersion
	}
	p := parser{b: b[start : len(b)-4]}
	rec := p.recording()
	if p.bad || len(p.b) > 0 {
		return nil, ErrBroken
	}
	return rec, nil
}

// A parser consumes values from the front of b and remembers whether decoding failed.
type parser struct {
	b   []byte
	bad bool
}

func (p *parser) uvarint() uint64 {
	v, n := binary.Uvarint(p.b)
	if n <= 0 {
		p.bad, p.b = true, nil
		return 0
	}
	p.b = p.b[n:]
	return v
}

func (p *parser) varint() int64 {
	v, n := binary.Varint(p.b)
	if n <= 0 {
		p.bad, p.b = true, nil
		return 0
	}
	p.b = p.b[n:]
	return v
}

func (p *parser) take(n uint64) []byte {
	if n > uint64(len(p.b)) {
		p.bad, p.b = true, nil
		return nil
	}
	v := p.b[:n:n]
	p.b = p.b[n:]
	return v
}

func (p *parser) bytes() []byte { return p.take(p.uvarint()) }

// maxSegments limits the number of segments in a file. A recorder writes at most two.
const maxSegments = 16

func (p *parser) recording() *Recording {
	r := &Recording{}
	r.Header.Cores = string(p.bytes())
	r.Header.Layout = uint32(p.uvarint())
	r.Header.Node = uint32(p.uvarint())
	r.Header.Program = string(p.bytes())
	r.Header.Wall = time.Unix(0, p.varint())
	r.Header.Why = string(p.bytes())
	n := p.uvarint()
	if n > maxSegments {
		p.bad = true
		return r
	}
	for range n {
		r.Segments = append(r.Segments, p.segment())
	}
	r.Final = p.bytes()
	return r
}

// minRecord is the minimum size of an encoded record.
const minRecord = 1 + 1 + 1

func (p *parser) segment() Segment {
	s := Segment{At: time.Duration(p.varint())}
	s.State = p.bytes()
	count := p.uvarint()
	inner := parser{b: p.bytes()}
	if count > uint64(len(inner.b))/minRecord {
		p.bad = true
		return s
	}
	s.Records = make([]Record, 0, count)
	at := s.At
	for range count {
		at += time.Duration(inner.varint())
		sum := uint32(inner.uvarint())
		s.Records = append(s.Records, Record{At: at, Sum: sum, Event: inner.bytes()})
	}
	p.bad = p.bad || inner.bad || len(inner.b) > 0
	return s
}
