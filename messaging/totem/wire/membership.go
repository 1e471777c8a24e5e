// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"math"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/protocol"
)

// A MergeDetect announces a ring to other rings.
type MergeDetect struct {
	Ring    messaging.RingID
	Members []messaging.NodeID // members of the ring, strictly ascending
	Deaf    []messaging.NodeID // nodes that the sender cannot hear, strictly ascending
	Refused []messaging.NodeID // nodes that are denied admission, strictly ascending
	Ask     bool               // the receiver should reply with a MergeDetect
}

// Append adds the packet to b.
func (m *MergeDetect) Append(b []byte) []byte {
	var flags uint16
	if m.Ask {
		flags |= flagAsk
	}
	b = putRing(putHeader(b, TypeMergeDetect, flags), m.Ring)
	return putNodes(putNodes(putNodes(b, m.Members), m.Deaf), m.Refused)
}

// Size returns the length of the packet.
func (m *MergeDetect) Size() int {
	return mergeDetectFixed + nodesSize(m.Members) + nodesSize(m.Deaf) + nodesSize(m.Refused)
}

// DecodeMergeDetect reads a MergeDetect packet.
func DecodeMergeDetect(b []byte) (MergeDetect, error) {
	flags, err := parseHeader(b, TypeMergeDetect, mergeDetectFixed, flagAsk)
	if err != nil {
		return MergeDetect{}, err
	}
	m := MergeDetect{Ring: getRing(b[4:]), Ask: flags&flagAsk != 0}
	if err := getLists(b[mergeDetectFixed:], &m.Members, &m.Deaf, &m.Refused); err != nil {
		return MergeDetect{}, err
	}
	return m, nil
}

// A Join is one node's proposal for the next membership. Its lists are encoded
// compactly, so that it fits in one frame even in the largest cluster.
type Join struct {
	RingSeq uint64             // sequence number of the sender's newest ring
	Proc    []messaging.NodeID // candidates, strictly ascending
	Failed  []messaging.NodeID // candidates considered failed, strictly ascending
	Deaf    []messaging.NodeID // nodes that the sender cannot hear, strictly ascending
	Leave   bool               // the sender is leaving and is listed in Failed
}

// Append adds the packet to b.
func (j *Join) Append(b []byte) []byte {
	var flags uint16
	if j.Leave {
		flags |= flagLeave
	}
	b = putHeader(b, TypeJoin, flags)
	b = le.AppendUint64(b, j.RingSeq)
	return putNodes(putNodes(putNodes(b, j.Proc), j.Failed), j.Deaf)
}

// Size returns the length of the packet.
func (j *Join) Size() int {
	return joinFixed + nodesSize(j.Proc) + nodesSize(j.Failed) + nodesSize(j.Deaf)
}

// DecodeJoin reads a Join packet.
func DecodeJoin(b []byte) (Join, error) {
	flags, err := parseHeader(b, TypeJoin, joinFixed, flagLeave)
	if err != nil {
		return Join{}, err
	}
	j := Join{RingSeq: le.Uint64(b[4:]), Leave: flags&flagLeave != 0}
	if err := getLists(b[joinFixed:], &j.Proc, &j.Failed, &j.Deaf); err != nil {
		return Join{}, err
	}
	if j.RingSeq > MaxRingSeq {
		return Join{}, ErrValue
	}
	return j, nil
}

// MaxRingSeq limits ring sequence numbers, and MaxSeq limits message and token sequence numbers, so that incrementing
// them never overflows.
//
// The decoders treat a ring number above MaxRingSeq as corrupt and reject the packet. Genuine ring numbers are far
// lower, because a node starts counting from at most 256 times the current Unix time. If a node accepted a corrupt
// number, the number would spread to all nodes, and they would keep it even after a restart.
const (
	MaxRingSeq = 1 << 48
	MaxSeq     = math.MaxUint64 >> 1
)

// A CommitMember is one member's entry in the commit token. It describes the member's
// progress on its old ring.
type CommitMember struct {
	Node    messaging.NodeID
	OldRing messaging.RingID
	Aru     uint64 // all old-ring messages up to here were received
	High    uint64 // highest old-ring message received
}

// A Commit is the commit token. It travels around the new ring twice. During the first
// rotation, each member fills in its own entry. During the second, each member learns the
// entries of all members.
type Commit struct {
	Ring     messaging.RingID
	TokenSeq uint64 // grows by one at each hop
	Filled   int    // entries that are filled in
	// Speaks is the range of protocol versions common to the members that have filled
	// in their entries.
	Speaks  protocol.Range
	Members []CommitMember
}

// Append adds the packet to b.
func (c *Commit) Append(b []byte) []byte {
	b = putHeader(b, TypeCommit, 0)
	b = putRing(b, c.Ring)
	b = le.AppendUint64(b, c.TokenSeq)
	b = le.AppendUint16(b, uint16(c.Filled))
	b = le.AppendUint16(b, uint16(len(c.Members)))
	b = append(b, byte(c.Speaks.Oldest), byte(c.Speaks.Newest))
	for i := range c.Members {
		m := &c.Members[i]
		b = le.AppendUint32(b, uint32(m.Node))
		b = putRing(b, m.OldRing)
		b = le.AppendUint64(b, m.Aru)
		b = le.AppendUint64(b, m.High)
	}
	return b
}

// Size returns the length of the packet.
func (c *Commit) Size() int { return commitFixed + commitEntry*len(c.Members) }

// DecodeCommit decodes a commit token. The member list must be non-empty and strictly
// ascending, and must start with the ring's representative.
func DecodeCommit(b []byte) (*Commit, error) {
	if _, err := parseHeader(b, TypeCommit, commitFixed, 0); err != nil {
		return nil, err
	}
	filled, n := int(le.Uint16(b[24:])), int(le.Uint16(b[26:]))
	if n == 0 || n > MaxNodes || filled > n {
		return nil, ErrBound
	}
	if len(b) < commitFixed+commitEntry*n { // a newer node may append more fields
		return nil, ErrLength
	}
	c := &Commit{
		Ring: getRing(b[4:]), TokenSeq: le.Uint64(b[16:]), Filled: filled,
		Speaks:  protocol.Range{Oldest: protocol.Version(b[28]), Newest: protocol.Version(b[29])},
		Members: make([]CommitMember, n),
	}
	last := messaging.NodeID(0)
	for i := range c.Members {
		e := b[commitFixed+commitEntry*i:]
		m := CommitMember{
			Node: messaging.NodeID(le.Uint32(e)), OldRing: getRing(e[4:]),
			Aru: le.Uint64(e[16:]), High: le.Uint64(e[24:]),
		}
		if m.Node <= last {
			return nil, ErrNodes
		}
		if m.Aru > m.High || m.High > MaxSeq {
			return nil, ErrValue
		}
		c.Members[i], last = m, m.Node
	}
	if c.Ring.Rep != c.Members[0].Node || c.Ring.Seq > MaxRingSeq || c.TokenSeq > MaxSeq {
		return nil, ErrValue
	}
	return c, nil
}
