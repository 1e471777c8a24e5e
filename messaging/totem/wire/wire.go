// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/bits"

	"github.com/quorate/quorate/messaging"
)

// Version is the version of the packet formats. Every packet states its own version, so a node can decode packets
// of any version that it supports. A node sends packets in the version that the members of its ring have
// negotiated.
//
// JOIN packets, merge detect packets and commit tokens are sent before a version has been negotiated. Their formats
// must therefore never change, except that new fields may be appended.
const Version = 1

// Limits on the counts and sizes in a packet.
const (
	// MaxNodes is the maximum length of any list of nodes in a packet.
	MaxNodes = 384
	// MaxRetransmit bounds the list of missing messages in a token.
	MaxRetransmit = 30
	// MaxPacket is the maximum size of a whole packet.
	MaxPacket = 65507
)

// Sizes of the fixed parts, in bytes.
const (
	headerSize       = 4
	ringSize         = 12
	tokenFixed       = headerSize + ringSize + 8 + 8 + 8 + 4 + 4 + 4 + 4
	mergeDetectFixed = headerSize + ringSize
	holdCancelSize   = headerSize + ringSize
	joinFixed        = headerSize + 8
	commitFixed      = headerSize + ringSize + 8 + 2 + 2 + 1 + 1
	commitEntry      = 4 + ringSize + 8 + 8

	// McastOverhead is the size of a Mcast packet without its payload.
	McastOverhead = headerSize + ringSize + 8 + 4
)

// Errors returned by the decoders.
var (
	ErrShort   = errors.New("wire: packet too short")
	ErrLength  = errors.New("wire: packet length does not match its contents")
	ErrVersion = errors.New("wire: unknown protocol version")
	ErrType    = errors.New("wire: unknown packet type")
	ErrFlags   = errors.New("wire: unknown packet flags")
	ErrBound   = errors.New("wire: count exceeds its limit")
	ErrNodes   = errors.New("wire: the node list is not in strictly ascending order")
	ErrValue   = errors.New("wire: field out of range")
)

// Type distinguishes the packets of the ring protocol, such as tokens and JOIN packets.
type Type uint8

// The packet types.
const (
	TypeToken       Type = 1
	TypeMcast       Type = 2
	TypeMergeDetect Type = 3
	TypeJoin        Type = 4
	TypeCommit      Type = 5
	TypeHoldCancel  Type = 6
)

var typeNames = [...]string{
	TypeToken: "token", TypeMcast: "mcast", TypeMergeDetect: "merge_detect",
	TypeJoin: "join", TypeCommit: "commit_token", TypeHoldCancel: "hold_cancel",
}

// String returns the name of a packet type.
func (t Type) String() string {
	if t == 0 || int(t) >= len(typeNames) {
		return fmt.Sprintf("type_%d", uint8(t))
	}
	return typeNames[t]
}

// The flags in the packet header. Each flag is valid only for one type of packet.
const (
	flagRetransmit = 1 << 0 // in a token: some member still has old-ring messages to retransmit
	flagRecovery   = 1 << 1 // in a Mcast: the payload is a whole packet of an old ring
	flagLeave      = 1 << 2 // in a JOIN: the sender is leaving the ring
	flagAsk        = 1 << 3 // in a merge detect packet: the sender requests a reply
)

var le = binary.LittleEndian

func putHeader(b []byte, t Type, flags uint16) []byte {
	b = append(b, Version, byte(t))
	return le.AppendUint16(b, flags)
}

func putRing(b []byte, r messaging.RingID) []byte {
	b = le.AppendUint32(b, uint32(r.Rep))
	return le.AppendUint64(b, r.Seq)
}

func getRing(b []byte) messaging.RingID {
	return messaging.RingID{Rep: messaging.NodeID(le.Uint32(b)), Seq: le.Uint64(b[4:])}
}

// TypeOf returns the type of a packet. It returns an error if the version or type is
// unknown.
func TypeOf(b []byte) (Type, error) {
	if len(b) < headerSize {
		return 0, ErrShort
	}
	if len(b) > MaxPacket {
		return 0, ErrLength
	}
	if b[0] != Version {
		return 0, ErrVersion
	}
	t := Type(b[1])
	if t == 0 || int(t) >= len(typeNames) {
		return 0, ErrType
	}
	return t, nil
}

// parseHeader validates the header of a packet of type t and returns its flags.
func parseHeader(b []byte, t Type, fixed int, allowed uint16) (uint16, error) {
	got, err := TypeOf(b)
	if err != nil {
		return 0, err
	}
	if got != t {
		return 0, ErrType
	}
	flags := le.Uint16(b[2:])
	if flags&^allowed != 0 {
		return 0, ErrFlags
	}
	if len(b) < fixed {
		return 0, ErrShort
	}
	return flags, nil
}

// putNodes encodes a list as its length followed by the differences between its IDs,
// all as varints. Consecutive IDs take one byte each.
func putNodes(b []byte, nodes []messaging.NodeID) []byte {
	b = binary.AppendUvarint(b, uint64(len(nodes)))
	last := messaging.NodeID(0)
	for _, n := range nodes {
		b = binary.AppendUvarint(b, uint64(n-last))
		last = n
	}
	return b
}

func nodesSize(nodes []messaging.NodeID) int {
	size, last := varintSize(uint64(len(nodes))), messaging.NodeID(0)
	for _, n := range nodes {
		size += varintSize(uint64(n - last))
		last = n
	}
	return size
}

func varintSize(v uint64) int { return max((bits.Len64(v)+6)/7, 1) }

// getLists decodes node lists from b. It ignores trailing data, which a newer node may
// have appended.
func getLists(b []byte, lists ...*[]messaging.NodeID) (err error) {
	for _, l := range lists {
		if *l, b, err = getNodes(b); err != nil {
			return err
		}
	}
	return nil
}

// getNodes decodes a strictly ascending list of nonzero node IDs.
func getNodes(b []byte) ([]messaging.NodeID, []byte, error) {
	n, b, err := getVarint(b)
	switch {
	case err != nil:
		return nil, nil, err
	case n > MaxNodes:
		return nil, nil, ErrBound
	case n > uint64(len(b)):
		return nil, nil, ErrShort
	case n == 0:
		return nil, b, nil
	}
	nodes := make([]messaging.NodeID, n)
	last := uint64(0)
	for i := range nodes {
		var gap uint64
		if gap, b, err = getVarint(b); err != nil {
			return nil, nil, err
		}
		last += min(gap, math.MaxUint32+1)
		if gap == 0 || last > math.MaxUint32 {
			return nil, nil, ErrNodes
		}
		nodes[i] = messaging.NodeID(last)
	}
	return nodes, b, nil
}

// getVarint decodes a varint and rejects non-minimal encodings.
func getVarint(b []byte) (uint64, []byte, error) {
	v, n := binary.Uvarint(b)
	switch {
	case n == 0:
		return 0, nil, ErrShort
	case n < 0 || n != varintSize(v):
		return 0, nil, ErrValue
	}
	return v, b[n:], nil
}
