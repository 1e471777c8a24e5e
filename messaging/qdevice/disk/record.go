// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package disk

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
)

// Layout of the disk, in blocks.
const (
	// BlockSize is the size of each block. It works with both 512-byte and 4096-byte
	// sectors.
	BlockSize = 4096
	// MaxNodes is the maximum number of nodes, and therefore of slots on the disk.
	MaxNodes    = 384
	headerBlock = 0
	leaderBlock = 1
	firstSlot   = 2
	// Blocks is the minimum size of the disk, in blocks.
	Blocks = firstSlot + MaxNodes
)

const (
	magic    = "QUORATE-QDISK\n\x00\x01"
	sumSize  = 16
	nameSize = 255
)

// Kinds of blocks.
const (
	kindHeader = 1
	kindLeader = 2
	kindSlot   = 3
)

// Errors for invalid disk content.
var (
	// ErrForeign indicates that the disk belongs to another cluster or holds other
	// data.
	ErrForeign = errors.New("disk: not a quorum disk of this cluster")
	// ErrTorn indicates that a block is corrupt, for example after a torn write.
	ErrTorn = errors.New("disk: block damaged")
)

// A bitmap has one bit per node, indexed by position in the sorted list of node IDs.
type bitmap [MaxNodes / 8]byte

func (b *bitmap) set(i int)     { b[i/8] |= 1 << (i % 8) }
func (b bitmap) has(i int) bool { return b[i/8]&(1<<(i%8)) != 0 }

func (b bitmap) count() (n int) {
	for i := range MaxNodes {
		if b.has(i) {
			n++
		}
	}
	return n
}

// A record is the content of the leader block or of a slot.
type record struct {
	Kind    uint8
	Pass    bool   // the writer can lead: its heuristics pass, and its disk has not been too slow
	Node    uint32 // the writer; 0 in the leader block means no leader
	Boot    uint64 // the writer's Config.Boot
	Seq     uint64 // the writer's write counter
	Term    uint64 // leader block only: grows with each claim
	Lead    bool   // leader block only: the writer is the leader, not just a claimant
	List    uint64 // hash of the node list
	RingRep uint32
	RingSeq uint64
	Members bitmap
	Evicted bitmap // leader block only
}

// The content method returns the encoded header and record, which form the start of a disk block.
// It omits the rest of the block, which consists of zeros and a checksum.
func (r *record) content(cluster string) []byte {
	var b bytes.Buffer
	b.WriteString(magic)
	name := [nameSize]byte{}
	copy(name[:], cluster)
	b.Write(name[:])
	_ = binary.Write(&b, binary.BigEndian, r) // cannot fail for a fixed-size struct
	return b.Bytes()
}

// encode returns a complete disk block that contains the record.
func (r *record) encode(cluster string) []byte {
	out := make([]byte, BlockSize)
	copy(out, r.content(cluster))
	sum := sha256.Sum256(out[:BlockSize-sumSize])
	copy(out[BlockSize-sumSize:], sum[:sumSize])
	return out
}

// decode decodes a block of the given kind. If the block is all zeros, which means that it
// was never written, decode returns false and no error. If the block is corrupt or belongs
// to another cluster, decode returns false and an error.
func decode(b []byte, kind uint8, cluster string) (r record, ok bool, err error) {
	if len(b) != BlockSize {
		return r, false, fmt.Errorf("%w: %d bytes", ErrTorn, len(b))
	}
	if bytes.Count(b, []byte{0}) == BlockSize {
		return r, false, nil
	}
	if !bytes.HasPrefix(b, []byte(magic)) {
		return r, false, fmt.Errorf("%w: it holds other data", ErrForeign)
	}
	sum := sha256.Sum256(b[:BlockSize-sumSize])
	if !bytes.Equal(sum[:sumSize], b[BlockSize-sumSize:]) {
		return r, false, ErrTorn
	}
	rest := b[len(magic):]
	name := string(bytes.TrimRight(rest[:nameSize], "\x00"))
	if name != cluster {
		return r, false, fmt.Errorf("%w: it belongs to cluster %q", ErrForeign, name)
	}
	if err := binary.Read(bytes.NewReader(rest[nameSize:]), binary.BigEndian, &r); err != nil {
		return record{}, false, fmt.Errorf("%w: %w", ErrTorn, err)
	}
	if r.Kind != kind {
		return record{}, false, fmt.Errorf("%w: the block has the wrong type for its position", ErrTorn)
	}
	if c := r.content(cluster); !bytes.HasPrefix(b, c) ||
		bytes.Count(b[len(c):BlockSize-sumSize], []byte{0}) != BlockSize-sumSize-len(c) {
		return record{}, false, fmt.Errorf("%w: the block has unexpected data after its record", ErrTorn)
	}
	return r, true, nil
}

// A fingerprint identifies the content of a disk block. It combines the checksum stored in the
// block with a CRC of all the block's bytes. The CRC distinguishes a partly written block from an
// intact block.
type fingerprint struct {
	sum [sumSize]byte
	crc uint32
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func fingerprintOf(block []byte) fingerprint {
	return fingerprint{sum: [sumSize]byte(block[BlockSize-sumSize:]), crc: crc32.Checksum(block, castagnoli)}
}

// CheckHeader checks the disk's first block and returns an error if this cluster may not use the
// disk. The boolean result is true if the disk is unused. The caller must then initialize the disk
// with the block that [Header] returns.
func CheckHeader(b []byte, cluster string) (blank bool, err error) {
	_, ok, err := decode(b, kindHeader, cluster)
	if errors.Is(err, ErrTorn) {
		return true, nil // the first write was interrupted, so the disk is still empty
	}
	return !ok && err == nil, err
}

// Header returns the first block of a cluster's disk.
func Header(cluster string) []byte { return (&record{Kind: kindHeader}).encode(cluster) }
